"""Which fields a custom rule may write, and which values."""

from collections.abc import Callable
from math import inf

import pytest
from helpers.mentions import Mentions
from helpers.node_states import NOW_MS, THREE, candidate, follower, leader
from msgspec.structs import replace

from raftcore.consensus.log import Log
from raftcore.consensus.progress import Progress
from raftcore.consensus.state import NodeState
from raftcore.user_code.rules.state_writes import LOG_ADVICE, StateWrites
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import Snapshot

Write = Callable[[NodeState], object]
State = Callable[[], NodeState]


def put(**values: object) -> Write:
    return lambda me: [setattr(me, name, value) for name, value in values.items()]


def flaw_of(state: State, write: Write, known: tuple[Entry, ...] = ()) -> str:
    me = state()
    writes = StateWrites(me)
    write(me)
    writes.stop()
    write = writes.first_invalid(me, known)
    return write.flaw if write else ""


SNAPSHOT = Snapshot(3, 2, THREE, b"\x82\xa8kv_store\x80\xa8sessions\x80")


@pytest.mark.parametrize(
    "state, write",
    [
        (follower, put()),
        (follower, put(voted_for="S2", leader_id=None, commit_index=3)),
        (follower, put(deadline_ms=NOW_MS, leader_heard_ms=-inf)),
        (follower, put(snapshot=SNAPSHOT, installed_snapshot=SNAPSHOT)),
        (follower, lambda me: me.log.append(Entry(2))),
        (candidate, lambda me: me.votes.add("S3")),
        (leader, lambda me: me.progress.update(S2=Progress(1))),
        (leader, put(leader_state=None)),
    ],
)
def test_valid_writes_are_accepted(state: State, write: Write) -> None:
    assert flaw_of(state, write) == ""


@pytest.mark.parametrize(
    "state, write, flaw",
    [
        (follower, put(id="S2"), "me.id = 'S2' … must not write"),
        (follower, put(config=Config()), "wrote me.config = Config("),
        (follower, put(commit_index=None), "me.commit_index = None … int"),
        (follower, put(voted_for=2), "me.voted_for = 2 … str or None"),
        (
            follower,
            put(leader_heard_ms="now"),
            "me.leader_heard_ms = 'now' … number",
        ),
        (
            follower,
            put(deadline_ms=NOW_MS - 1),
            "me.deadline_ms = 999 … earlier … 1,000 ms",
        ),
        (candidate, lambda me: me.votes.add(3), "wrote me.votes = {"),
        (
            leader,
            lambda me: me.progress.update(S2=None),
            "me.progress['S2'] … Progress",
        ),
        (
            leader,
            lambda me: me.progress.update(S2=Progress(0)),
            ("me.progress['S2'] … next_index is 0 … match_index 0 … above"),
        ),
        (
            leader,
            lambda me: setattr(me.progress["S2"], "next_index", 99),
            "me.progress['S2'] … next_index is 99 … me.log ends",
        ),
        (
            leader,
            lambda me: setattr(me.progress["S2"], "match_index", -1),
            "wrote into me.progress['S2']: its match_index is -1",
        ),
        (
            leader,
            put(progress=None),
            "me.progress = None … dict of str and Progress",
        ),
        (
            leader,
            lambda me: setattr(me.leader_state, "round", None),
            "me.leader_state … round is None … int",
        ),
        (
            follower,
            put(snapshot=replace(SNAPSHOT, last_included_index=4)),
            "me.snapshot … up to 4 … ends at 3",
        ),
        (
            follower,
            put(snapshot=replace(SNAPSHOT, configuration=Configuration())),
            "me.snapshot … no voters",
        ),
        (
            follower,
            put(installed_snapshot=replace(SNAPSHOT, data=b"")),
            "installed a snapshot … data … whole data",
        ),
        (follower, lambda me: me.log.append(Entry(None)), "wrote Entry(term=None"),  # type: ignore[arg-type]
        (follower, lambda me: me.log.entries.append(Entry(2)), LOG_ADVICE),
        (follower, lambda me: setattr(me.log, "entries", ()), LOG_ADVICE),
    ],
)
def test_invalid_write_is_described(state: State, write: Write, flaw: str) -> None:
    assert flaw_of(state, write) == Mentions(flaw)


def test_entries_that_were_received_are_not_checked_again() -> None:
    invalid = Entry(None)  # type: ignore[arg-type]
    assert flaw_of(follower, lambda me: me.log.append(invalid), (Entry(2), invalid)) == ""
    assert flaw_of(follower, lambda me: me.log.append(invalid), (invalid, Entry(2)))


@pytest.mark.parametrize(
    "before, by_rule, expected", [(0, 0, 0), (3, 0, 3), (0, 2, 2), (3, 2, 2), (2, 3, 2)]
)
def test_log_is_saved_from_the_first_change_in_the_step(
    before: int, by_rule: int, expected: int
) -> None:
    me = follower()
    if before:
        me.log.replace_from(before, (Entry(2),) * (4 - before))
    writes = StateWrites(me)
    if by_rule:
        me.log.replace_from(by_rule, (Entry(2),))
    writes.stop()
    assert me.log.changed_from == expected
    assert writes.first_invalid(me, ()) is None


def test_new_log_has_its_own_changes() -> None:
    me = follower()
    me.log.replace_from(2, (Entry(2),))
    writes = StateWrites(me)
    me.log.reset(9, 2, THREE)
    writes.stop()
    assert me.log.changed_from == 0


def test_time_may_change_from_a_whole_number_to_another() -> None:
    def state() -> NodeState:
        me = follower()
        me.leader_heard_ms = 990
        return me

    assert flaw_of(state, put(leader_heard_ms=990.5)) == ""


def test_entries_may_keep_their_own_type() -> None:
    class Entries(list[Entry]):
        """As a custom log may use."""

    def state() -> NodeState:
        me = follower()
        me.log.entries = Entries(me.log.entries)
        return me

    assert flaw_of(state, put()) == ""


def test_new_log_object_is_accepted() -> None:
    assert flaw_of(follower, put(log=Log([Entry(2)], 0, 0, THREE))) == ""
