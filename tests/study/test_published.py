"""The experiments give the published results, and agree with the thesis's formulas."""

from functools import partial
from math import inf

import pandas as pd
import pytest
from msgspec.structs import replace

from raftcore import FIGURE_2, Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import ConditionNotReached, ConfigError, ControlError
from raftcore.study.measures import availability
from raftcore.study.partial_connectivity import NO_MAJORITY, lose_links
from raftcore.study.published import Line, compare
from raftcore.study.raft_paper import (
    ALL_CAN_WIN,
    BACKTRACKING,
    FIGURE_16,
    PAPER_NETWORK,
    crash_leader,
    downtime,
    messages_to_repair,
    repair_logs,
)
from raftcore.study.refloated import AUTHORS_TIMERS, REFLOATED, TIMERS, elect_leader, election_time
from raftcore.study.thesis import earliest_timeout, expected_downtime, split_vote_rate
from raftcore.vocabulary.actions import Crash


def downtimes(timeout_ms: tuple[float, float], runs: int) -> pd.Series:
    return pd.Series(
        downtime(crash_leader(seed, timeout_ms))["downtime_ms"] for seed in range(runs)
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    "line, most",
    [("150–155", 0.15), ("150–200", 0.1), ("150–300", 0.1), ("50–100", 0.12), ("12–24", 0.15)],
)
def test_elections_take_as_long_as_in_figure_16(line, most):
    shortest, longest = map(float, line.split("–"))
    assert FIGURE_16[line].distance(downtimes((shortest, longest), runs=100)) < most


@pytest.mark.slow
@pytest.mark.parametrize(
    "timer, line, most",
    [
        ("original", "150–175", 0.1),
        ("original", "150–300", 0.15),
        ("fixed", "150–155", 0.25),
        ("backoff", "150–155", 0.2),
    ],
)
def test_elections_take_as_long_as_in_raft_refloated(timer, line, most):
    shortest, longest = map(float, line.split("–"))
    times = [
        election_time(elect_leader(seed, (shortest, longest), rules=TIMERS[timer]))["downtime_ms"]
        for seed in range(60)
    ]
    assert REFLOATED[timer, line].distance(pd.Series(times)) < most


def test_equal_timeouts_may_split_every_vote():
    with pytest.raises(ConditionNotReached, match="within 2,000 ms"):
        crash_leader(0, (150, 150), limit_ms=2_000)


@pytest.mark.slow
def test_the_authors_candidates_come_closer_to_raft_refloated():
    def distance(rules) -> float:
        times = [
            election_time(elect_leader(seed, (150, 155), rules=rules))["downtime_ms"]
            for seed in range(100)
        ]
        return REFLOATED["fixed", "150–155"].distance(pd.Series(times))

    assert distance(AUTHORS_TIMERS["fixed"]) < 0.1 < distance(TIMERS["fixed"])


def test_the_earliest_timeout_is_as_in_the_thesis():
    clusters = [
        Cluster(4, seed, replace(FIGURE_2, election_timeout_ms=(100, 200)), checks=False)
        for seed in range(100)
    ]
    for cluster in clusters:
        run_until_view(cluster, lambda view: view.messages)
    mean_ms = sum(cluster.now_ms for cluster in clusters) / len(clusters)
    assert mean_ms == pytest.approx(100 + 100 * earliest_timeout(4), abs=4)


def test_formulas_of_the_thesis_agree_with_the_simulation(subtests: pytest.Subtests):
    """One-way latency 0.2 of the range, so 18 % of the votes are split."""
    runs, low, latency = 300, 200.0, 20.0
    config = replace(PAPER_NETWORK, delay_ms=(latency, latency))
    elect = partial(crash_leader, timeout_ms=(low, low + 100), config=config, logs=ALL_CAN_WIN)
    clusters = [elect(seed) for seed in range(runs)]
    split = sum(cluster.now_ms > latency + low + 100 + 3 * latency for cluster in clusters) / runs
    assert split == pytest.approx(split_vote_rate(5, 4, latency / 100), abs=0.05)
    assert expected_downtime(5, 4, 1) == inf
    assert expected_downtime(5, 4, 0.1) > expected_downtime(5, 4, 0.0) == pytest.approx(0.95)
    for wrong, name in (
        ((5, 4, 20), "latency=20 must be a fraction"),
        ((5, 2, 0.2), "alive=2 must be a majority"),
    ):
        with subtests.test(arguments=wrong), pytest.raises(ConfigError, match=name):
            expected_downtime(*wrong)


def test_logs_of_figure_7_are_repaired_by_as_many_messages_as_the_figure_shows():
    sent = {
        step: [*messages_to_repair(repair_logs(rules=rules)).values()]
        for step, rules in BACKTRACKING.items()
    }
    assert sent == {"one entry": [2, 7, 1, 1, 6, 8], "one term": [2, 2, 1, 1, 3, 3]}


def test_pre_vote_and_check_quorum_keep_a_leader_where_links_fail():
    """As Howard and Abraham say.

    In ten seconds, timeouts of 150 to 300 ms allow for about 50 terms.
    """
    interrupted, stable = lose_links(1), lose_links(1, pre_vote=True)
    assert max(server.current_term for server in interrupted.view.servers.values()) > 30
    assert (stable.leader, stable.view.servers["S3"].current_term) == ("S3", 1)
    assert availability(lose_links(1, NO_MAJORITY, pre_vote=True))["availability"] < 0.01
    assert (
        availability(lose_links(1, NO_MAJORITY, pre_vote=True, check_quorum=True))["availability"]
        > 0.9
    )


def test_comparison_names_medians_and_distance():
    table = pd.DataFrame({"timeout_ms": "12–24", "downtime_ms": [10.0, 60.0, 60.0]})
    row = compare(table, FIGURE_16).loc["12–24"]
    assert (row["runs"], row["median_ms"], row["published_ms"], row["ratio"]) == (3, 60, 30, 2)
    assert row["distance"] == pytest.approx(0.9 - 1 / 3)
    assert Line({50: 30, 90: 52}).distance(pd.Series([30, 31])) == pytest.approx(0.1)
    with pytest.raises(ConfigError, match=r"'1–2'.*150–150"):
        compare(table.assign(timeout_ms="1–2"), FIGURE_16)
    with pytest.raises(ConfigError, match="no column 'size'"):
        compare(table, FIGURE_16, by="size")
    assert compare(table.assign(downtime_ms=None), FIGURE_16).empty


@pytest.mark.parametrize(
    "run, wrong",
    [
        (crash_leader, {"timeout_ms": 150}),
        (elect_leader, {"timeout_ms": (1, 2)}),
        (crash_leader, {"logs": {"S1": "1", "S2": "1"}}),
        (lose_links, {"what": 3}),
    ],
)
def test_experiments_name_wrong_arguments(run, wrong):
    with pytest.raises(ConfigError, match=f"^{next(iter(wrong))}="):
        run(1, **wrong)


def test_run_without_a_crash_has_no_downtime():
    run = Cluster(3, trace=False)
    run.act(Crash(5_000, "S1"))  # it is still to come
    with pytest.raises(ControlError, match=r"no server.*crashed"):
        downtime(run)
