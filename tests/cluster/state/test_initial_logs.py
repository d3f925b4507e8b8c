"""A run can start with the logs that the paper's figures draw."""

from collections.abc import Callable
from pathlib import Path
from random import Random
from typing import Any

import pytest
from helpers.broken_rules import deny_every_vote
from helpers.histories import read_edn
from helpers.raft_network import terms_of
from helpers.samples import sample

from raftcore import Cluster, Config, Role, Rules, Scenario
from raftcore.checks import can_win
from raftcore.checks.linearizability import Verdict, check
from raftcore.checks.linearizability.client_history import history
from raftcore.errors import ConfigError, CorruptLogError, FileError
from raftcore.fuzz import FaultMix
from raftcore.fuzz.runner import replay, run_seed
from raftcore.fuzz.runs.initial_logs import random_logs
from raftcore.fuzz.shrinking.shrink import shrink
from raftcore.recording import Recording
from raftcore.server import Server
from raftcore.staging import by_hand, with_logs
from raftcore.storage.wal import WriteAheadLog
from raftcore.storage.wal_format import Recovered
from raftcore.study.raft_paper import crash_leader
from raftcore.trace.diff import diff
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.events import VoteDenied

FIGURES = {
    "6": ["1 1 1 2 3 3 3 3", "1 1 1 2 3", "1 1 1 2 3 3 3 3", "1 1", "1 1 1 2 3 3 3"],
    "7": [
        "1 1 1 4 4 5 5 6 6 6",
        "1 1 1 4 4 5 5 6 6",
        "1 1 1 4",
        "1 1 1 4 4 5 5 6 6 6 6",
        "1 1 1 4 4 5 5 6 6 6 7 7",
        "1 1 1 4 4 4 4",
        "1 1 1 2 2 2 3 3 3 3 3",
    ],
    "8a": ["1 2", "1 2", "1", "1", "1"],
    "8b": ["1 2", "1 2", "1", "1", "1 3"],
    "8c": ["1 2 4", "1 2", "1 2", "1", "1 3"],
    "8d": ["1 3", "1 3", "1 3", "1 3", "1 3"],
    "8e": ["1 2 4", "1 2 4", "1 2 4", "1", "1 3"],
}


def drawn(figure: str, **more: object) -> Cluster:
    logs = {f"S{number}": log for number, log in enumerate(FIGURES[figure], 1)}
    return Cluster(size=len(logs), logs=logs, **{"checks": "full", **more})


def logs_of(cluster: Cluster) -> list[str]:
    return [
        terms_of(server.log[index] for index in range(1, server.log.last_index + 1))
        for server in cluster.view.servers.values()
    ]


@pytest.mark.parametrize("figure", FIGURES)
def test_every_figure_is_the_state_at_0_ms_and_leads_to_equal_logs(figure: str) -> None:
    cluster = drawn(figure)
    assert cluster.now_ms == 0
    assert logs_of(cluster) == FIGURES[figure]
    latest = max(int(log[-1]) for log in FIGURES[figure])
    for server in cluster.view.servers.values():
        assert (server.role, server.current_term, server.voted_for, server.leader) == (
            Role.FOLLOWER,
            latest,
            None,
            None,
        )
        assert (server.synced_index, server.commit_index, server.last_applied) == (
            server.log.last_index,
            0,
            0,
        )
    cluster.run_for(3_000)
    assert len(set(logs_of(cluster))) == 1
    assert cluster.violations == ()


def elect(cluster: Cluster, name: str) -> None:
    """Let this server's election timer run out first, after all have forgotten the last leader."""
    cluster.set_timers(
        {
            other: 155 if other == name else 290
            for other in cluster.server_ids
            if cluster.view.servers[other].alive
        }
    )
    cluster.run_for(250)


def test_figure_7_followers_get_the_log_of_the_leader_at_the_top() -> None:
    cluster = drawn("7")
    elect(cluster, "S1")
    assert cluster.leader == "S1"
    assert {event.server for event in cluster.trace if isinstance(event, VoteDenied)} == {
        "S4",
        "S5",
    }
    cluster.run_for(500)
    assert set(logs_of(cluster)) == {"1 1 1 4 4 5 5 6 6 6 8"}


