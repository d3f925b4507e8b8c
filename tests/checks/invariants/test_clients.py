"""Client Integrity: commands that no client sent, repeated effects and wrong answers, and similar
runs that are correct.
"""

import pytest
from helpers.mentions import Mentions
from helpers.trace_builder import TraceBuilder, no_op, put
from msgspec.structs import replace

from raftcore import Cluster
from raftcore.bugs import PLANTED_BUGS
from raftcore.cluster.control.scripting import run_until_view
from raftcore.staging import elect, settle
from raftcore.statemachine.command_text import format_command
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import TimeOut
from raftcore.vocabulary.commands import (
    Append,
    Cas,
    Command,
    Delete,
    Get,
    OpenSession,
    ReadMode,
    Set,
)
from raftcore.vocabulary.config import PRODUCTION, Config
from raftcore.vocabulary.messages import Entry

DEFAULTS = Config()
NO_SESSIONS = Config(client_sessions=False)


def found(trace: TraceBuilder) -> list[str]:
    return [
        violation.sentence
        for violation in trace.violations
        if violation.property == "Client Integrity"
    ]


@pytest.mark.parametrize(
    "entry, sent",
    [(put(1, 1, "2"), "; C1 sent SET x 1"), (put(1, 2), ""), (Entry(1, Set("x", "1")), "")],
)
def test_an_entry_that_no_client_sent_is_found(entry: Entry, sent: str) -> None:
    trace = TraceBuilder()
    trace.invoke(1, Set("x", "1"))
    trace.elect("S1", 1, by="S2")
    trace.append("S1", entry)
    assert found(trace) == [
        Mentions(f"S1 appended SET x {entry.command.value} … index 1 … no … sent{sent}")
    ]


def test_restored_entries_are_checked_too() -> None:
    trace = TraceBuilder()
    trace.lead("S2 S3")
    trace.emit(ev.Crashed, "S2")
    trace.emit(ev.Restarted, "S2", 1, "S1", 1, (Entry(1, Set("x", "evil"), "C9", 1, 1),), 0)
    assert found(trace) == [Mentions("S2 restarted … SET x … index 2 … no")]


def test_no_ops_sessions_and_reads_in_the_log_are_accepted() -> None:
    trace = TraceBuilder()
    trace.invoke(1, Get("x"))
    trace.elect("S1", 1, by="S2")
    trace.append(
        "S1",
        no_op(1),
        Entry(1, OpenSession(), "C1", -1),
        Entry(1, Get("x", ReadMode.LOG), "C1", 1, 2),
    )
    assert trace.violated == []


# ---- exactly once


def twice(config: Config, effect: tuple[str | None, str | None]) -> TraceBuilder:
    """C1's first command is in the log twice, and the second copy has this effect."""
    trace = TraceBuilder(3, config)
    trace.invoke(1, Append("x", "a"))
    trace.lead()
    entry = Entry(1, Append("x", "a"), "C1", 1, 1)
    trace.append_and_save("S1 S2", entry, entry)
    for server in ("S1", "S2"):
        trace.emit(ev.Committed, server, 3)
        trace.emit(ev.Applied, server, 2, "x", "a")
        trace.emit(ev.Applied, server, 3, *effect, effect[0] is None)
    return trace


@pytest.mark.parametrize("config", [DEFAULTS, NO_SESSIONS])
def test_a_command_must_not_take_effect_twice(config: Config) -> None:
    trace = twice(config, ("x", "aa"))
    why = (
        ""
        if config.client_sessions
        else "; without client sessions, a command that is sent again counts as a new one"
    )
    assert found(trace) == [
        Mentions(f"{name} applied APPEND x … C1 twice … index 2 … index 3{why}")
        for name in ("S1", "S2")
    ]


def test_a_retry_that_the_session_suppresses_is_accepted() -> None:
    assert twice(DEFAULTS, (None, None)).violated == []


def where_x_is_a(command: Command) -> TraceBuilder:
    """x was set to a, and the command is committed next."""
    trace = TraceBuilder()
    trace.invoke(1, Set("x", "a"))
    trace.invoke(2, command)
    trace.lead()
    trace.append_and_save(
        "S1 S2", Entry(1, Set("x", "a"), "C1", 1, 1), Entry(1, command, "C1", 2, 1)
    )
    trace.commit("S1 S2", 2)
    return trace


