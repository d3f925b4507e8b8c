"""The table of violations."""

import json
from collections.abc import Iterable
from typing import Any

import pandas as pd

from raftcore.checks.violation import Violation
from raftcore.recording.table_schemas import VIOLATIONS, rows_to_frame


def violations_frame(violations: Iterable[Violation]) -> pd.DataFrame:
    return rows_to_frame(VIOLATIONS, [_violation_row(violation) for violation in violations])


def _violation_row(violation: Violation) -> dict[str, Any]:
    servers = " ".join(violation.servers)
    evidence = json.dumps(violation.evidence)
    return {
        "property": violation.property,
        "at_ms": violation.at_ms,
        "sentence": violation.sentence,
        "servers": servers,
        "evidence": evidence,
    }
