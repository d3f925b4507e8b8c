"""Custom rules that write invalid values are reported, and the run before that can be viewed, saved
and loaded.
"""

from collections.abc import Callable
from typing import Any

import pytest
from msgspec.structs import replace

from raftcore import Cluster, Config, Rules
from raftcore.consensus import election, replication
from raftcore.consensus.extensions import snapshots
from raftcore.errors import RuleError
from raftcore.recording import Recording
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.persistent_state import Snapshot


def replies(**changes: Any) -> Rules:
    return Rules(
        answer_append_entries=lambda me, ask: replace(
            replication.answer_append_entries(me, ask), **changes
        )
    )


def writes(name: str, value: Any) -> Rules:
    def answer(me, ask):
        reply = election.answer_request_vote(me, ask)
        setattr(me, name, value)
        return reply

    return Rules(answer_request_vote=answer)


def takes(data: bytes, ahead: int = 0) -> Rules:
    def take(me, index, image):
        snapshots.take_snapshot(me, index, image)
        me.snapshot = Snapshot(index + ahead, me.current_term, me.configuration, data or image)

    return Rules(take_snapshot=take)


def sends(make: Callable[[Any], Any]) -> Rules:
    return Rules(start_heartbeat=lambda me, follower: me.send(follower, make(me)))


def raises(error: Exception) -> Rules:
    def answer(_me, _ask):
        raise error

    return Rules(answer_request_vote=answer)


MISTAKES = {
    "beyond 64 bits": (
        replies(match_index=1 << 64),
        "match_index is 18446744073709551616.*at most",
    ),
    "beyond 53 bits": (
        writes("current_term", (1 << 53) + 1),
        "me.current_term = 9007199254740993.*at most",
    ),
    "below the first index": (
        replies(match_index=-1),
        "match_index is -1.*negative",
    ),
    "half a character": (
        writes("voted_for", "\ud800"),
        r"me.voted_for = '\\ud800'.*character 1 .*surrogate",
    ),
    "no server": (
        replies(follower_id="me"),
        "follower_id is 'me'.*server's name",
    ),
    "what was told": (
        writes("events", []),
        "removed .*me.events.*me.emit",
    ),
    "no log": (writes("log", None), "me.log = None.* Log"),
    "a snapshot of junk": (
        takes(b"junk"),
        "me.snapshot.*data .*whole data",
    ),
    "a snapshot of the future": (
        takes(b"", ahead=99),
        r"me.snapshot.* up to \d+; me.log ends at \d+",
    ),
    "a piece of no snapshot": (
        sends(
            lambda me: InstallSnapshot(
                me.current_term, me.id, 9, 1, me.configuration, 0, b"junk", True
            )
        ),
        "chunk of me.snapshot.*done",
    ),
    "a message to nobody": (
        Rules(
            start_election=lambda me: (
                me.become_candidate()
                or me.send("S99", election.RequestVote(me.current_term, me.id, 0, 0))
            )
        ),
        r"start_election .* S99.*not exist",
    ),
    "a candidate that is not there": (
        sends(lambda me: election.RequestVote(me.current_term + 1, "S99", 0, 0)),
        "S99.*not exist",
    ),
    "an error of the lab's own": (
        raises(RuleError("mine")),
        r"answer_request_vote \(answer\) raised RuleError: mine \(line \d+ of ",
    ),
}


@pytest.mark.parametrize("name", MISTAKES)
def test_an_invalid_value_is_reported_and_the_run_before_it_is_kept(name: str, tmp_path) -> None:
    rules, sentence = MISTAKES[name]
    cluster = Cluster(size=3, rules=rules, config=Config(snapshot_every=3), checks="full")
    for number in range(8):
        cluster.submit(f"SET x {number}")
    with pytest.raises(RuleError, match=sentence):
        cluster.run_for(8_000)
    cluster.recording.save(tmp_path / "run.parquet")
    assert Recording.load(tmp_path / "run.parquet").view == cluster.view


def test_a_run_with_an_invented_index_can_be_saved_and_loaded(tmp_path) -> None:
    def commit(me):
        replication.advance_commit_index(me)
        if me.now_ms > 500:
            me.progress[me.peers[0]].match_index = 1 << 30

    cluster = Cluster(size=3, rules=Rules(advance_commit_index=commit))
    cluster.run_for(1_000)
    cluster.recording.save(tmp_path / "run.parquet")
    assert Recording.load(tmp_path / "run.parquet").view == cluster.view
