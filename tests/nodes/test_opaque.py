"""Opaque nodes: the lab runs them like others, and judges only their outcomes."""

import json
import sys
from importlib import import_module

import pytest
from helpers.needs import needs_posix
from helpers.recorded_runs import plain

from raftcore import Cluster, Recording
from raftcore.checks import why_no_leader, why_not_committed
from raftcore.checks.causes import NO_LEADER
from raftcore.checks.needs import unchecked_invariants
from raftcore.checks.violation import Violation
from raftcore.errors import ConfigError, RuleError
from raftcore.fuzz import hunt
from raftcore.fuzz.reports.run_statistics import RunStatistics
from raftcore.fuzz.runner import run_seed
from raftcore.modelcheck import Bounds
from raftcore.nodes import Opaque, Program, Snapshot
from raftcore.nodes.diagnosis.causes import likely_cause
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.known import Known
from tests.helpers.mentions import Mentions
from tests.helpers.opaque_raft import CommitsAlone, ForgetsItsLog, OpaqueRaft, VotesTwice


def written(node=OpaqueRaft, size=3) -> Cluster:
    """A cluster in which all servers have applied SET x 1, at index 2."""
    cluster = Cluster(size=size, node=node)
    cluster.run_until_elected()
    cluster.client("C1").set("x", 1)
    cluster.run_for(200)
    return cluster


def stores(cluster):
    return [dict(server.encoded_store) for server in cluster.view.servers.values()]


def test_full_checks_fall_back_to_the_ordinary_ones():
    def violations(node, checks):
        cluster = Cluster(size=3, node=node, checks=checks)
        cluster.set_timers({"S1": 10, "S2": 10, "S3": 200})
        cluster.run_for(500)
        return list(cluster.violations)

    assert not violations(OpaqueRaft, "full")
    assert violations(VotesTwice, True)
    assert violations(VotesTwice, "full") == violations(VotesTwice, True)


def test_snapshots_and_commands_survive_restarts_and_reach_a_follower():
    cluster = written()
    leader = cluster.leader
    behind = next(name for name in cluster.server_ids if name != leader)
    cluster.crash(behind)
    cluster.client("C1").set("y", 2)
    cluster.take_snapshot(leader)
    cluster.run_for(100)
    cluster.restart(behind)
    cluster.run_for(500)
    assert cluster.view.servers[behind].log.base_index == 3
    cluster.crash(leader)
    cluster.restart(leader)
    cluster.run_for(20)
    assert stores(cluster) == [{"x": "1", "y": "2"}] * 3
    assert cluster.client("C1").get("y") == 2
    assert cluster.view.known is Known.OUTCOMES
    assert not cluster.violations
    assert cluster.fork(cluster.now_ms).trace.to_bytes() == cluster.trace.to_bytes()


def test_an_older_snapshot_may_be_applied_again():
    class GoesBack(OpaqueRaft):
        def commit_to(self, index):
            if self.base and index > self.commit_index:
                self.apply_snapshot(self.snapshot)
                self.last_applied = self.base
            super().commit_to(index)

    cluster = written(GoesBack)
    cluster.take_snapshot(cluster.leader)
    for _ in range(3):
        cluster.client("C1").append("x", "!")
    cluster.run_for(200)
    assert stores(cluster) == [{"x": "1!!!"}] * 3
    assert not cluster.violations


def test_what_is_applied_counts_only_after_the_sync():
    cluster = written(size=1)
    cluster.set_disk("S1", sync_ms=100)
    cluster.submit("set x 2")
    cluster.run_for(50)
    assert cluster.view.servers["S1"].log.last_index == 2
    cluster.run_for(100)
    assert cluster.view.servers["S1"].log.last_index == 3


def test_the_disk_does_not_grow_and_its_faults_reach_the_bytes():
    cluster = Cluster(size=3, node=OpaqueRaft)
    cluster.isolate("S1")
    cluster.set_disk("S1", capacity_bytes=400)
    cluster.run_for(10_000)
    assert cluster.view.servers["S1"].current_term > 30
    cluster.crash("S1")
    cluster.flip_bit("S1")
    cluster.restart("S1")
    assert "damaged" in cluster.view.servers["S1"].halted


def test_a_recording_has_labels_and_fields_and_removes_no_entries(tmp_path):
    cluster = written()
    cluster.crash("S1")
    cluster.restart("S1")
    cluster.recording.save(tmp_path / "run.parquet")
    run = Recording.load(tmp_path / "run.parquet")
    assert run.trace.to_bytes() == cluster.trace.to_bytes()
    assert run.trace.view_at(100).known is Known.OUTCOMES
    vote = run.messages.query("label == 'RequestVote reply'").iloc[0]
    assert (vote.term, json.loads(vote.fields)["vote_granted"]) == (1, True)
    assert run.messages.query("kind == 'ClientRequest'").label.isna().all()
    assert run.removals.empty
    assert set(run.log.command) == {"OPEN SESSION", "SET x 1"}
    assert len(run.leaderships) == 1


@pytest.mark.parametrize("seed", range(4))
def test_the_table_of_servers_knows_only_who_leads_and_who_is_down(seed):
    cluster = Cluster(size=3, seed=seed, node=OpaqueRaft)
    cluster.start_nemesis("crash", every_ms=700, leader_share=1)
    cluster.run_for(3_000)
    rows = plain(cluster.recording.servers[["from_ms", "server", "role"]])
    for from_ms, name, role in rows:
        view = cluster.trace.view_at(from_ms)
        if not view.servers[name].alive:
            assert role == "down"
        else:
            assert role == ("leader" if name in view.leaders else None)
    assert {role for _, _, role in rows} == {"down", "leader", None}


