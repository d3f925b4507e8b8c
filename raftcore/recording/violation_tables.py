"""The table of violations."""

import json
from collections.abc import Iterable
from typing import Any

import pandas as pd

from raftcore.checks.violation import Violation
from raftcore.errors import RuleError
from raftcore.formats.scenario import Scenario
from raftcore.recording.event_rows import EventRows
from raftcore.recording.table_schemas import VIOLATIONS, rows_to_frame
from raftcore.vocabulary.actions import StartWorkload
from raftcore.vocabulary.commands import may_be_setting_up
from raftcore.vocabulary.events import Applied, Called, Completed, InvariantChecked, Invoked


def violations_frame(violations: Iterable[Violation]) -> pd.DataFrame:
    return rows_to_frame(VIOLATIONS, [_violation_row(violation) for violation in violations])


def require_recorded_verdicts(rows: EventRows, scenario: Scenario) -> None:
    """Raise RuleError if the store has been set up, but an invariant has had no verdict."""
    names = {invariant.rule for invariant in scenario.invariants}
    names -= {verdict.name for _, verdict in rows.events(InvariantChecked)}
    if not names:
        return
    keys = {event.changed_key for _, event in rows.events(Applied)} - {None}
    keys |= {key for _, call in rows.events(Called) for key, _ in call.changes}
    end_count = len(rows.where(Completed))
    # The events don't tell a program that sleeps from one that has ended.
    has_workload = any(isinstance(action, StartWorkload) for action in scenario.actions)
    is_busy = has_workload or len(rows.where(Invoked)) > end_count
    if keys and not (is_busy and may_be_setting_up(end_count, len(keys))):
        raise RuleError(f"the invariant {min(names)} was never checked in this run")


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
