"""A Raft in Python runs in a cluster."""

import sys
import threading

import pytest
from helpers.answers import answer_to
from helpers.random_runs import random_runs
from helpers.samples import sample
from helpers.seeds import seeds
from msgspec.structs import replace
from solutions.plain_raft import PlainRaft

from raftcore import (
    Cluster,
    Config,
    ConfigError,
    ControlError,
    ReadMode,
    Recording,
    Role,
    Rules,
    Scenario,
    ServerNotFound,
)
from raftcore.errors import UnknownRulesError
from raftcore.nodes import AppendEntriesReply, InstallSnapshotReply, Snapshot
from raftcore.texts.message_meaning import repeat_key
from raftcore.texts.messages import message_text
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.commands import Get

MIXED = {"S1": PlainRaft, "S2": PlainRaft}


def elected(node=PlainRaft, **options) -> Cluster:
    cluster = Cluster(node=node, **{"size": 3, "config": Config()} | options)
    cluster.run_until(lambda cluster: cluster.leader)
    return cluster


def a_follower(cluster: Cluster) -> str:
    return next(name for name in cluster.server_ids if name != cluster.leader)


def events(cluster: Cluster, kind: type) -> list:
    return [event for event in cluster.trace if type(event) is kind]


@pytest.mark.parametrize("size", [1, 2, 5])
def test_values_survive_a_power_failure_of_all_servers(size):
    cluster = elected(size=size)
    assert cluster.client("C1").set("x", 1)
    for name in cluster.server_ids:
        cluster.crash(name)
        cluster.restart(name)
    assert cluster.client("C2").get("x") == 1
    assert cluster.violations == ()
    assert {server.node for server in cluster.view.servers.values()} == {"PlainRaft"}


@pytest.mark.parametrize("leader", ["S1", "S3"])
def test_a_snapshot_passes_between_a_node_and_the_built_in_raft(leader):
    config = Config(snapshot_every=5, snapshot_chunk_bytes=7)
    cluster = Cluster(size=4, node=MIXED, config=config)
    behind = "S4" if leader == "S1" else "S2"
    cluster.crash(behind)
    cluster.time_out(leader)
    for number in range(20):
        assert cluster.client("C1").set(f"k{number}", "v")
    cluster.restart(behind)
    cluster.run_for(500)
    assert cluster.leader == leader
    assert behind in {event.server for event in events(cluster, ev.SnapshotInstalled)}
    assert len(cluster.view.servers[behind].encoded_store) == 20
    assert cluster.violations == ()


def test_the_built_in_leader_confirms_reads_with_followers_that_know_no_rounds():
    cluster = Cluster(size=3, node=MIXED)
    cluster.time_out("S3")
    cluster.client("C1").set("x", 1)
    assert cluster.client("C1").get("x") == 1
    assert [event.mode for event in events(cluster, ev.ReadServed)] == [ReadMode.READ_INDEX]


def test_a_refusal_of_an_earlier_term_confirms_no_round():
    cluster = Cluster(size=3, node=MIXED)
    cluster.time_out("S3")
    cluster.run_for(300)
    cluster.set_link("S1", "S3", up=False)
    cluster.set_link("S2", "S3", up=False)
    cluster.time_out("S1")
    cluster.run_for(100)
    sent = [event.message for event in events(cluster, ev.MessageSent)]
    refusals = [event for event in sent if getattr(event, "success", True) is False]
    assert refusals
    assert {(reply.term, reply.round) for reply in refusals} == {(2, 0)}


def test_only_a_stale_read_stays_out_of_the_log():
    cluster = elected()
    cluster.client("C1").set("x", 1)
    for mode in ReadMode:
        operation = cluster.submit(Get("x", mode))
        cluster.run_for(200)
        assert operation.result() == 1
    logged = [entry.command for entry in cluster.view.servers["S1"].log]
    assert {event.mode for event in logged if type(event) is Get} == set(ReadMode) - {
        ReadMode.STALE
    }


def test_a_fork_has_the_same_trace_and_a_recording_needs_no_node(tmp_path):
    cluster = elected()
    cluster.client("C1").set("x", 1)
    cluster.crash(cluster.leader)
    cluster.run_for(1_000)
    assert cluster.fork().trace.to_bytes() == cluster.trace.to_bytes()
    cluster.recording.save(tmp_path / "run.parquet")
    assert Recording.load(tmp_path / "run.parquet").view == cluster.view


