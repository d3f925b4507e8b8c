"""Histories with custom commands are linearizable in the log's order, or undecided."""

from itertools import count
from typing import Any

import pytest
from helpers.mentions import Mentions
from msgspec.structs import replace
from solutions.plain_raft import PlainRaft

from raftcore import Cluster, Config, ReadMode
from raftcore.checks import Verdict, check, history
from raftcore.staging import lose_answer
from tests.helpers.opaque_raft import OpaqueRaft
from tests.helpers.transfers import REQUESTS, open_bank


@pytest.mark.parametrize(
    "settings",
    [
        {"config": Config(snapshot_every=10, loss=0.1)},
        {"config": Config(reads=ReadMode.LOG, loss=0.1)},
        {"logs": {"S1": "1 1", "S2": "1 1"}},
        {"node": PlainRaft},
        {"node": OpaqueRaft},
    ],
)
def test_a_bank_under_faults_is_linearizable(settings: dict[str, Any]) -> None:
    cluster = open_bank(**settings)
    cluster.start_workload(requests=REQUESTS)
    cluster.start_nemesis()
    cluster.run_for(6_000)
    result = check(history(cluster))
    assert result.verdict is Verdict.LINEARIZABLE
    assert len(result.longest_prefix) > 30


@pytest.mark.parametrize(
    "place, changed",
    [
        (2, {"value": "71"}),
        (2, {"ok": False}),
        (3, {"value": "100"}),
        (3, {"began": 0, "ended": 1}),
    ],
)
def test_a_wrong_answer_or_time_is_undecided(place: int, changed: dict[str, Any]) -> None:
    cluster = open_bank()
    cluster.client().run("TRANSFER ada bo 30")
    cluster.client().run("GET ada")
    operations = list(history(cluster))
    assert check(operations)
    assert "undecided" not in check(operations).sentence
    operations[place] = replace(operations[place], **changed)
    result = check(operations)
    assert result.verdict is Verdict.UNKNOWN
    assert result.sentence == Mentions("undecided … custom commands")


@pytest.mark.parametrize(
    "sessions, verdict", [(True, Verdict.LINEARIZABLE), (False, Verdict.UNKNOWN)]
)
def test_an_unanswered_command_may_take_effect_only_once(sessions: bool, verdict: Verdict) -> None:
    cluster = open_bank(config=Config(client_sessions=sessions))
    cluster.client("C7").run("TRANSFER ada bo 1")
    cluster.set_link(cluster.view.leader, "C7", up=False)
    cluster.submit("TRANSFER ada bo 1", client="C7")
    cluster.run_for(3_000)
    cluster.client("C8").run("TRANSFER ada bo 1")
    assert check(history(cluster)).verdict is verdict


def test_answers_after_a_divergence_are_undecided() -> None:
    numbers = count()
    cluster = Cluster(size=3, commands={"ticket": lambda store: next(numbers) + len(store)})
    for _ in range(3):
        cluster.client().run("TICKET")
    assert check(history(cluster)).verdict is Verdict.UNKNOWN


def test_a_retried_read_without_a_session_counts_where_it_was_answered() -> None:
    cluster = open_bank(config=Config(client_sessions=False, client_retry_ms=500))
    read = cluster.submit("GET ada LOG", client="C1", through=cluster.leader)
    lose_answer(cluster)
    cluster.client("C2").run("TRANSFER ada bo 30")
    cluster.run_for(2_000)
    assert read.outcome == "ok"
    assert read.result() == 70
    assert check(history(cluster)).verdict is Verdict.LINEARIZABLE
