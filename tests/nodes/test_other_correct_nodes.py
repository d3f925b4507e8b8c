"""Correct nodes may reply and apply at other moments than PlainRaft does."""

import pytest
from helpers.node_variants import NamelessRaft
from msgspec.structs import replace
from solutions.plain_raft import PlainRaft

from raftcore import Cluster, Config
from raftcore.conformance import check_node
from raftcore.conformance.suite import PARTS
from raftcore.fuzz import silent
from raftcore.nodes import AppendEntriesReply, InstallSnapshot
from raftcore.vocabulary import events as ev
from raftcore.vocabulary import messages as lab


class Echoes(PlainRaft):
    """Copies the fields of each request into its reply."""

    def answer_append_entries(self, request):
        reply = super().answer_append_entries(request)
        return replace(reply, prev_log_index=request.prev_log_index, round=request.round)


class RepliesLate(Echoes):
    """Sends each reply to AppendEntries when the next request arrives."""

    waiting = None

    def send(self, target, message):
        if type(message) is not AppendEntriesReply:
            super().send(target, message)
            return
        if self.waiting:
            super().send(*self.waiting)
        self.waiting = target, message


def led_by_s1(node) -> Cluster:
    """S1 is the built-in Raft, and has begun a round for a read."""
    cluster = Cluster(size=2, node={"S2": node}, config=Config(pre_vote=True, leader_guard=True))
    cluster.time_out("S1")
    cluster.client("C1").set("x", 1)
    cluster.client("C1").get("x")
    return cluster


def replies(cluster: Cluster, since_ms: float = 0) -> list[lab.AppendEntriesReply]:
    sent = [
        event for event in cluster.trace if type(event) is ev.MessageSent and event.at_ms > since_ms
    ]
    return [event.message for event in sent if type(event.message) is lab.AppendEntriesReply]


def depose_s1_unnoticed(cluster: Cluster) -> float:
    cluster.set_link("S2", "S1", up=False)
    cluster.time_out("S2")
    deposed_ms = cluster.now_ms
    cluster.run_for(100)
    return deposed_ms


def test_the_refusal_of_an_earlier_term_confirms_no_round_even_if_the_node_copies_it():
    cluster = led_by_s1(Echoes)
    depose_s1_unnoticed(cluster)
    assert {reply.round for reply in replies(cluster) if reply.term == 2} == {0}


def test_a_late_reply_of_an_earlier_term_confirms_no_new_round():
    class CopiesNothing(RepliesLate):
        answer_append_entries = PlainRaft.answer_append_entries

    cluster = led_by_s1(CopiesNothing)
    deposed_ms = depose_s1_unnoticed(cluster)
    assert {reply.round for reply in replies(cluster, deposed_ms) if reply.term == 1} == {0}


def test_a_late_reply_keeps_the_fields_of_its_own_request():
    cluster = led_by_s1(RepliesLate)
    since_ms = cluster.now_ms
    cluster.client("C1").get("x")
    cluster.run_for(200)
    first, *_, last = replies(cluster, since_ms)
    asked = next(
        event.message
        for event in cluster.trace
        if type(event) is ev.MessageSent
        and type(event.message) is lab.AppendEntries
        and event.at_ms > since_ms
    )
    assert first.round < asked.round <= last.round


def test_a_node_may_apply_entries_in_the_step_in_which_it_then_saves_a_snapshot():
    class AppliesLate(PlainRaft):
        def commit_to(self, index):
            self.commit_index = max(self.commit_index, index)

        def on_timer(self, name):
            pass  # it stays a follower

        def on_message(self, source, message):
            if type(message) is InstallSnapshot:
                super().commit_to(0)
            super().on_message(source, message)

    cluster = Cluster(size=3, node={"S3": AppliesLate}, config=Config(snapshot_every=5))
    cluster.time_out("S1")
    cluster.client("C1").set("x", 1)
    cluster.run_for(100)
    cluster.set_link("S1", "S3", up=False)
    for number in range(20):
        cluster.client("C1").set("x", number)
    cluster.heal()
    cluster.run_for(500)
    assert cluster.view.servers["S3"].encoded_store
    assert cluster.violations == ()


@pytest.mark.parametrize("leader", ["S1", "S2", "S3", "S4", "S5"])
def test_a_client_tries_the_next_server_if_a_refusal_names_no_leader(leader):
    cluster = Cluster(size=5, node=NamelessRaft)
    cluster.time_out(leader)
    cluster.client("C1").set("x", 1)
    sent = [event.message for event in cluster.trace if type(event) is ev.MessageSent]
    refusals = [one for one in sent if type(one) is lab.ClientReply and not one.is_answer]
    assert {refusal.leader_id for refusal in refusals} <= {None}
    assert cluster.leader == leader
    assert not [event for event in cluster.trace if type(event) is ev.Departed]


@pytest.mark.slow
def test_a_node_that_never_names_its_leader_passes_all_scenarios():
    results = check_node(NamelessRaft, PARTS, runs=1, shrink=False, cores=1, on_progress=silent)
    assert [result for result in results if not result.passed] == []
