"""The JSON schemas in docs."""

import json

from helpers.paths import ROOT


def is_published(schema: object, name: str) -> bool:
    published = json.loads((ROOT / "docs" / name).read_text(encoding="utf-8"))
    return json.dumps(schema) == json.dumps(published)
