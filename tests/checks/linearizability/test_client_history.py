"""Client operations read from a run."""

from math import inf
from pathlib import Path

import pytest
from msgspec import UNSET
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster, Config, ReadMode
from raftcore.checks.linearizability import Verdict, check
from raftcore.checks.linearizability.client_history import ClientHistory, Operation, history
from raftcore.errors import CommandError
from raftcore.recording import Recording
from raftcore.vocabulary.commands import MAX_VALUE_BYTES, Append, Cas, Delete, Get, Set
from raftcore.vocabulary.events import Completed, Invoked, MessageSent
from raftcore.vocabulary.reasons import Reason

DEFAULTS = Config()


def led_cluster(config: Config = DEFAULTS, size: int = 3) -> Cluster:
    cluster = Cluster(size=size, seed=4, config=config)
    cluster.run_until(lambda cluster: cluster.leader is not None)
    return cluster


def test_every_command_becomes_an_operation_with_its_answer() -> None:
    cluster = led_cluster()
    client = cluster.client("C1")
    for command in [
        "SET x 1",
        "CAS x 1 2",
        "CAS x 1 3",
        "APPEND x 0",
        "GET x",
        "DELETE x",
        "GET x",
    ]:
        client.run(command)

    operations = history(cluster)
    assert [(other.command, other.ok, other.value) for other in operations] == [
        (Set("x", "1"), True, UNSET),
        (Cas("x", "1", "2"), True, UNSET),
        (Cas("x", "1", "3"), False, "2"),
        (Append("x", "0"), True, '"20"'),
        (Get("x"), True, '"20"'),
        (Delete("x"), True, UNSET),
        (Get("x"), True, None),
    ]
    for operation in operations:
        assert isinstance(cluster.trace[int(operation.began)], Invoked)
        assert isinstance(cluster.trace[int(operation.ended)], Completed)
    assert check(operations).verdict is Verdict.LINEARIZABLE


def test_a_refused_append_says_nothing_about_the_value_of_its_key() -> None:
    cluster = led_cluster(size=1)
    client = cluster.client("C1")
    client.set("x", "a" * MAX_VALUE_BYTES)
    with pytest.raises(CommandError):
        client.append("x", "a")

    _, refused = history(cluster)
    assert refused.ok is False
    assert refused.value is UNSET


def test_an_operation_without_an_answer_never_ends() -> None:
    cluster = led_cluster(Config(client_limit_ms=1_000))
    for server in ("S1", "S2"):
        cluster.crash(server)
    cluster.submit("SET x 1", client="C1")
    cluster.run_for(2_000)
    cluster.submit("SET x 2", client="C2")
    cluster.run_for(10)
    given_up, waiting = history(cluster)
    assert (given_up.ended, given_up.ok) == (waiting.ended, waiting.ok) == (inf, None)
    assert cluster.view.completed[-1].ok is None


def test_stale_reads_are_marked() -> None:
    asked = led_cluster(Config(leader_guard=True))
    configured = led_cluster(Config(reads=ReadMode.STALE))
    asked.client("C1").run("GET x STALE")
    asked.client("C1").run("GET x LEASE")
    configured.client("C1").run("GET x")
    configured.client("C1").run("GET x LOG")
    assert [operation.stale for operation in (*history(asked), *history(configured))] == [
        True,
        False,
        True,
        False,
    ]


def test_entries_of_the_initial_logs_are_operations_without_an_answer() -> None:
    cluster = Cluster(3, logs={"S1": "1 1", "S2": "1 2", "S3": "1"}, term=2)
    operations = history(cluster)
    assert [(operation.command, operation.ok) for operation in operations] == [
        (Set("x1", "1"), None),
        (Set("x2", "1"), None),
        (Set("x2", "2"), None),
    ]


def test_a_history_can_be_collected_in_parts() -> None:
    cluster = led_cluster()
    gathered, events = ClientHistory(cluster.server_ids, cluster.config), cluster.trace.subscribe()
    for number in range(5):
        cluster.submit(f"SET x {number}")
        cluster.run_for(70)
        gathered.absorb(events.take())
        gathered.absorb(())
    assert gathered.first(len(gathered)) == history(cluster)
    assert 1 < len(gathered) <= 5


def test_a_recording_has_the_same_history(tmp_path: Path) -> None:
    cluster = led_cluster()
    for command in ["SET x 1", "CAS x 2 3", "GET x"]:
        cluster.client("C1").run(command)
    cluster.submit("APPEND x 4", client="C2")
    cluster.recording.save(tmp_path / "run.parquet")
    loaded = Recording.load(tmp_path / "run.parquet")
    assert history(loaded) == history(cluster)
    assert check(history(loaded)) == check(history(cluster))


def test_only_a_stale_read_violates_linearizability_in_a_partition() -> None:
    cluster = led_cluster(size=5)
    deposed = cluster.leader
    assert deposed
    cluster.client("C1").set("x", "old")
    cluster.partition([deposed])
    cluster.run_until(lambda cluster: cluster.leader not in (None, deposed))
    cluster.client("C2").set("x", "new")
    stale = cluster.submit("GET x STALE", client="C3", through=deposed)
    cluster.run_for(200)
    assert stale.done()
    assert stale.result() == "old"
    operations = history(cluster)
    assert check(operations).cannot_follow == operations[-1]
    assert check(operations[:-1]).verdict is Verdict.LINEARIZABLE