@pytest.mark.parametrize(
    "command, effect, described",
    [
        (Set("x", "1"), ("x", "999"), "set x to 999 instead of 1"),
        (Set("x", "1"), ("y", "1"), "changed y instead of x"),
        (Delete("x"), ("x", "1"), "set x to 1"),
        (Append("x", "b"), ("x", "b"), "set x to b instead of ab"),
        (Cas("x", "b", "c"), ("x", "c"), "set x to c instead of a"),
        (Get("x", ReadMode.LOG), ("x", "b"), "set x to b"),
    ],
)
def test_a_wrong_effect_is_found_even_if_all_servers_agree(
    command: Command, effect: tuple[str, str | None], described: str
) -> None:
    trace = where_x_is_a(command)
    for server in ("S1", "S2"):
        trace.emit(ev.Committed, server, 3)
        trace.emit(ev.Applied, server, 3, *effect)
    assert found(trace) == [
        Mentions(f"S1 applied {format_command(command)} … index 3 … wrongly {described}")
    ]


@pytest.mark.parametrize(
    "command, value",
    [
        (Set("x", "b"), "b"),
        (Delete("x"), None),
        (Append("x", "b"), "ab"),
        (Cas("x", "a", "b"), "b"),
    ],
)
def test_the_right_effect_is_accepted(command: Command, value: str | None) -> None:
    trace = where_x_is_a(command)
    trace.emit(ev.Committed, "S1", 3)
    trace.emit(ev.Applied, "S1", 3, "x", value)
    assert trace.violated == []


# ---- answers


def written(config: Config = DEFAULTS) -> TraceBuilder:
    """x is 1 from index 2 on and 2 from index 3 on; C1 has the answer to the first command."""
    trace = TraceBuilder(3, config)
    trace.invoke(1, Set("x", "1"))
    trace.lead()
    trace.append_and_save("S1 S2", put(1, 1))
    trace.commit("S1 S2", 2)
    trace.complete(1, Set("x", "1"), 2)
    trace.invoke(2, Set("x", "2"))
    trace.append_and_save("S1 S2", put(1, 2, "2"))
    trace.commit("S1 S2", 3)
    return trace


def test_an_answer_must_come_from_the_commands_own_committed_entry() -> None:
    trace = written()
    trace.complete(2, Set("x", "2"), 9)
    trace.complete(2, Set("x", "2"), 2)
    trace.complete(7, Set("x", "2"), 3)
    trace.complete(2, Set("x", "2"), 0)
    assert found(trace) == [
        Mentions("C1's SET x 2 … index 9 … not committed"),
        Mentions("C1's SET x 2 … index 2 … command 1 of C1, SET x 1 … committed"),
        Mentions("C1's SET … answered … never sent"),
        Mentions("C1's SET x 2 … answered … committed"),
    ]


CAS = Cas("x", "2", "3")


def compared(
    number_of_copies: int, *effects: tuple[str | None, str | None], config: Config = DEFAULTS
) -> TraceBuilder:
    """x is 2, and copies of CAS in the log have these effects."""
    trace = written(config)
    trace.invoke(3, CAS)
    trace.append_and_save("S1 S2", *(Entry(1, CAS, "C1", 3, 1) for _ in range(number_of_copies)))
    for index, effect in enumerate(effects, 4):
        trace.emit(ev.Committed, "S1", index)
        trace.emit(ev.Applied, "S1", index, *effect)
    return trace


def test_a_repeated_command_is_found_by_its_answer() -> None:
    trace = compared(2, ("x", "3"), (None, None))
    trace.emit(ev.Completed, "C1", 3, CAS, False, "3", 5, 2, 1.0)
    assert found(trace) == [Mentions("C1's CAS x 2 3 … failure … 3 … index 4 … success … 3")]


def test_without_sessions_a_retry_has_an_answer_of_its_own() -> None:
    trace = compared(2, ("x", "3"), (None, None), config=NO_SESSIONS)
    trace.emit(ev.Completed, "C1", 3, CAS, False, "3", 5, 2, 1.0)
    assert found(trace) == []


def test_a_wrong_failure_is_found() -> None:
    trace = written()
    trace.emit(ev.Completed, "C1", 2, Set("x", "2"), False, None, 3, 1, 1.0)
    assert found(trace) == [Mentions("C1's SET x 2 … failure … index 3 … success")]


