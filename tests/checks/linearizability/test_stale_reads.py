"""A history is linearizable only if no read returned an overwritten value, in any read mode."""

from random import Random

import pytest

from raftcore import PRODUCTION, Cluster
from raftcore.checks import Verdict, check, history
from widgets.figures import history_figure
from widgets.play.run_checker import RunChecker


def increment(store) -> None:
    store["count"] = store.get("count", 0) + 1


def read_after_overwrite(mode: str, seed: int, commands=()) -> tuple[Cluster, bool]:
    """Read from a leader that was replaced. Also returns whether the answer was the old value."""
    random = Random(seed)
    cluster = Cluster(size=3, seed=seed, config=PRODUCTION, reads=mode, commands=commands)
    for command in commands:
        cluster.client().call(command.__name__)
    cluster.client().set("a", 1)
    old = cluster.leader
    cluster.set_clock_rate(old, random.choice([0.02, 0.1, 0.5, 1]))
    cluster.run_for(200)
    cluster.isolate(old)
    cluster.submit("SET a 2", through=cluster.run_until_elected()).result()
    server = random.choice([old, old, cluster.leader])
    read = cluster.submit("GET a", client="C2", through=server)
    cluster.run_for(100)
    return cluster, read.done() and read.result() == 1


@pytest.mark.parametrize("mode", ["log", "read index", "lease", "stale"])
def test_every_verdict_follows_from_what_the_read_returned(mode: str, subtests) -> None:
    old_value_count = 0
    for seed in range(10):
        with subtests.test(seed=seed):
            cluster, is_old = read_after_overwrite(mode, seed)
            old_value_count += is_old
            expected = Verdict.NOT_LINEARIZABLE if is_old else Verdict.LINEARIZABLE
            assert check(history(cluster)).verdict is expected
            assert check(history(cluster.recording)).verdict is expected
            report = RunChecker(cluster).report_at(len(cluster.trace), paused=True)
            assert report.result.verdict is expected
            title = history_figure(cluster).layout.title.text
            assert ("✗ Not linearizable" if is_old else "✓ Linearizable") in title
            assert not cluster.violations
    assert bool(old_value_count) == (mode in ("lease", "stale"))


@pytest.mark.parametrize("mode", ["lease", "stale"])
def test_an_old_value_does_not_pass_beside_custom_commands(mode: str) -> None:
    runs = [read_after_overwrite(mode, seed, [increment]) for seed in range(10)]
    verdicts = {(is_old, check(history(cluster)).verdict) for cluster, is_old in runs}
    assert verdicts == {(True, Verdict.UNKNOWN), (False, Verdict.LINEARIZABLE)}
