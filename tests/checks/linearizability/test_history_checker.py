"""A lab searches only the recent operations, and gets the verdict of a full search."""

from random import Random

import pytest
from helpers.playheads import forked
from helpers.seeds import seeds
from msgspec.structs import replace

from raftcore import Cluster
from raftcore.checks.linearizability import Verdict, check, history_checker
from raftcore.checks.linearizability.client_history import Operation
from raftcore.checks.linearizability.history_checker import HistoryChecker
from raftcore.vocabulary.commands import Get, Set
from widgets.play.playhead import Playhead


@pytest.mark.parametrize("in_fork", [False, True])
def test_a_write_does_not_search_the_whole_history_again(in_fork: bool):
    cluster = Cluster(size=3, seed=2)
    cluster.start_workload(rate=100)
    cluster.run_for(20_000)
    head = Playhead(cluster)
    before = head.main.branch.checker.report_at(len(cluster.trace), paused=True)
    if in_fork:
        cluster = forked(head)
    cluster.submit("SET x 1")
    cluster.run_for(200)
    after = head.main.branch.checker.report_at(len(cluster.trace), paused=True)
    assert after.result.verdict is Verdict.LINEARIZABLE
    assert len(after.result.longest_prefix) > len(before.result.longest_prefix)
    assert after.result.steps < before.result.steps / 4


def test_random_growing_histories_get_the_verdict_of_a_full_search(monkeypatch):
    monkeypatch.setattr(history_checker, "RECENT_OPERATIONS", 1)
    verdicts = set()
    for seed in seeds(100, weekly=300):
        chance = Random(seed)
        checker = HistoryChecker()
        history = [Operation("C1", Set(key, "1"), -2, -1, ok=True) for key in "xy"]
        for position in range(30):
            waiting = [number for number, one in enumerate(history) if one.ok is None]
            value = chance.choice("1112")
            if waiting and chance.random() < 0.5:
                number = chance.choice(waiting)
                call = history[number]
                answer = value if isinstance(call.command, Get) else call.command.value
                history[number] = replace(call, ended=position, ok=True, value=answer)
            else:
                key = chance.choice("xy")
                command = chance.choice([Get(key), Set(key, value)])
                history.append(Operation("C1", command, position))
            result = checker.check(tuple(history))
            assert result.verdict is check(history).verdict
            assert set(result.longest_prefix) <= set(history)
            verdicts.add(result.verdict)
    assert verdicts == {Verdict.LINEARIZABLE, Verdict.NOT_LINEARIZABLE}