def test_the_answer_to_an_append_is_the_new_value() -> None:
    append = Append("x", "b")
    trace = where_x_is_a(append)
    trace.emit(ev.Committed, "S1", 3)
    trace.emit(ev.Applied, "S1", 3, "x", "ab")
    trace.complete(2, append, 3, "ab")
    assert trace.violated == []
    trace.complete(2, append, 3, "b")
    assert found(trace) == [Mentions("C1's APPEND x b … success … b … index 3 … success … ab")]


def test_a_wrong_success_is_found() -> None:
    trace = compared(1, (None, None))
    trace.emit(ev.Completed, "C1", 3, CAS, True, "3", 4, 1, 1.0)
    assert found(trace) == [Mentions("C1's CAS x 2 3 … success … 3 … index 4 … failure … 2")]


def test_the_right_answers_are_accepted() -> None:
    trace = compared(2, ("x", "3"), (None, None))
    trace.emit(ev.Completed, "C1", 3, CAS, True, "3", 5, 2, 1.0)
    trace.invoke(4, CAS)
    trace.append_and_save("S1 S2", Entry(1, CAS, "C1", 4, 1))
    trace.emit(ev.Committed, "S1", 6)
    trace.emit(ev.Applied, "S1", 6, None, None)
    trace.emit(ev.Completed, "C1", 4, CAS, False, "3", 6, 1, 1.0)
    assert trace.violated == []


@pytest.mark.parametrize(
    "command, ok, value, answer",
    [(Delete("x"), True, None, "success"), (Cas("x", "a", "b"), False, "a", "failure with a")],
)
def test_a_command_that_wrongly_changes_nothing_is_found(
    command: Command, ok: bool, value: str | None, answer: str
) -> None:
    """Its answer fits to what all servers did."""
    trace = where_x_is_a(command)
    trace.emit(ev.Committed, "S1", 3)
    trace.emit(ev.Applied, "S1", 3, None, None)
    trace.emit(ev.Completed, "C1", 2, command, ok, value, 3, 1, 1.0)
    assert found(trace) == [
        Mentions(f"C1's {command.verb.name} x … {answer} … wrongly changed nothing … index 3")
    ]


def test_a_repeated_compare_and_set_is_found_in_a_cluster() -> None:
    eager = PLANTED_BUGS["30"]
    cluster = eager.cluster()
    elect(cluster, "S1")
    cluster.submit("SET x 1", client="C1")
    settle(cluster)
    cluster.set_link("S1", "C1", up=False)
    cluster.submit("CAS x 1 2", client="C1", through="S1")
    settle(cluster)
    cluster.set_link("S1", "C1", up=True)
    cluster.run_for(2_000)
    assert [violation.sentence for violation in cluster.violations] == [
        Mentions("C1's CAS x 1 2 … failure … 2 … index 4 … success … 2")
    ]


def test_an_unknown_outcome_is_accepted() -> None:
    trace = written()
    trace.emit(ev.Completed, "C1", 2, Set("x", "2"), None, None, 0, 4, 1.0)
    assert trace.violated == []


@pytest.mark.parametrize("mode", list(ReadMode))
def test_a_read_with_a_wrong_value_is_found(mode: ReadMode) -> None:
    trace = written()
    trace.invoke(3, Get("x", mode))
    trace.complete(3, Get("x", mode), 3, "1")
    assert found(trace) == [Mentions("C1's GET x … 1 … index 3 … x … 2")]


@pytest.mark.parametrize("mode", [ReadMode.READ_INDEX, ReadMode.LEASE])
def test_a_stale_read_is_found(mode: ReadMode) -> None:
    trace = written()
    answered = trace.complete(2, Set("x", "2"), 3)
    trace.invoke(1, Get("x"), client="C3")
    trace.complete(1, Get("x"), 3, "2", client="C3")
    trace.invoke(1, Get("x", ReadMode.STALE), client="C4")
    trace.complete(1, Get("x", ReadMode.STALE), 2, "1", client="C4")
    trace.invoke(1, Get("x", mode), client="C2")
    trace.complete(1, Get("x", mode), 2, "1", client="C2")
    (violation,) = trace.violations
    assert violation.sentence == Mentions("C2's GET x … 1 … SET x 2 … index 3 … before … read")
    assert answered == violation.evidence[0]


def test_a_read_that_was_sent_before_the_answer_may_miss_the_write() -> None:
    trace = written()
    trace.invoke(1, Get("x"), client="C2")
    trace.complete(2, Set("x", "2"), 3)
    trace.complete(1, Get("x"), 2, "1", client="C2")
    assert trace.violated == []


