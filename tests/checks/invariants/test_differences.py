"""Entries are compared by term and command, and a violation says what differs."""

import re

import pytest
from helpers.mentions import Mentions
from helpers.trace_builder import TraceBuilder, no_op, put
from msgspec.structs import replace

from raftcore import FIGURE_2, Cluster, Config, Rules
from raftcore.consensus import replication
from raftcore.consensus.state import NodeState
from raftcore.modelcheck import Bounds, explore
from raftcore.statemachine.sentence_text import contrast
from raftcore.statemachine.state_machine import StateMachine
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.commands import Get, Set
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, Entry

LONG = "v" * 100


def storing(**fields: object) -> Rules:
    """Followers store each entry with these fields changed."""

    def answer(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
        entries = tuple(replace(entry, **fields) for entry in request.entries)
        return replication.answer_append_entries(me, replace(request, entries=entries))

    return Rules(answer_append_entries=answer)


ONLY_TERM_AND_COMMAND = storing(client_id="", sequence_num=0, session_id=0, at_ms=0.0)


@pytest.mark.parametrize(
    "config, rules", [(FIGURE_2, ONLY_TERM_AND_COMMAND), (Config(), storing(at_ms=0.0))]
)
def test_entries_with_the_same_term_and_command_violate_nothing(
    config: Config, rules: Rules
) -> None:
    cluster = Cluster(3, seed=1, config=config, rules=rules, checks="full")
    assert cluster.client("C1").set("x", 1)
    cluster.run_for(200)
    leader = cluster.leader
    cluster.crash(leader)
    assert cluster.client("C1").set("x", 2)
    cluster.restart(leader)
    cluster.run_for(1_000)
    assert not cluster.violations


def test_the_model_checker_compares_only_terms_and_commands() -> None:
    result = explore(Bounds(size=2, terms=2, commands=1, rules=ONLY_TERM_AND_COMMAND))
    assert result.complete


def test_the_model_checker_names_the_commands_that_differ() -> None:
    result = explore(Bounds(size=2, terms=1, commands=1, rules=storing(command=Set("x", "9"))))
    assert "has SET x 9" in str(result)


def test_a_time_that_changes_the_state_machine_is_named() -> None:
    """Followers store a later time with commands, so the session expires there."""

    def answer(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
        entries = tuple(
            replace(entry, at_ms=1e6) if entry.session_id else entry for entry in request.entries
        )
        return replication.answer_append_entries(me, replace(request, entries=entries))

    cluster = Cluster(3, seed=1, rules=Rules(answer_append_entries=answer))
    cluster.client("C1").set("x", 1)
    cluster.run_for(200)
    first = cluster.violations[0]
    assert first.property == "State Machine Safety"
    assert re.fullmatch(
        r"index 3 set x to 1 on S1, but changed nothing on (S\d); "
        r"entry 3 has at_ms=[\d.]+ on S1, but at_ms=1000000.0 on \1",
        first.sentence,
    )


@pytest.mark.parametrize(
    "one, other",
    [
        (LONG + "1", LONG + "2"),
        (LONG, LONG + "v"),
        (LONG + "1" + LONG, LONG + "2" + LONG),
        (LONG + " ", LONG),
        ("a b", "a  b"),
        ("", " "),
        (None, "nothing"),
    ],
)
def test_different_values_look_different(one: str | None, other: str | None) -> None:
    first, second = contrast(one, other)
    assert first != second
    assert max(len(first), len(second)) < 50


def test_long_commands_are_shown_where_they_differ() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.append_and_save("S1 S2", put(1, 1, LONG + "1"))
    trace.commit("S1", 2)
    trace.follow(1, "S3")
    trace.append_and_save("S3", no_op(1), put(1, 1, LONG + "2"))
    trace.commit("S3", 2)
    trace.elect("S3", 2, by="S2")
    for name in ("Log Matching", "State Machine Safety", "Leader Completeness"):
        assert trace.found(name)
        for violation in trace.found(name):
            assert "vvv1" in violation.sentence
            assert "vvv2" in violation.sentence


def test_equal_commands_are_told_apart_by_their_terms() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.append_and_save("S1 S2", put(1, 1))
    trace.commit("S1", 2)
    trace.follow(2, "S3")
    trace.append_and_save("S3", no_op(1), put(2, 1))
    trace.commit("S3", 2)
    assert trace.found("State Machine Safety")[0].sentence == Mentions(
        "S3 committed SET x 1 … term 2 … index 2 … S1 … committed SET x 1 … term 1"
    )


def test_a_long_wrong_answer_is_shown_where_it_differs() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.invoke(1, Set("x", LONG + "1"))
    trace.append_and_save("S1 S2", put(1, 1, LONG + "1"))
    trace.commit("S1", 2)
    trace.invoke(2, Get("x"))
    trace.complete(2, Get("x"), 2, LONG + "2")
    (violation,) = trace.found("Client Integrity")
    assert "vvv2 at index 2" in violation.sentence
    assert violation.sentence.endswith("vvv1")


def test_an_equal_command_of_another_client_is_no_answer() -> None:
    trace = TraceBuilder()
    trace.lead()
    for client in ("C1", "C2"):
        trace.invoke(1, Set("x", "1"), client)
    trace.append("S3", no_op(1), put(1, 1))
    trace.append_and_save("S1 S2", Entry(1, Set("x", "1"), "C2", 1, 1))
    trace.commit("S1", 2)
    for client in ("C2", "C1"):
        trace.complete(1, Set("x", "1"), 2, client=client)
    (violation,) = trace.found("Client Integrity")
    assert violation.sentence == Mentions(
        "C1's SET x 1 … index 2 … command 1 of C2, SET x 1 … committed"
    )


def test_a_wrong_snapshot_is_named_with_a_key() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.append_and_save("S1 S2", put(1, 1))
    trace.commit("S1", 2)
    empty = StateMachine(1).snapshot_data()
    trace.emit(ev.SnapshotInstalled, "S3", 2, 1, False, empty)
    assert trace.found("State Machine Safety")[0].sentence.endswith("x is nothing instead of 1")
