"""The table of violations."""

from collections.abc import Iterable
from typing import Any

import pandas as pd

from raftcore.checks.violation import Violation
from raftcore.recording.table_schemas import VIOLATIONS, rows_to_frame


def violations_frame(violations: Iterable[Violation]) -> pd.DataFrame:
    """One row for each violation, in order of detection."""
    return rows_to_frame(VIOLATIONS, [_violation(it) for it in violations])


def _violation(it: Violation) -> dict[str, Any]:
    servers, evidence = " ".join(it.servers), " ".join(map(str, it.evidence))
    return {
        "property": it.property,
        "at_ms": it.at_ms,
        "sentence": it.sentence,
        "servers": servers,
        "evidence": evidence,
    }
