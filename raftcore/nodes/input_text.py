"""Names the input of a node's step in errors and findings, in the same way for every language."""

from typing import assert_never

from raftcore.nodes import protocol
from raftcore.nodes.message_format import quoted
from raftcore.user_code.rules.value_text import in_words
from raftcore.vocabulary.wording import counted


def input_text(node_input: protocol.Input) -> str:
    """The input in a few words, without the lab's own fields, the time or a snapshot's data.

    >>> input_text(protocol.OnTimer(150.0, "election"))
    'its timer "election"'
    """
    match node_input:
        case protocol.OnMessage():
            return f"{quoted(node_input.message)} from {node_input.source}"
        case protocol.OnTimer():
            return f'its timer "{node_input.name}"'
        case protocol.OnCommand(command=command):
            return f"{command.client_id}'s command {in_words(command.operation)}"
        case protocol.OnSnapshot():
            return f"its store's snapshot {in_words(node_input.snapshot)}"
        case protocol.OnStart():
            return f"the start, with {_saved_text(node_input.saved)}"
        case _:
            assert_never(node_input)


def _saved_text(saved: protocol.Saved) -> str:
    if saved.bytes is not None:
        return f"{in_words(saved.bytes)} on its disk"
    vote = f"a vote for {saved.voted_for}" if saved.voted_for else "no vote"
    snapshot = f", a snapshot {in_words(saved.snapshot)}" if saved.snapshot else ""
    entries = counted(len(saved.entries), "entry", "entries")
    return f"term {saved.current_term}, {vote}{snapshot} and {entries} on its disk"
