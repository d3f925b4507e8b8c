"""Delays have the distribution that a study asks for."""

from itertools import pairwise
from math import exp, inf, nan
from statistics import NormalDist, fmean, quantiles, stdev

import numpy as np
import pytest
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster, Config, Scenario
from raftcore.errors import ConfigError
from raftcore.study.networks import (
    MIT_NETWORK,
    empirical,
    late_replies,
    lognormal,
    normal,
    replies,
)
from raftcore.vocabulary.events import MessageSent
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply


def delays(config: Config) -> list[float]:
    cluster = Cluster(size=5, seed=1, config=config, checks=False)
    cluster.run_for(10_000)
    sent = [event for event in cluster.trace if isinstance(event, MessageSent)]
    return [event.deliver_at_ms - event.at_ms for event in sent]


def test_delays_follow_the_distribution():
    gaussian = delays(Config(**normal(20, 3)))
    assert (fmean(gaussian), stdev(gaussian)) == pytest.approx((20, 3), rel=0.05)
    assert quantiles(delays(Config(**lognormal(10, 0.5))), n=20)[::9] == pytest.approx(
        [4.4, 10, 22.8], rel=0.1
    )
    assert set(map(round, delays(replace(PRODUCTION, **empirical([2, 2, 2, 9]))))) >= {2, 9}
    assert fmean(delays(replace(PRODUCTION, **normal(0.05, 0.01)))) == pytest.approx(
        0.05, rel=0.05
    ), "as in a data centre"


def test_quantiles_rise_from_0_to_1_and_survive_a_file():
    config = Config(**normal(5, 3))
    assert config.delay_quantiles[0] == 0
    assert config.delay_quantiles[-1] == 1
    assert all(one <= other for one, other in pairwise(config.delay_quantiles))
    assert Scenario.from_json(Scenario(size=3, seed=1, config=config).to_json()).config == config


def test_short_delays_of_a_heavy_tail_are_exact():
    heavy = lognormal(5, 4)
    shortest, longest = heavy["delay_ms"]
    assert shortest + heavy["delay_quantiles"][50] * (longest - shortest) == pytest.approx(
        5 * exp(4 * NormalDist().inv_cdf(50.5 / 200)), rel=0.01
    )


@pytest.mark.parametrize("usual_ms", [0.0, 0.04, 0.14, 1.04])
def test_an_outlier_does_not_change_the_usual_delay(usual_ms):
    assert empirical([usual_ms] * 99 + [150])["delay_ms"] == (usual_ms, 150)


def test_two_thirds_of_the_replies_are_late_in_mits_network():
    scenario = Scenario(size=5, seed=1, config=Config(**MIT_NETWORK))
    cluster = Cluster.from_scenario(Scenario.from_json(scenario.to_json()))
    cluster.run_for(10_000)
    sent = [event for event in cluster.trace if isinstance(event, MessageSent)]
    requests, answers = (
        [event.deliver_at_ms - event.at_ms for event in sent if isinstance(event.message, kind)]
        for kind in (AppendEntries, AppendEntriesReply)
    )
    assert max(requests) <= 26
    assert sum(delay > 199 for delay in answers) / len(answers) == pytest.approx(2 / 3, abs=0.05)
    assert 1_000 < max(answers) < 2_226


def test_replies_have_a_distribution_of_their_own():
    config = Config(**normal(20, 3), **replies(normal(4, 1)))
    cluster, untraced = (
        Cluster(size=5, seed=1, config=config, trace=trace) for trace in (True, False)
    )
    for run in (cluster, untraced):
        run.run_for(10_000)
    assert cluster.totals == untraced.totals
    flights = cluster.recording.messages.groupby("kind")["flight_ms"].agg(["mean", "std"])
    assert [*flights.loc["AppendEntries"], *flights.loc["AppendEntriesReply"]] == pytest.approx(
        [20, 3, 4, 1], rel=0.1
    )
    assert cluster.recording.parameters["reply_delays_ms"].count(" ") == 199
    follower = min(set(cluster.server_ids) - {cluster.leader})
    cluster.set_link(follower, cluster.leader, delay_ms=(30, 30))
    cluster.run_for(500)
    assert cluster.recording.messages.query(f"source == '{follower}'")[
        "flight_ms"
    ].max() == pytest.approx(30)


@pytest.mark.parametrize("wrong", [(0, 2), (0,), (0.1, 1), (0, 0.5), (0, 0.6, 0.5, 1), ("a", 1), 3])
def test_wrong_quantiles_are_refused(wrong):
    with pytest.raises(ConfigError, match=r"delay_quantiles=.*from 0 to 1"):
        Config(delay_quantiles=wrong)


@pytest.mark.parametrize("wrong", [(5,), (5, 4), (-1, 5), (0, inf), (nan, nan), ("a", 1), 3])
def test_wrong_delays_of_replies_are_refused(wrong):
    with pytest.raises(ConfigError, match=r"late_replies_ms=.*two or more"):
        Config(late_replies_ms=wrong)


@pytest.mark.parametrize(
    "distribution, values",
    [
        (normal, (0, 1)),
        (normal, (inf, 1)),
        (lognormal, (1, -1)),
        (lognormal, (1, 500)),
        (lognormal, (1, "a")),
        (lognormal, (1, 20)),
        (empirical, ([1],)),
        (empirical, ([5, None],)),
        (empirical, ([1, inf],)),
        (late_replies, (5,)),
        (late_replies, ({"delay_ms": -5, "delay_quantiles": ()},)),
    ],
)
def test_wrong_distributions_are_refused(distribution, values):
    with pytest.raises(ConfigError, match=r"must be|lighter tail"):
        distribution(*values)


@pytest.mark.parametrize("distribution", [normal, lognormal])
def test_small_numbers_of_numpy_give_the_same_delays(distribution):
    assert distribution(np.float16(2_000), np.float16(1.5)) == distribution(2_000, 1.5)