@pytest.mark.parametrize("figure, leader, log", [("8c", "S5", "1 3 5"), ("8e", None, "1 2 4")])
def test_figure_8_only_an_entry_of_the_leaders_own_term_keeps_the_one_of_term_2(
    figure: str, leader: str | None, log: str
) -> None:
    cluster = drawn(figure)
    cluster.crash("S1")
    elect(cluster, "S5")
    assert cluster.leader == leader
    cluster.restart("S1")
    cluster.run_for(2_000)
    assert all(terms.startswith(log) for terms in logs_of(cluster))


def test_the_logs_are_on_disk_from_the_beginning() -> None:
    cluster = drawn("7")
    for name in cluster.server_ids:
        cluster.crash(name)
        cluster.restart(name)
    assert logs_of(cluster) == FIGURES["7"]


def test_servers_without_a_log_and_new_ones_start_empty() -> None:
    cluster = Cluster(3, logs={"S2": " 1  2 "}, term=9)
    cluster.create_server("S4")
    assert logs_of(cluster) == ["", "1 2", "", ""]
    assert [server.current_term for server in cluster.view.servers.values()] == [9, 9, 9, 0]
    assert (cluster.scenario.logs, cluster.scenario.term) == ({"S2": "1 2"}, 9)


@pytest.mark.parametrize(
    "given, sentence",
    [
        (
            {"logs": {"S1": "1 4 1"}},
            "S1 .*term 4 .*term 1 at index 3",
        ),
        ({"logs": {"S2": "1 4"}, "term": 3}, "term=3 .*term 4 .*S2"),
        (
            {"logs": {"S1": "1 1 4", "S2": "1 4"}},
            "S1 and S2 .*term 4: '1 1' and '1'",
        ),
        (
            {"logs": {"S1": "1 2 3", "S3": "1 1 3"}},
            "S1 and S3 .*term 3: '1 2' and '1 1'",
        ),
        (
            {"logs": {"S1": "2", "S2": "1 2"}},
            ("term 2: .*empty.* '1'"),
        ),
        ({"logs": {"S6": "1"}}, "'S6'.*S1 to S5.*size"),
        ({"logs": {"C1": "1"}}, "'C1'.*S1, S2"),
        ({"logs": {5: "1"}}, "log for 5,"),
        ({"logs": "1 1 4"}, "logs=.*for example"),
        ({"logs": {"S1": "1 x"}}, "S1, '1 x', .*terms"),
        ({"logs": {"S1": "0 1"}}, "the log of S1, '0 1', must be"),
        ({"logs": {"S1": [1, 1.5]}}, "the log of S1, .*, must be"),
        ({"term": -1}, "term=-1 must be the latest term"),
        ({"term": "7"}, "term='7' must be the latest term"),
    ],
)
def test_a_state_that_raft_cannot_reach_is_refused(given: dict[str, object], sentence: str) -> None:
    with pytest.raises(ConfigError, match=sentence):
        Cluster(size=5, **given)


TAKE_LOGS: dict[str, Callable[[Any], Cluster]] = {
    "Cluster": lambda logs: Cluster(logs=logs),
    "with_logs": lambda logs: with_logs(1, logs, Config()),
    "by_hand": by_hand,
    "crash_leader": lambda logs: crash_leader(1, logs=logs),
}
entry_points = pytest.mark.parametrize("start", TAKE_LOGS.values(), ids=list(TAKE_LOGS))


@entry_points
@pytest.mark.parametrize("size", [3, 4, 5, 9])
def test_the_servers_are_those_that_the_logs_name(
    start: Callable[[Any], Cluster], size: int
) -> None:
    names = [f"S{number}" for number in range(1, size + 1)]
    logs = dict.fromkeys(reversed(names), "1") | {names[-1]: ""}
    assert list(start(logs).server_ids) == names


@entry_points
@pytest.mark.parametrize(
    "names, sentence",
    [
        (["S1", "S3", "S4"], "none for S2;"),
        (["S2", "S3", "S4"], "none for S1;"),
        (["S1", "S2", "S9999"], "none for S3;"),
        (["S1", "S2", "C1"], "'C1'.*S1, S2"),
        ([0, 1, 2], "for 0,.*S1, S2"),
        ([f"S{number}" for number in range(1, 101)], "100 servers"),
    ],
)
def test_no_server_is_added_to_those_that_the_logs_name(
    start: Callable[[Any], Cluster], names: list[object], sentence: str
) -> None:
    with pytest.raises(ConfigError, match=sentence):
        start(dict.fromkeys(names, "1"))


