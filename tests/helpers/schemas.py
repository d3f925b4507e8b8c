"""The JSON schemas in docs."""

import json
import re

from helpers.paths import ROOT


def is_published(schema: object, name: str) -> bool:
    """Ignores the indentation of descriptions: from 3.13 on, Python removes it from docstrings."""
    published = json.loads((ROOT / "docs" / name).read_text(encoding="utf-8"))
    first, second = (re.sub(r"\\n +", r"\\n", json.dumps(it)) for it in (schema, published))
    return first == second
