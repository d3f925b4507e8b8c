"""The errors of a node that does not follow the protocol."""

import re
from contextlib import suppress
from typing import Any

import msgspec

from raftcore._support.source_lines import definition_place
from raftcore.errors import NEVER_RETURNS, RuleError
from raftcore.nodes.protocol import AnyOutput, Output, State, without_progress
from raftcore.nodes.wire import validated_copy

INVALID_OUTPUT = "Invalid output"
"""The name under which a hunt reports output that breaks the protocol."""

EMPTY_SNAPSHOT = "Empty snapshot"
"""The name under which a hunt reports that an MIT Raft applied a snapshot without data."""

_TOO_LOW = re.compile(r"Expected `\w+` >= (\S+) - at `\$(\..+)`")


def node_error(sentence: str, finding: str = INVALID_OUTPUT) -> RuleError:
    """Build a RuleError that a hunt can shrink. `finding` names it, independent of the server."""
    error = RuleError(sentence)
    error.finding = finding
    return error


def timeout_error(sentence: str, title: str) -> RuleError:
    """Build the RuleError for the program with this title, which was stopped before it answered."""
    error = node_error(sentence, f"{title} {NEVER_RETURNS}")
    error.timed_out = True
    return error


def checked_output(kind: type, output: AnyOutput) -> AnyOutput:
    """Return a validated copy of the output of a Python node of class `kind`. Raises RuleError."""
    try:
        return validated_copy(output)
    except (msgspec.MsgspecError, TypeError, ValueError, OverflowError, RecursionError) as error:
        # nextIndex and matchIndex are optional, so if they are the problem, drop them and retry.
        if type(output) is Output and type(output.state) is State:
            state = output.state
            if state.next_index is not None or state.match_index is not None:
                return checked_output(kind, without_progress(output))
        raise node_error(
            f"the class {kind.__name__} produced invalid output: {_problem(output, error)} "
            f"(defined in {definition_place(kind)})"
        ) from None


def _problem(output: AnyOutput, error: Exception) -> str:
    """Say which number of the output is too low, or else repeat the validator's words."""
    if too_low := _TOO_LOW.fullmatch(str(error)):
        minimum, path = too_low.groups()
        value: Any = output
        owner, name = None, ""
        with suppress(AttributeError, LookupError, TypeError):  # the wire's layout may differ
            for name, position in re.findall(r"\.(\w+)|\[(\d+)\]", path):
                owner, value = value, getattr(value, name) if name else value[int(position)]
            if name and isinstance(value, int | float):
                return f"its {type(owner).__name__} has {name}={value}, which is below {minimum}"
    return str(error).replace("`$.state", "`report()").replace("`$.", "`")
