"""A node that breaks the protocol gets one sentence, and the run can still be looked at."""

import random
from itertools import count

import pytest
from helpers.mentions import Mentions
from msgspec.structs import replace
from solutions.plain_raft import PlainRaft

from raftcore import Cluster, IncompleteStepError, Rulebook, RuleError
from raftcore.fuzz import hunt
from raftcore.nodes import Entry, InstallSnapshot, Node, RequestVote, RequestVoteReply, Snapshot
from raftcore.vocabulary.events import Printed
from raftcore.vocabulary.extension_messages import TimeoutNow


def as_leader(mistake):
    """A node that makes this mistake when it gets a command."""

    class Mine(PlainRaft):
        def on_command(self, command):
            mistake(self)

    return Mine


def reporting(**fields):
    class Mine(PlainRaft):
        def report(self):
            return replace(super().report(), **fields) if self.log else super().report()

    return Mine


def applies_another(node):
    node.replace_from(1, [Entry(1)])
    node.apply(1, Entry(2))


@pytest.mark.parametrize(
    "node, problem",
    [
        (
            as_leader(lambda me: me.log[5]),
            r"raised IndexError: .* \(line \d+ of .*test_mistakes",
        ),
        (
            as_leader(lambda me: me.log.append(Entry(1))),
            "index 1, but its saved log",
        ),
        (
            as_leader(lambda me: me.save_entries(0, [])),
            "expected an index from 1 to 1",
        ),
        (
            as_leader(lambda me: me.save_entries(1, ["x"])),
            r"Expected `object`, got `str` - at `save",
        ),
        (
            as_leader(lambda me: me.apply(2, Entry(1))),
            "applied index 2; expected index 1 next",
        ),
        (as_leader(lambda me: me.apply(1, Entry(1))), "log ends at index 0"),
        (as_leader(applies_another), "saved log does not have"),
        (
            as_leader(lambda me: me.set_timer("x", -1)),
            "SetTimer has after_ms=-1, which is below 0",
        ),
        (
            as_leader(lambda me: me.save_term_and_vote(1, "S9")),
            "gave voted_for as 'S9'",
        ),
        (
            as_leader(lambda me: me.save_snapshot(Snapshot(1, 1, data=b"x"), [])),
            "not come from a store",
        ),
        (
            as_leader(lambda me: me.save_snapshot(Snapshot(1, 1, b"x"), [])),
            "Snapshot.configuration",
        ),
        (
            as_leader(lambda me: me.send("S1", InstallSnapshot(1, me.id, 1, 1, done=False))),
            r"InstallSnapshot.done .* data",
        ),
        (
            as_leader(lambda me: me.send(me.id, RequestVote(1, me.id, 0, 0))),
            "one of its peers",
        ),
        (
            as_leader(lambda me: me.send("S1", RequestVote(1, "S3", 0, 0))),
            "on behalf of 'S3'",
        ),
        (
            as_leader(lambda me: me.send("S1", RequestVote(1, me.id, -1, 0))),
            "RequestVote has last_log_index=-1, which is below 0",
        ),
        (
            as_leader(lambda me: me.send("S1", TimeoutNow(1, me.id))),
            "not a message",
        ),
        (reporting(role="boss"), r"Invalid enum value 'boss' - at `report\(\).role`"),
    ],
)
def test_the_error_names_the_server_its_input_and_what_was_expected(node, problem):
    cluster = Cluster(size=3, node=node)
    cluster.run_for(500)
    with pytest.raises(
        RuleError, match=rf"^S2: (the class )?Mine .*{problem}.* input was C1's command"
    ):
        cluster.client("C1").set("x", 1)
    with pytest.raises(IncompleteStepError):
        cluster.run_for(1)
    assert cluster.view.leader == cluster.fork(at_ms=400).leader == "S2"


def test_what_a_node_printed_before_its_error_is_kept():
    cluster = Cluster(size=3, node=as_leader(lambda _: print("about to fail") or 1 / 0))
    with pytest.raises(RuleError, match="ZeroDivisionError"):
        cluster.client("C1").set("x", 1)
    assert cluster.trace[-1] == Printed(cluster.now_ms, "S2", "about to fail")


