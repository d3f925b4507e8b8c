"""Queries across runs: the order of situations, and failures with the same shortest form."""

from io import StringIO

import pandas as pd
import pytest
from msgspec.structs import replace

from raftcore import FIGURE_2, Cluster, Rules
from raftcore.bugs import PLANTED_BUGS
from raftcore.consensus import election
from raftcore.study.queries import group_failures, precedence, situation_order
from raftcore.vocabulary.errors import ConfigError


def vote_for_anybody(server, request):
    server.voted_for = None
    return election.answer_request_vote(server, request)


def test_precedence_shows_what_always_comes_first():
    rows = []
    for seed in range(6):
        run = Cluster(3, seed)
        leader = run.run_until_elected()
        if seed % 2:
            run.crash(leader)
        run.run_for(600)
        rows.append(situation_order(run))
    table = precedence(pd.DataFrame(rows))
    assert table.loc["entry committed", "leader elected"] == 1
    assert table.loc["leader elected", "entry committed"] == 0
    assert table.loc["entry committed", "leader crashed"] == 0.5
    with pytest.raises(ConfigError, match="measure=situation_order"):
        precedence(pd.DataFrame({"seed": [1]}))


def test_failures_with_the_same_shortest_form_are_one_group():
    rules = Rules(answer_request_vote=vote_for_anybody)
    rows = []
    for seed in range(3):
        run = Cluster(3, seed, FIGURE_2, rules)
        run.submit("C1", "SET x 1")
        run.time_out("S1")
        run.time_out("S2")
        run.run_for(100)
        rows.append(
            {"seed": seed, "failure": str(run.violations[0]), "scenario": run.scenario.to_json()}
        )
    unfinished = {
        "failure": "ControlError: S1 is down (line 3)",
        "scenario": Cluster(3, 1, FIGURE_2, rules).scenario.to_json(),
    }
    groups = group_failures(pd.DataFrame([unfinished, *rows]), rules, most=3)
    assert groups["property"].tolist() == ["Vote Once"] * 2
    assert dict(zip(groups["actions"], groups["runs"], strict=True)) == {
        "TimeOut, TimeOut": 2,
        "TimeOut": 1,
    }
    assert "time_out" in groups["code"][0]


@pytest.mark.slow
def test_failure_long_after_the_last_action_is_in_a_group():
    rules = Rules(answer_request_vote=vote_for_anybody)
    run = Cluster(3, 0, replace(FIGURE_2, election_timeout_ms=(15_000, 15_001)), rules)
    run.run_for(15_100)
    table = pd.DataFrame([{"failure": str(run.violations[0]), "scenario": run.scenario.to_json()}])
    assert group_failures(table, rules)["seeds"].tolist() == [[0]]


def test_table_without_failures_has_no_groups_after_it_was_a_csv_file():
    assert group_failures(pd.read_csv(StringIO("seed,failure,scenario\n0,,\n"))).empty


def test_violation_of_a_state_invariant_is_in_a_group_of_that_name():
    bug = PLANTED_BUGS["4"]
    run = Cluster(bug.size, bug.seed, bug.config, bug.rules, checks="full")
    bug.trigger(run)
    table = pd.DataFrame([{"failure": str(run.violations[0]), "scenario": run.scenario.to_json()}])
    assert group_failures(table, bug.rules)["property"].tolist() == ["Term And Vote Are Durable"]