def test_a_scenario_never_starts_a_node_by_itself():
    cluster = elected(MIXED)
    scenario = Scenario.from_json(cluster.scenario.to_json())
    with pytest.raises(UnknownRulesError, match=r"S1 ran solutions.plain_raft:PlainRaft.*node=…"):
        Cluster.from_scenario(scenario)
    again = Cluster.from_scenario(scenario, node=MIXED)
    again.run_to(cluster.now_ms)
    assert again.leader == cluster.leader


def test_the_code_of_a_run_repeats_it():
    cluster = elected(MIXED)
    cluster.run_for(100)
    names = {}
    exec(cluster.as_code(), names)
    assert names["cluster"].trace.to_bytes() == cluster.trace.to_bytes()


def test_timers_and_time_follow_the_servers_clock():
    class Clock(PlainRaft):
        def on_start(self, saved):
            super().on_start(saved)
            self.stop_timer("election")
            self.set_timer("tick", 100)

        def on_timer(self, name):
            print(name, self.now_ms)

    cluster = Cluster(size=1, node=Clock)
    cluster.run_for(20)
    cluster.set_clock_rate("S1", 2)
    cluster.run_for(1_000)
    assert events(cluster, ev.Printed) == [ev.Printed(60.0, "S1", "tick 100.0")]
    assert cluster.view.servers["S1"].timer_ms is None


def test_actions_on_the_election_timer_reach_the_node():
    cluster = elected()
    follower = a_follower(cluster)
    cluster.set_timers({follower: 0.5})
    cluster.run_for(1)
    assert cluster.view.servers[follower].role is Role.CANDIDATE
    term = cluster.view.servers[follower].current_term
    cluster.time_out(follower)
    cluster.run_for(2)
    assert cluster.view.servers[follower].current_term == term + 1


def test_what_a_node_prints_is_an_event_and_what_other_threads_print_is_not(capsys):
    class Talks(PlainRaft):
        def start_leading(self):
            print("I lead\nterm", self.current_term)
            print("now", file=sys.stderr, flush=True)
            other = threading.Thread(target=print, args=["a cell"])
            other.start()
            other.join()
            super().start_leading()

    cluster = elected(Talks)
    won = next(event for event in events(cluster, ev.RoleChanged) if event.role is Role.LEADER)
    lines = [ev.Printed(won.at_ms, won.server, text) for text in ("I lead", "term 1", "now")]
    assert events(cluster, ev.Printed) == lines
    assert capsys.readouterr() == ("I lead\nterm 1\na cell\n", "now\n")


def test_a_node_may_print_something_else_in_a_fork():
    calls = []

    class Counts(PlainRaft):
        def on_timer(self, name):
            calls.append(name)
            print("call\n" * len(calls))
            super().on_timer(name)

    cluster = elected(Counts)
    cluster.run_for(200)
    assert cluster.fork().view == cluster.view


def test_a_node_without_snapshots_gets_one_offer_for_so_many_entries():
    class Ignores(PlainRaft):
        def on_snapshot(self, snapshot):
            print(snapshot.last_included_index)

    cluster = elected(Ignores, size=1, config=Config(snapshot_every=5))
    for _ in range(15):
        cluster.client("C1").set("x", 1)
    assert [event.text for event in events(cluster, ev.Printed)] == ["5", "10", "15"]


def test_a_node_that_saves_its_whole_log_each_time_deletes_nothing():
    class SavesAll(PlainRaft):
        def save_entries(self, first_index, entries):
            super().save_entries(1, self.log)

    cluster = elected(SavesAll)
    cluster.client("C1").set("x", 1)
    assert (events(cluster, ev.LogTruncated), cluster.violations) == ([], ())


class Figure13(PlainRaft):
    """Saves every snapshot that is newer than its own, also if it has applied more."""

    def answer_install_snapshot(self, request):
        index = request.last_included_index
        if request.term == self.current_term and self.base < index <= self.commit_index:
            self.on_snapshot(Snapshot(index, request.last_included_term, data=request.data))
            return InstallSnapshotReply(self.current_term, self.id, index)
        return super().answer_install_snapshot(request)


def test_a_node_may_save_a_snapshot_of_what_it_has_applied():
    class Sends(Figure13):
        def on_command(self, command):
            if self.base:
                self.next_index = dict.fromkeys(self.peers, 1)
            super().on_command(command)

    cluster = elected(Sends)
    cluster.client("C1").set("x", 1)
    cluster.run_for(200)
    cluster.take_snapshot(cluster.leader)
    cluster.run_for(5)
    answer_to(cluster, "SET x 2")
    cluster.run_for(500)
    assert events(cluster, ev.SnapshotInstalled)
    assert cluster.violations == ()