def test_a_reply_that_is_returned_as_in_a_rule_is_not_silently_lost():
    class Mine(PlainRaft):
        def on_message(self, source, message):
            return RequestVoteReply(message.term, self.id, True)

    with pytest.raises(RuleError, match=r"RequestVoteReply.*self\.send.*test_mistakes"):
        Cluster(size=3, node=Mine).run_for(500)


def test_a_class_without_the_methods_says_which_are_missing():
    class Empty(Node):
        pass

    with pytest.raises(RuleError, match="Empty does not define on_message, on_start, on_timer"):
        Cluster(node=Empty)


@pytest.mark.slow
def test_an_endless_loop_that_prints_is_stopped_with_its_line():
    def loop(_node):
        while True:
            print("again")

    cluster = Cluster(size=3, rules=Rulebook(node=as_leader(loop), timeout_s=0.2))
    with pytest.raises(RuleError, match=r"Mine has not returned for .*test_mistakes"):
        cluster.client("C1").set("x", 1)
    assert len(cluster.trace) < 5_000


@pytest.mark.slow
def test_timers_that_let_no_time_pass_end_the_run():
    class Spins(PlainRaft):
        def on_timer(self, name):
            self.set_timer(name, 0)

    with pytest.raises(RuleError, match="Spins causes an endless run"):
        Cluster(size=1, node=Spins, trace=False).run_for(1_000)


class GlobalRandom(PlainRaft):
    def reset_election_timer(self):
        self.set_timer("election", random.uniform(*self.config.election_timeout_ms))


def test_a_fork_names_the_step_that_a_node_answers_differently():
    cluster = Cluster(size=3, node=GlobalRandom)
    cluster.run_for(500)
    sentence = (
        r"S1: GlobalRandom answered `.*after_ms.*` in a replay, where `.* input was the start"
    )
    with pytest.raises(RuleError, match=sentence):
        cluster.fork()


def test_an_exception_names_each_of_the_users_lines_that_led_to_it():
    class Mine(PlainRaft):
        def on_timer(self, name):
            self.campaign()

        def campaign(self):
            self.term_of_last_entry()

        def term_of_last_entry(self):
            return self.log[-1].term

    first = Mine.on_timer.__code__.co_firstlineno
    lines = f"line {first + 7} of .*campaign.*line {first + 4}.*on_timer.*line {first + 1}"
    with pytest.raises(RuleError, match=f"IndexError.*{lines}"):
        Cluster(size=1, node=Mine).run_for(1_000)


@pytest.mark.parametrize(
    "node, problem",
    [
        (type("Mine", (Node,), {"on_start": print, "on_message": print}), "on_timer, report"),
        (type("Mine", (PlainRaft,), {"on_timer": lambda _: None}), "takes 1 positional"),
        (type("Mine", (PlainRaft,), {"__init__": lambda _, _size: None}), "_size"),
    ],
)
def test_a_method_that_the_lab_cannot_call_is_not_blamed_on_a_line_of_the_lab(node, problem):
    with pytest.raises(RuleError, match=problem) as raised:
        Cluster(size=1, node=node).run_for(1_000)
    assert "raftcore" not in str(raised.value)


def quiet_hunt(node):
    return hunt(node=node, seeds=20, cores=1, size=3, on_progress=lambda _: None)


def test_a_hunt_says_that_a_failure_does_not_repeat():
    starts = count()

    class FailsOnce(GlobalRandom):
        def start_leading(self):
            assert next(starts)
            super().start_leading()

    assert "a node must be deterministic" in quiet_hunt(FailsOnce).violation.sentence


@pytest.mark.slow
def test_a_hunt_shrinks_a_mistake_in_the_protocol():
    found = quiet_hunt(as_leader(lambda node: node.log.append(Entry(1))))
    assert len(found.scenario.actions) <= 2
    assert found.violation.sentence == Mentions("save … same step")
    assert found.cluster().view.leaders