def test_a_read_of_an_empty_store_is_accepted() -> None:
    trace = TraceBuilder()
    trace.invoke(1, Get("x"))
    trace.complete(1, Get("x"), 0)
    assert trace.violated == []


def test_a_read_in_stale_mode_may_be_stale() -> None:
    trace = written()
    trace.complete(2, Set("x", "2"), 3)
    trace.invoke(1, Get("x", ReadMode.STALE), client="C2")
    trace.complete(1, Get("x", ReadMode.STALE), 0, None, client="C2")
    assert trace.violated == []


@pytest.mark.parametrize(
    "tampering, is_checked",
    [
        (lambda trace: trace.emit(ev.Acted, TimeOut(1.0, "S2")), False),
        (lambda trace: trace.emit(ev.ClockRateChanged, "S2", 0.5), False),
        (lambda trace: trace.emit(ev.ClockRateChanged, "S2", 1.05), True),
        (
            lambda trace: [
                trace.emit(ev.ClockRateChanged, name, rate)
                for name, rate in (("S1", 1 / 1.1), ("S2", 1.1))
            ],
            False,
        ),
        (
            lambda trace: [
                trace.emit(ev.ClockRateChanged, name, rate)
                for name, rate in (("S1", 1.05), ("S1", 1.0), ("S2", 1 / 1.05))
            ],
            True,
        ),
        (
            lambda trace: [
                trace.emit(ev.ClockRateChanged, name, rate)
                for rate in (1.1, 1.2)
                for name in trace.names
            ],
            True,
        ),
        (
            lambda trace: [
                *(
                    trace.emit(ev.ClockRateChanged, name, rate)
                    for rate in (1.1, 1.2)
                    for name in trace.names
                ),
                trace.emit(ev.Created, "S4"),
            ],
            False,
        ),
    ],
)
def test_lease_reads_are_checked_while_clocks_stay_within_the_drift(
    tampering, is_checked: bool
) -> None:
    trace = written(replace(PRODUCTION, reads=ReadMode.LEASE))
    trace.complete(2, Set("x", "2"), 3)
    tampering(trace)
    trace.invoke(1, Get("x"), client="C2")
    trace.complete(1, Get("x"), 2, "1", client="C2")
    assert bool(trace.violated) is is_checked


def test_a_repeated_read_in_the_log_has_its_first_answer() -> None:
    trace = written()
    read = Entry(1, Get("x", ReadMode.LOG), "C1", 3, 1)
    trace.invoke(3, Get("x", ReadMode.LOG))
    trace.invoke(1, Set("x", "3"), client="C2")
    trace.append_and_save("S1 S2", read, Entry(1, Set("x", "3"), "C2", 1, 1), read)
    trace.commit("S1 S2", 6)
    trace.complete(3, Get("x", ReadMode.LOG), 6, "2")
    assert trace.violated == []


def test_a_stale_lease_read_is_no_violation_while_clocks_differ_too_much() -> None:
    """Each clock is within a tenth of the right rate, but two of them differ by more than a tenth
    (thesis 6.4.1).
    """
    config = Config(
        election_timeout_ms=(300.0, 315.0),
        heartbeat_ms=20.0,
        delay_ms=(0.1, 0.1),
        sync_ms=0.0,
        reads=ReadMode.LEASE,
        client_sessions=False,
        client_retry_ms=60.0,
        check_quorum=True,
        leader_guard=True,
    )
    cluster = Cluster(3, seed=0, config=config)
    cluster.run_for(3_000)
    old = cluster.leader
    others = [name for name in cluster.server_ids if name != old]
    cluster.set_clock_rate(old, 1 / 1.1)
    for name in others:
        cluster.set_clock_rate(name, 1.1)
    cluster.run_for(1_000)
    cluster.isolate(old)
    run_until_view(
        cluster, lambda view: any(leader.id in others for leader in view.leaders), limit_ms=400
    )
    new = next(leader.id for leader in cluster.view.leaders if leader.id in others)
    cluster.submit(Set("x", "2"), client="C1", through=new)
    cluster.run_for(1.5)
    cluster.submit(Get("x"), client="C2", through=old)
    cluster.run_for(2)
    assert [(outcome.client, outcome.value) for outcome in cluster.view.completed] == [
        ("C1", None),
        ("C2", None),
    ]
    assert cluster.violations == ()