def test_the_size_decides_who_can_win_with_three_logs() -> None:
    logs = {"S1": "1 2 3", "S2": "1 4", "S3": "1 4"}
    assert can_win(Cluster(logs=logs).view) == ("S2", "S3")
    assert can_win(Cluster(size=5, logs=logs).view) == ("S1", "S2", "S3")
    assert len(Cluster(logs={}).servers) == 5


@pytest.mark.parametrize(
    "size, names", [(None, ["S1"]), (None, ["S1", "S2"]), (5, ["S1", "S2"]), (3, ["S1", "S3"])]
)
def test_every_copy_of_a_run_has_its_servers(size: int | None, names: list[str]) -> None:
    cluster = Cluster(size, logs=dict.fromkeys(names, "1 2"))
    cluster.run_for(500)
    replayed = Cluster.from_scenario(Scenario.from_json(cluster.scenario.to_json()))
    replayed.run_to(cluster.now_ms)
    variables: dict[str, Any] = {}
    exec(cluster.as_code(), variables)
    linked = Cluster.from_url(cluster.to_url("https://example.org/"))

    for copy in (replayed, variables["cluster"], linked, cluster.fork()):
        assert len(copy.servers) == (size or len(names))
        assert diff(copy, cluster) is None


def test_a_run_is_repeated_with_its_logs(tmp_path: Path) -> None:
    cluster = drawn("7")
    cluster.run_for(1_000)
    assert diff(cluster.fork(), cluster) is None
    cell: dict[str, Any] = {}
    exec(cluster.as_code(), cell)
    assert diff(cell["cluster"], cluster) is None
    exec(cluster.as_test(), cell)
    next(value for name, value in cell.items() if name.startswith("test_"))()
    text = cluster.scenario.to_json()
    assert Scenario.from_json(text) == cluster.scenario
    with pytest.raises(FileError, match=r"S3 .*term 4 back"):
        Scenario.from_json(text.replace('"1 1 1 4"', '"1 4 1 1"'))
    cluster.recording.save(tmp_path / "run.parquet")
    loaded = Recording.load(tmp_path / "run.parquet")
    assert loaded.view == cluster.view
    assert not len(loaded.violations)
    before = loaded.log[loaded.log.appended_at_ms == 0]
    assert [
        " ".join(map(str, of_one.term)) for _, of_one in before.groupby("server", observed=True)
    ] == FIGURES["7"]


def test_clients_may_read_what_the_logs_contain(tmp_path: Path) -> None:
    cluster = drawn("8e")
    assert cluster.client("C1").get("x2") == 2
    assert check(history(cluster)).verdict is Verdict.LINEARIZABLE
    cluster.recording.to_edn(tmp_path / "run.edn")
    assert check(read_edn(tmp_path / "run.edn")).verdict is Verdict.LINEARIZABLE


class ForgetsItsLog(WriteAheadLog):
    def recover(self) -> Recovered:
        if super().recover().entries:
            raise CorruptLogError("this server reads no log")
        return super().recover()


class Forgetful(Server):
    wal_type = ForgetsItsLog


def test_a_server_that_refuses_its_disk_stays_down() -> None:
    cluster = Cluster(3, logs={"S1": "1"}, rules=Rulebook(server=Forgetful))
    assert [server.halted for server in cluster.view.servers.values()] == [
        "this server reads no log",
        "",
        "",
    ]
    cluster.run_for(1_000)
    assert cluster.leader in ("S2", "S3")


# ---- random runs


def test_random_logs_can_be_reached() -> None:
    found = [random_logs(Random(seed), 5) for seed in range(300)]
    for logs, term in found:
        Scenario(size=5, seed=1, logs=logs, term=term)
    assert len({str(logs) for logs, _ in found}) > 200


def test_shrinking_leaves_out_logs_that_do_not_matter() -> None:
    rules = Rules(answer_request_vote=deny_every_vote)
    logs = {"S1": "1 1 2", "S3": "1"}
    failure = replay(Scenario(size=3, seed=1, logs=logs), rules, "Convergence", 2_000)
    assert failure is not None
    assert failure.scenario.logs == logs
    assert shrink(failure, rules, print).scenario.logs == {}


@pytest.mark.slow
@pytest.mark.parametrize("seed", sample(range(6), every=3))
def test_random_runs_from_random_logs_are_correct(seed: int) -> None:
    assert (
        run_seed(
            seed, faults=FaultMix.only(["initial_logs", "crashes", "partitions", "timeouts"])
        ).failure
        is None
    )