# ---- lost answers


def cluster_with_lost_answers(command: str, config: Config = DEFAULTS) -> Cluster:
    """C1 has set x to "a"; its next command is applied, but all answers are lost."""
    cluster = led_cluster(config)
    cluster.client("C1").set("x", "a")
    for server in cluster.server_ids:
        cluster.set_link(server, "C1", up=False)
    cluster.submit(command, client="C1")
    cluster.run_for(100)
    return cluster


def restore_answers(cluster: Cluster) -> None:
    for server in cluster.server_ids:
        cluster.set_link(server, "C1", up=True)


def checked_operations(cluster: Cluster) -> list[str]:
    """The clients' operations on x, after one more read; they are linearizable, and no invariant is
    violated.
    """
    cluster.client("C2").run("GET x")
    operations = history(cluster)
    assert check(operations).verdict is Verdict.LINEARIZABLE
    assert not cluster.violations
    return [str(operation) for operation in operations if operation.command.key == "x"]


def test_an_append_with_a_lost_answer_happens_once() -> None:
    cluster = cluster_with_lost_answers("APPEND x b", Config(client_limit_ms=500))
    cluster.run_for(2_000)
    assert checked_operations(cluster) == [
        "C1 SET x a",
        "C1 APPEND x b -> no answer",
        "C2 GET x -> ab",
    ]
    *before, read = history(cluster)
    for impossible in ("abb", "b", None):
        assert check([*before, replace(read, value=impossible)]).verdict is Verdict.NOT_LINEARIZABLE


def test_a_retried_compare_and_set_gets_its_first_answer() -> None:
    done = cluster_with_lost_answers("CAS x a b")
    done.client("C2").set("x", "a")
    restore_answers(done)
    done.run_for(1_500)
    assert checked_operations(done) == ["C1 SET x a", "C1 CAS x a b", "C2 SET x a", "C2 GET x -> a"]

    refused = cluster_with_lost_answers("CAS x b c")
    refused.client("C2").set("x", "b")
    restore_answers(refused)
    refused.run_for(1_500)
    assert checked_operations(refused) == [
        "C1 SET x a",
        "C1 CAS x b c -> failed, holds a",
        "C2 SET x b",
        "C2 GET x -> b",
    ]


def test_without_a_session_a_retried_compare_and_set_has_an_unknown_outcome() -> None:
    cluster = cluster_with_lost_answers("CAS x a b", Config(client_sessions=False))
    restore_answers(cluster)
    cluster.run_for(1_500)
    assert any(
        getattr(event.message, "reason", None) is Reason.MISMATCH
        for event in cluster.trace
        if isinstance(event, MessageSent)
    )
    assert checked_operations(cluster) == [
        "C1 SET x a",
        "C1 CAS x a b -> no answer",
        "C2 GET x -> b",
    ]


def test_an_expired_session_makes_the_outcome_unknown() -> None:
    cluster = cluster_with_lost_answers(
        "APPEND x b", Config(session_timeout_ms=700, client_retry_ms=2_000)
    )
    restore_answers(cluster)
    for _ in range(12):  # new entries advance the time of the log
        cluster.client("C2").set("y", 1)
        cluster.run_for(100)
    cluster.run_for(2_500)
    assert any(
        getattr(event.message, "reason", None) is Reason.SESSION_EXPIRED
        for event in cluster.trace
        if isinstance(event, MessageSent)
    )
    assert checked_operations(cluster) == [
        "C1 SET x a",
        "C1 APPEND x b -> no answer",
        "C2 GET x -> ab",
    ]


def test_a_lease_read_with_a_wrong_clock_is_marked_as_stale() -> None:
    cluster = led_cluster(replace(PRODUCTION, reads=ReadMode.LEASE))
    slow = cluster.leader
    assert slow
    cluster.client("C1").set("x", "old")
    cluster.set_clock_rate(slow, 0.05)
    cluster.partition([slow, "C1"], [name for name in (*cluster.server_ids, "C2") if name != slow])
    cluster.run_until(lambda cluster: cluster.leader not in (None, slow))
    cluster.client("C2").set("x", "new")
    cluster.submit("GET x", client="C1", through=slow)
    cluster.run_for(100)
    *others, read = history(cluster)
    assert (str(read), read.stale, [operation.stale for operation in others]) == (
        "C1 GET x -> old",
        True,
        [False, False],
    )
    assert check(history(cluster)).cannot_follow == read
    assert not cluster.violations  # Raft guarantees leases only within max_clock_drift


def test_an_operation_as_text() -> None:
    lines = [
        str(Operation("C1", Set("x", "1"), 1, 2, True)),
        str(Operation("C1", Get("x"), 1, 2, True, None)),
        str(Operation("C1", Cas("x", "1", "2"), 1, 2, False, "5")),
        str(Operation("C1", Set("x", "1"), 1)),
    ]
    assert lines == [
        "C1 SET x 1",
        "C1 GET x -> absent",
        "C1 CAS x 1 2 -> failed, holds 5",
        "C1 SET x 1 -> no answer",
    ]
