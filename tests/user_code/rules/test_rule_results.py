"""What a custom rule may return, send and emit: each check on a state made by hand."""

from collections.abc import Callable
from typing import Any

import pytest
from helpers.mentions import Mentions
from helpers.node_states import NOW_MS, THREE, follower, leader

from raftcore import Rules
from raftcore.consensus.state import NodeState
from raftcore.errors import RuleError
from raftcore.user_code.rules.guard import guarded
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER
from raftcore.vocabulary.events import Paused, RoleChanged
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.messages import AppendEntries, Entry, RequestVote
from raftcore.vocabulary.persistent_state import Snapshot

DATA = b"\x82\xa8kv_store\x80\xa8sessions\x80"
SNAPSHOT, OLDER = Snapshot(2, 1, THREE, DATA), Snapshot(1, 1, THREE, b"older")

Rule = Callable[[NodeState, str], object]


def server() -> NodeState:
    """A leader with a snapshot, which sends an older one to S2.

    It has sent a message and emitted an event earlier in the step.
    """
    me = leader()
    me.snapshot = SNAPSHOT
    me.progress["S2"].snapshot = OLDER
    # by another rule, which was checked
    me.send("S3", RequestVote("invalid", "S1", 0, 0))  # type: ignore[arg-type]
    me.emit(Paused(NOW_MS, "S1"))
    return me


def run(rule: Rule) -> str:
    """What is wrong with this rule for heartbeats, without its name; "" if nothing is."""
    try:
        guarded(Rules(start_heartbeat=rule)).start_heartbeat(server(), "S2")  # type: ignore[arg-type]
    except RuleError as error:
        return str(error).partition("(<lambda>) ")[2].partition(" (defined in")[0]
    return ""


def chunk(data: bytes, offset: int = 0, *, done: bool = True) -> Rule:
    return lambda me, follower: me.send(
        follower, InstallSnapshot(2, "S1", 2, 1, THREE, offset, data, done)
    )


def entries(*sent: Entry) -> Rule:
    return lambda me, follower: me.send(follower, AppendEntries(2, "S1", 1, 1, sent, 2))


OWN = leader().log.entries


@pytest.mark.parametrize(
    "rule",
    [
        lambda _me, _follower: None,
        lambda _me, _follower: 3,
        lambda me, _follower: me.emit(Paused(NOW_MS, "S1")),
        entries(),
        entries(*OWN[1:]),
        chunk(DATA),
        chunk(DATA[:9], done=False),
        chunk(DATA[9:], 9),
        chunk(b"older"),
        chunk(b"old", done=False),
        lambda me, _follower: setattr(me, "outbox", []),
    ],
)
def test_valid_results_are_accepted(rule: Rule) -> None:
    assert run(rule) == ""


NO_CHUNK = "chunk of me.snapshot … done"


@pytest.mark.parametrize(
    "rule, flaw",
    [
        (
            lambda me, _follower: me.events.clear(),
            "removed … me.events … me.emit(event)",
        ),
        (
            lambda me, _follower: setattr(me, "events", [*me.events]),
            "removed … me.events … me.emit(event)",
        ),
        (
            lambda me, _follower: setattr(me, "outbox", ()),
            "me.outbox = () … list",
        ),
        (
            lambda me, _follower: setattr(me, "role", CANDIDATE),
            "me.role = Role.CANDIDATE … me.become_leader()",
        ),
        (
            lambda me, _follower: setattr(me, "last_applied", 3),
            "me.last_applied … me.commit_index",
        ),
        (
            lambda me, _follower: me.emit(Paused(5.0, "S1")),
            "produced Paused(server='S1') at 5.0 ms; its at_ms must be me.now_ms",
        ),
        (
            lambda me, _follower: me.emit(RoleChanged(NOW_MS, "S1", LEADER, None)),
            "produced RoleChanged(",
        ),
        (
            lambda me, _follower: me.outbox.append("hello"),
            "'hello' … me.outbox … me.send(target, message)",
        ),
        (
            lambda me, _follower: setattr(me, "outbox", ["hello"]),
            "'hello' … me.outbox … me.send(target, message)",
        ),
        (
            lambda me, _follower: me.outbox.append(("S2",)),
            "('S2',) … me.outbox … me.send(target, message)",
        ),
        (
            lambda me, _follower: me.outbox.append(["S2", 1]),
            "['S2', 1] … me.outbox … me.send(target, message)",
        ),
        (lambda me, _follower: me.send(2, RequestVote(2, "S1", 0, 0)), "produced RequestVote("),
        (
            lambda me, _follower: me.send("S2", RequestVote(None, "S1", 0, 0)),
            "produced RequestVote(",
        ),
        (entries(OWN[1], Entry(None)), "produced AppendEntries("),  # type: ignore[arg-type]
        (
            lambda me, _follower: me.send("S2", AppendEntries(2, "S1", None, 1, (), 2)),
            "produced AppendEntries(",
        ),
        (
            lambda me, _follower: me.send("S2", AppendEntries(2, "S1", 1, 1, None, 2)),
            "produced AppendEntries(",
        ),
    ],
)
def test_invalid_result_is_described(rule: Rule, flaw: str) -> None:
    assert run(rule) == Mentions(flaw)


@pytest.mark.parametrize(
    "rule",
    [
        chunk(b"junk"),
        chunk(DATA[:9]),
        chunk(DATA[:9], 1),
        chunk(b"olde"),
        chunk(DATA + b"x", done=False),
        lambda me, _follower: chunk(b"older")(me, "S9"),
    ],
)
def test_chunk_of_no_snapshot_is_refused(rule: Rule) -> None:
    assert run(rule) == Mentions(NO_CHUNK)


def test_built_in_rules_are_not_checked() -> None:
    assert guarded(Rules()) == Rules()


def test_pure_rule_gets_copies_of_sets_and_must_return_its_type() -> None:
    kept: list[Any] = []
    agreeing = {"S1", "S2"}
    keep = guarded(
        Rules(is_quorum=lambda configuration, names: not kept.extend((configuration, names)))
    )
    assert keep.is_quorum(THREE, agreeing) is True
    agreeing.clear()
    assert kept == [THREE, {"S1", "S2"}]
    with pytest.raises(RuleError, match=r"is_quorum \(<lambda>\) returned 2;.* bool"):
        guarded(Rules(is_quorum=lambda _configuration, names: len(names))).is_quorum(
            THREE, {"S1", "S2"}
        )


@pytest.mark.parametrize(
    "name, arguments", [("is_quorum", (THREE, set())), ("start_heartbeat", (follower(), "S2"))]
)
def test_errors_of_a_rule_are_replaced_except_for_an_interrupt(
    name: str, arguments: tuple[Any, ...]
) -> None:
    def fail(kind: type[BaseException]) -> Callable[..., None]:
        def rule(_one: object, _other: object) -> None:
            raise kind

        return rule

    with pytest.raises(RuleError, match=rf"the rule {name} \(rule\) raised SystemExit"):
        getattr(guarded(Rules(**{name: fail(SystemExit)})), name)(*arguments)
    with pytest.raises(KeyboardInterrupt):
        getattr(guarded(Rules(**{name: fail(KeyboardInterrupt)})), name)(*arguments)


def test_received_entries_are_not_checked_again() -> None:
    """They come from another server, whose rules were checked."""
    request = AppendEntries(2, "S2", 3, 2, (Entry(None),), 2)  # type: ignore[arg-type]
    rules = guarded(
        Rules(answer_append_entries=lambda me, ask: Rules().answer_append_entries(me, ask))
    )
    assert rules.answer_append_entries(follower(), request).success
