"""What lab 12 says about its elections."""

import statistics
from typing import Any

import pytest
from helpers.instructions import Reader
from helpers.mentions import Mentions
from helpers.notebooks import experiment, names_after, names_after_analysis
from helpers.student import Student

LAB = "12_election_timing.ipynb"


@pytest.fixture(scope="module")
def names() -> dict[str, Any]:
    return names_after_analysis(LAB)


def test_equal_timeouts_elect_nobody():
    student = Student(experiment(LAB, 1), slice_ms=5)
    for _ in range(10):
        student.play_for(1_000)
    assert student.leaders == {}
    assert min(server.current_term for server in student.view.servers.values()) > 60


@pytest.mark.parametrize("server", ["S1", "S2", "S3", "S4", "S5"])
def test_whoever_is_timed_out_before_play_wins(server: str):
    reader = Reader(LAB, "elect a leader yourself", slice_ms=20, choice=server)
    reader.follow("the terms")
    assert reader.leaders == {}
    assert reader.follow() == [Mentions(f"{server} leads term 1")]


def test_a_little_randomness_is_enough_and_more_helps_the_worst_case(names):
    times = names["upper"]
    median = times.median()
    assert median["150 to 155"] > 2 * median["150 to 300"] > 2 * median["150 to 200"]
    assert times["150 to 155"].max() > 2 * times["150 to 200"].max() > 2 * times["150 to 300"].max()
    assert median["150 to 300"] < 1.3 * median["150 to 200"]


def test_pre_vote_costs_little_and_helps_the_narrowest_range(names):
    code = experiment(LAB, 2).replace("FIGURE_2, rules", "FIGURE_2.replace(pre_vote=True), rules")
    downtime_ms = names_after(code)["downtime_ms"]
    times = [downtime_ms(seed, 150, 300) for seed in range(names["TRIALS"])]
    without = names["upper"]["150 to 300"]
    assert statistics.median(times) == pytest.approx(without.median(), abs=5)
    assert max(times) < without.max()

    medians = [
        statistics.median(downtime_ms(seed, 150, high) for seed in range(names["TRIALS"]))
        for high in (155, 175, 200, 300)
    ]
    assert medians[0] == min(medians)


def test_with_timeouts_of_seconds_a_crash_costs_about_two():
    code = experiment(LAB, 2).replace("(1, 4)", "(100, 150)")
    downtime_ms = names_after(code)["downtime_ms"]
    times = [downtime_ms(seed, 1_500, 3_000) for seed in range(15)]
    assert statistics.median(times) == pytest.approx(2_000, abs=500)


def test_downtime_follows_the_timeout(names):
    mean = names["lower"].mean()
    assert mean["12 to 24"] == pytest.approx(30, abs=5)
    assert names["lower"]["12 to 24"].median() == pytest.approx(20, abs=3)
    assert mean["150 to 300"] == pytest.approx(175, abs=10)
    assert mean.is_monotonic_increasing


def test_short_timeouts_replace_healthy_leaders(names):
    assert [elections for _, elections, _ in names["rows"]] == [319, 21, 1, 1, 1]
    assert names["rows"][0][2] == "100%"


def test_a_timer_that_refusals_reset_makes_the_worst_case_worse(names):
    raft, mine = sorted(names["raft"]), sorted(names["mine"])
    assert mine[25] < 1.2 * raft[25]
    assert mine[-5] > 1.5 * raft[-5]
    worst = names["table"].describe([0.95]).loc[["95%", "max"]]
    assert (worst["mine"] > worst["Raft"]).all()