@pytest.mark.parametrize(
    "act",
    [
        lambda cluster: cluster.add_server(),
        lambda cluster: cluster.create_server(),
        lambda cluster: cluster.remove_server("S1"),
        lambda cluster: cluster.transfer_leadership(a_follower(cluster)),
        lambda cluster: cluster.set_config(heartbeat_ms=20),
        lambda cluster: cluster.swap_rules(Rules()),
        lambda cluster: cluster.wipe("S1"),
    ],
)
def test_what_only_the_built_in_raft_can_do_is_refused_and_the_run_goes_on(act):
    cluster = elected(MIXED)
    with pytest.raises(ControlError, match="built-in Raft"):
        act(cluster)
    cluster.set_config(loss=0.01)
    assert cluster.client("C1").set("x", 1)


@pytest.mark.parametrize("node", [PlainRaft(), "./raft", ["./raft"], {"C1": PlainRaft}, dict])
def test_what_is_no_node_is_refused(node):
    with pytest.raises(ConfigError, match=r"raftcore.nodes.Node.*Program"):
        Cluster(node=node)


def test_a_node_needs_a_server_that_exists_and_has_no_rules():
    rules = Rules(has_lost_majority=lambda _me: False)
    with pytest.raises(ServerNotFound, match="no server 'S4'"):
        Cluster(size=3, node={"S4": PlainRaft})
    with pytest.raises(ConfigError, match="rules and a node"):
        Cluster(node=PlainRaft, rules=rules)
    assert elected(MIXED, rules={"S3": rules}).violations == ()


def test_a_closed_cluster_can_be_inspected_and_forked_only():
    with elected() as cluster:
        leader = cluster.leader
    with pytest.raises(ControlError, match="this cluster is closed"):
        cluster.run_for(1)
    assert (cluster.leader, cluster.violations) == (leader, ())
    assert cluster.fork().client("C1").set("x", 1)


class ForgetsVote(PlainRaft):
    def follow(self, leader):
        self.voted_for = None
        super().follow(leader)


class SavesNoTerm(PlainRaft):
    def save_term_and_vote(self, current_term, voted_for):
        pass


class AcknowledgesMore(PlainRaft):
    def answer_append_entries(self, request):
        super().answer_append_entries(request)
        return AppendEntriesReply(self.current_term, self.id, True, self.last_index + 1)

    def note_match(self, peer, index):
        pass


@pytest.mark.parametrize(
    "node, sentence",
    [
        (ForgetsVote, "vote for S2 in term 1"),
        (SavesNoTerm, "no such vote"),
        (SavesNoTerm, "is in term 1, but has saved term 0"),
        (AcknowledgesMore, "acknowledged its log up to index 1"),
    ],
)
def test_a_broken_rule_of_raft_is_a_violation_and_the_run_goes_on(node, sentence):
    cluster = elected(node)
    cluster.submit("SET x 1")
    cluster.run_for(500)
    assert [violation for violation in cluster.violations if sentence in violation.sentence]


@pytest.mark.slow
@pytest.mark.parametrize("node", [PlainRaft, Figure13, MIXED])
def test_random_runs_raise_no_alarm_and_claim_no_state_invariant(node):
    result = random_runs(sample(seeds(10, weekly=30), every=4), node=node)
    assert not result.failed
    assert result.properties["Linearizability"]
    assert not result.properties["Deadlines In Bounds"]


def test_a_node_may_send_as_it_starts():
    class Eager(PlainRaft):
        def on_start(self, saved):
            super().on_start(saved)
            for peer in self.peers:
                self.send(peer, AppendEntriesReply(0, self.id, False))

    assert elected(Eager, config=Config(sync_ms=0)).leader


def test_extra_fields_arrive_unchanged_and_are_recorded_and_shown(tmp_path):
    arrived = []

    class Numbering(PlainRaft):
        def send(self, target, message):
            super().send(target, replace(message, extra={"to": target, "last": self.last_index}))

        def on_message(self, source, message):
            arrived.append((type(message), message.extra["to"] == self.id))
            super().on_message(source, message)

    cluster = Cluster(3, node=Numbering)
    cluster.run_for(1_000)
    assert len(set(arrived)) == 4  # each message of Figure 2
    assert all(is_right for _, is_right in arrived)
    cluster.recording.save(tmp_path / "run.parquet")
    trace = Recording.load(tmp_path / "run.parquet").trace
    sent = next(event for event in trace if type(event) is ev.MessageSent)
    assert sent.message.extra == {"to": sent.target, "last": 0}
    assert f'to "{sent.target}"' in message_text(sent.message)
    hash(repeat_key(sent.message))  # raises if the key contains the dict of extra fields
