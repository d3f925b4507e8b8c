"""The errors of a node that does not follow the protocol."""

import msgspec

from raftcore._support.source_lines import definition_place
from raftcore.nodes.protocol import AnyOutput, Output, State, without_progress
from raftcore.nodes.wire import validated_copy
from raftcore.vocabulary.errors import NEVER_RETURNS, RuleError

INVALID_OUTPUT = "Invalid output"
"""The name under which a hunt reports output that breaks the protocol."""

EMPTY_SNAPSHOT = "Empty snapshot"
"""The name under which a hunt reports that an MIT Raft applied a snapshot without data."""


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
        problem = str(error).replace("`$.state", "`report()").replace("`$.", "`")
        raise node_error(
            f"{kind.__name__} produced invalid output: {problem} (defined in "
            f"{definition_place(kind)})"
        ) from None
