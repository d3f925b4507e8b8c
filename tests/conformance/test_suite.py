"""What check_node returns, and what it does about nodes that are very wrong."""

import re

import pytest
from helpers import node_mistakes as mistakes
from msgspec.structs import replace
from solutions.plain_raft import PlainRaft

from raftcore.conformance import check_node, suite
from raftcore.errors import ConfigError
from raftcore.fuzz import hunt, silent
from raftcore.fuzz.shrinking import shrink


def results_of(node, only, cores=1, **options):
    return check_node(node, only, cores=cores, on_progress=silent, **options)


@pytest.mark.slow
def test_a_violation_is_shrunk_and_its_cluster_shows_it():
    [result] = results_of(mistakes.AlwaysTruncates, "unreliable-agreement")
    assert len(result.found.scenario.actions) < result.found.actions
    assert result.sentence.startswith(tuple(map(str, result.cluster().violations)))


def test_shrinking_ends_after_its_replays(monkeypatch):
    replays = []
    monkeypatch.setattr(suite, "MAX_REPLAYS", 3)
    replay = shrink.counted_replay
    monkeypatch.setattr(shrink, "counted_replay", lambda *it: replays.append(it) or replay(*it))
    said: list[str] = []
    check_node(mistakes.AlwaysTruncates, "unreliable-agreement", on_progress=said.append)
    assert 3 <= len(replays) <= 6
    assert sum("shrinking" in message for message in said) >= 3


def test_an_unmet_expectation_is_cut_at_its_moment():
    [result] = results_of(mistakes.NoHeartbeats, "first-election")
    cluster = result.cluster()
    assert result.sentence.endswith(f"at {cluster.now_ms:,.1f} ms")
    assert cluster.totals.term == 2


@pytest.mark.slow
def test_a_random_run_says_that_the_leader_does_not_commit_what_a_majority_has():
    [result] = results_of(mistakes.RepliesWithoutMatchIndex, "random", runs=1, shrink=False)
    assert re.search("majority has it.*matchIndex", result.sentence)


def test_a_scenario_that_passed_has_a_cluster_too():
    [result] = results_of(PlainRaft, "agreement")
    assert result.passed
    assert result.cluster().totals.commit_index > 18


def test_a_failure_that_a_replay_may_not_show_is_called_nondeterministic():
    class Both(mistakes.GlobalRandom, mistakes.NoHeartbeats):
        pass

    [result] = results_of(Both, "first-election")
    assert "must be deterministic" in result.sentence


def test_a_node_that_does_not_start_with_a_log_fails_only_that_scenario():
    first, second = results_of(mistakes.WithoutRestarts, ["first-election", "figure-7"])
    assert first.passed
    assert re.search("start from.*saved", second.sentence)


@pytest.mark.real_time
def test_one_run_that_hangs_does_not_cancel_the_others(monkeypatch):
    class HangsAlone(PlainRaft):
        def on_timer(self, name):
            while not self.peers:
                pass
            super().on_timer(name)

    monkeypatch.setattr(suite, "with_long_timeout", lambda rules: replace(rules, timeout_s=0.3))
    hung, later = results_of(HangsAlone, ["single-server", "restarts"], shrink=False)
    assert hung.failed
    assert later.passed


def test_an_ignored_property_fails_neither_a_scenario_nor_a_hunt():
    node, messages = mistakes.DoesNotSaveVote, []
    [failed] = results_of(node, "first-election", shrink=False)
    name = failed.found.violation.property
    [result] = results_of(node, "first-election", ignore=name, shrink=False)
    assert not result.found or result.found.violation.property != name
    found = hunt(node=node, seeds=1, cores=1, ignore=name, on_progress=messages.append)
    assert not found or found.violation.property != name
    assert f"left out: violations of {name}" in messages[-1]


def test_neither_a_run_nor_its_shrunk_failure_has_fewer_servers_than_min_size():
    node = mistakes.DoesNotSaveVote
    [result] = results_of(node, "many-elections", min_size=6)
    assert result.found.scenario.size == 6
    assert hunt(node=node, cores=1, min_size=8, on_progress=silent).scenario.size == 8


class InSeconds(PlainRaft):
    def set_timer(self, name, after_ms):
        super().set_timer(name, after_ms / 1_000)


class HeartbeatAtOnce(PlainRaft):
    def set_timer(self, name, after_ms):
        super().set_timer(name, 0 if name == "heartbeat" else after_ms)


class Multiplies(mistakes.AnswersEachReply):
    def handle_append_entries_reply(self, reply):
        super().handle_append_entries_reply(reply)
        self.replicate(reply.follower_id)


@pytest.mark.parametrize(
    "node, named",
    [
        (InSeconds, "timer 'election'.*milliseconds"),
        (HeartbeatAtOnce, "timer 'heartbeat'"),
        (Multiplies, r"AppendEntries\w* from S"),
    ],
)
def test_too_many_steps_stop_a_scenario_and_name_their_reason(node, named):
    [result] = results_of(node, "first-election", shrink=False)
    assert re.search(f"2,500 steps.*{named}", result.sentence)


@pytest.mark.slow
def test_the_results_are_the_same_on_two_cores():
    def sentences(cores):
        only = ["first-election", "unreliable-elections", "random"]
        results = results_of(mistakes.VotesTwice, only, cores, runs=2)
        return [
            (repr(result), result.like, result.found and result.found.scenario)
            for result in results
        ]

    assert sentences(1) == sentences(2)


@pytest.mark.parametrize(
    "options, sentence",
    [
        ({"node": int}, "subclass of Node"),
        ({"only": "election"}, "'election'.*parts are elections"),
        ({"only": []}, "neither a part"),
        ({"seed": "1"}, "must be a whole number"),
        ({"ignore": "Safety"}, "'Safety'.*choose from Election Safety"),
        ({"min_size": 10}, "min_size=10.*1 to 9"),
        ({"runs": -1}, "0 or more"),
        ({"only": "random", "runs": 0}, "nothing to test"),
    ],
)
def test_bad_arguments_are_named(options, sentence):
    with pytest.raises(ConfigError, match=sentence):
        check_node(**{"node": PlainRaft} | options)


def test_a_part_may_have_the_name_that_mit_gives_it():
    results = results_of(PlainRaft, ["3a", "2B"], min_size=9)  # so that none is run
    assert {result.part for result in results} == {"elections", "replication"}


@pytest.mark.parametrize("cores", [1, pytest.param(2, marks=pytest.mark.slow)])
def test_progress_is_reported_while_failures_are_shrunk(cores):
    class TwoMistakes(mistakes.DoesNotSaveVote):
        def on_timer(self, name):
            assert self.peers
            super().on_timer(name)

    said: list[str] = []
    check_node(
        TwoMistakes, ["many-elections", "single-server"], cores=cores, on_progress=said.append
    )
    assert len({message for message in said if "shrinking" in message}) > 1
