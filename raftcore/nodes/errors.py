"""The errors of a node that does not keep to the protocol."""

from raftcore.vocabulary.errors import RuleError

INVALID_OUTPUT = "Invalid output"
"""The name of this problem in hunts."""

MAX_PRINTED = 20_000
"""The characters that are kept of what a node prints in one step."""


def node_error(sentence: str, finding: str = INVALID_OUTPUT) -> RuleError:
    """An error that a hunt shrinks. finding: its name there, the same for every server."""
    error = RuleError(sentence)
    error.finding = finding
    return error