def test_a_correct_one_raises_no_alarm_and_the_rest_is_not_checked():
    counts = RunStatistics(Known.OUTCOMES)
    for seed in range(8):
        counts.add(seed, run_seed(seed, Rulebook(node=OpaqueRaft)))
    assert not counts.failed
    for name, count in counts.properties.items():
        assert bool(count) != (name in counts.not_checked), name
    unchecked = unchecked_invariants(Known.OUTCOMES)
    assert {"Log Matching", "Vote Once", *unchecked} <= set(counts.not_checked)
    assert not counts.situations["entry replicated"]
    assert "not checked" in counts.summary("Consistency Check")


@pytest.mark.parametrize(
    "node, wanted",
    [(VotesTwice, "Election Safety"), (CommitsAlone, "State Machine Safety")],
)
def test_a_hunt_finds_and_shrinks_a_mistake(node, wanted):
    found = hunt(node=node, wanted=wanted, cores=1)
    assert found.violation.property == wanted
    assert len(found.scenario.actions) <= 8


def test_different_commands_at_an_index_are_found_across_a_restart():
    cluster = written(ForgetsItsLog, size=1)
    cluster.crash("S1")
    cluster.restart("S1")
    cluster.client("C2").get("x")
    assert cluster.violations[0].sentence == Mentions("S1 … C2 … index 1 … S1 … C1")


def test_a_term_that_was_not_restored_is_found():
    class ForgetsItsTerm(OpaqueRaft):
        def on_start(self, saved):
            super().on_start(saved)
            self.current_term = 0

    cluster = written(ForgetsItsTerm)
    cluster.crash("S2")
    cluster.restart("S2")
    assert [found.property for found in cluster.violations] == ["Monotonic Term"]


def test_a_command_that_no_client_gave_is_found():
    class Invents(OpaqueRaft):
        def on_command(self, command):
            super().on_command(["C1", 7, 0, 0.0, ["set", "x", "9"], 1])

    cluster = Cluster(size=1, node=Invents)
    cluster.submit("set x 1")
    cluster.run_for(1_000)
    assert cluster.violations[0].sentence == Mentions("S1 applied SET x 9 … no client")


@pytest.mark.parametrize(
    "mistake, said",
    [
        (lambda node: node.apply_command(2, None), "applied index 2 … expected index 1"),
        (lambda node: node.apply_snapshot(Snapshot(1, 1, data=b"?")), "snapshot … store"),
        (lambda node: node.send("S9", Opaque("Ping", {})), "sent … S9 … peers"),
        (lambda node: node.save_bytes("text"), "invalid output"),
    ],
)
def test_a_mistake_in_the_protocol_ends_the_run(mistake, said):
    class Wrong(OpaqueRaft):
        def send(self, target, message):
            super(OpaqueRaft, self).send(target, message)

        def on_timer(self, name):
            mistake(self)

    with pytest.raises(RuleError) as raised:
        Cluster(size=3, node=Wrong).run_for(1_000)
    assert str(raised.value) == Mentions(said)


def test_explanations_claim_no_more_than_the_node_shows():
    class NeverVotes(OpaqueRaft):
        def count_votes(self):
            pass

    cluster = Cluster(size=3, node=NeverVotes)
    cluster.run_for(2_000)
    assert why_no_leader(cluster.view) == Mentions("opaque")
    cause = likely_cause(cluster.trace, Violation(NO_LEADER, cluster.now_ms, "", (), ()))
    assert not cause.is_likely
    assert "RequestVote" in cause.sentence
    assert why_not_committed(written().view, 2) == Mentions("applied entry 2")


@pytest.mark.parametrize(
    "make, said",
    [
        (
            lambda: Cluster(size=3, node={"S1": OpaqueRaft}),
            "opaque … every server",
        ),
        (
            lambda: Cluster(size=3, node=OpaqueRaft, logs={"S1": "1"}),
            "opaque … logs",
        ),
        pytest.param(
            lambda: import_module("raftcore.live").LiveCluster(node=OpaqueRaft),
            "opaque … simulated",
            marks=needs_posix("real servers"),
        ),
        (lambda: Bounds(rules=Rulebook(node=OpaqueRaft)), "model … built-in"),
    ],
)
def test_what_cannot_work_is_refused(make, said):
    with pytest.raises(ConfigError) as raised:
        make()
    assert str(raised.value) == Mentions(said)


ECHO = """
import json, sys
for line in sys.stdin:
    given = json.loads(line)
    output = {"state": {"current_term": 0, "leads": False}, "apply": None}
    if given["type"] == "start":
        print(json.dumps(given["saved"].get("bytes")), file=sys.stderr, flush=True)
    elif given["type"] == "message":
        print(json.dumps(given["message"]), file=sys.stderr, flush=True)
    else:
        output["save"] = [
            {"type": "bytes", "state": "YQ==", "snapshot": "Yg=="},
            {"type": "bytes", "state": "Yw=="},
        ]
        message = {"type": "Opaque", "label": "Ping", "body": {"entries": None, "_id": 1.0}}
        output["send"] = [{"target": "S2", "message": message}]
    print(json.dumps(output), flush=True)
"""


@needs_posix("programs")
def test_a_program_gets_its_bytes_and_bodies_back_unchanged():
    with Cluster(size=2, node=Program([sys.executable, "-c", ECHO], is_opaque=True)) as cluster:
        cluster.time_out("S1")
        cluster.run_for(100)
        cluster.crash("S1")
        cluster.restart("S1")
    assert [event.text for event in cluster.trace if type(event) is ev.Printed] == [
        "null",
        "null",
        '{"type": "Opaque", "label": "Ping", "body": {"entries": null, "_id": 1.0}}',
        '{"state": "Yw==", "snapshot": "Yg=="}',
    ]
