"""What a paused message says."""

import pytest

from raftcore import Cluster
from raftcore.vocabulary.events import MessageSent
from raftcore.vocabulary.extension_messages import InstallSnapshot, InstallSnapshotReply
from raftcore.vocabulary.reasons import Reason
from widgets.views.ring.ring import flight
from widgets.views.ring.words import message_word


def words_of(command: str) -> list[str]:
    """The words of an election and of one command, in the order in which they first appear."""
    cluster = Cluster(size=3, seed=2, client_sessions=False)
    words: dict[str, None] = {}
    for ms in range(600):
        if ms == 400:
            cluster.submit(command, through=cluster.leader)
        cluster.run_for(1)
        words |= {message_word(sent.message): None for sent in cluster.view.messages.values()}
    return list(words)


def test_an_election_and_a_write_can_be_followed_by_their_words():
    assert words_of("SET b 7") == ["vote?", "yes", "no-op", "ok", "heartbeat", "SET b 7", "b=7"]


@pytest.mark.parametrize(
    "command, words",
    [("SET city Copenhagen", ["SET city …", "entry 2"]), ("SET 1 2", ["SET 1 2", "entry 2"])],
)
def test_an_entry_is_named_by_its_index_if_its_command_is_long_or_only_numbers(command, words):
    assert words_of(command)[-2:] == words


def test_a_refused_snapshot_is_not_shown_as_an_accepted_one():
    acceptance = InstallSnapshotReply(3, "S2", 9, installed=True)
    refusal = InstallSnapshotReply(3, "S2", 0, reason=Reason.STALE_TERM)
    accepted = flight(MessageSent(0.0, 1, "S2", "S1", acceptance, 10.0))
    refused = flight(MessageSent(0.0, 2, "S2", "S1", refusal, 10.0))
    assert (accepted["ok"], accepted["word"]) == (True, "ok")
    assert (refused["ok"], refused["word"]) == (False, "refused")
    assert refused["label"].endswith("term 3, the request's term is older")


def test_only_a_snapshot_message_without_a_chunk_is_a_heartbeat():
    cluster = Cluster(size=3, snapshot_every=2, snapshot_chunk_bytes=16)
    cluster.isolate("S3")
    for number in range(4):
        cluster.client().set("stock", number)
    cluster.run_for(1_000)
    messages = [event.message for event in cluster.trace if type(event) is MessageSent]
    pieces = [message for message in messages if type(message) is InstallSnapshot]
    kinds = {(bool(piece.data), message_word(piece) == "heartbeat") for piece in pieces}
    assert kinds == {(True, False), (False, True)}
