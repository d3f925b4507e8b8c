"""Shared by the tests of `can_arise`: they name a problem's logs, and check the run of a yes."""

from collections.abc import Iterable

from raftcore import Cluster
from raftcore.course import Possibility


def named(logs: Iterable) -> dict:
    return {f"S{number}": log for number, log in enumerate(logs, 1)}


def logs_of(cluster: Cluster) -> dict[str, list[int]]:
    return {name: [entry.term for entry in server.log] for name, server in cluster.servers.items()}


def check_run(answer: Possibility, logs: dict, term: int | None = None, leader: str | None = None):
    """The run starts from nothing, ends as the problem says, and then stays so."""
    cluster = answer.cluster
    assert (dict(cluster.scenario.logs), cluster.scenario.term) == ({}, 0)
    replay = Cluster.from_scenario(cluster.scenario)
    replay.run_to(cluster.now_ms + 1_000)
    for name, log in logs.items():
        terms = list(map(int, log.split())) if isinstance(log, str) else log
        assert terms is None or list(terms) == logs_of(replay)[name]
    assert term in (None, max(server.current_term for server in replay.servers.values()))
    assert leader is None or replay.leader == leader
    assert not replay.violations
    assert not cluster.view.cut_ms
    assert not cluster.view.pending
