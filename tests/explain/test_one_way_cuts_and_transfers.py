"""Answers about one-way cuts, total loss, transfers and returning servers."""

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster, Rules, UnknownOutcomeError
from raftcore.checks import why_no_leader, why_not_committed, why_pending, why_refused
from raftcore.consensus import election
from raftcore.consensus.state import NodeState
from raftcore.explain.commit import replies_to
from raftcore.explain.disruption import disconnected_candidates
from raftcore.staging import by_hand
from raftcore.vocabulary.messages import AppendEntriesReply


def led(size: int, seed: int) -> tuple[Cluster, str]:
    cluster = Cluster(size, seed)
    cluster.client().set("x", 1)
    return cluster, cluster.run_until_converged()


def with_deaf_leader() -> tuple[Cluster, str]:
    cluster, leader = led(5, 11)
    for follower in cluster.followers:
        cluster.set_link(follower, leader, up=False)
    return cluster, leader


def test_only_a_leader_that_hears_nothing_is_said_to_lack_a_majority():
    cluster, leader = with_deaf_leader()
    write = cluster.submit("SET x 2")
    cluster.run_for(200)
    view = cluster.view
    index = cluster.servers[leader].last_index
    for answer in (why_no_leader(view), why_pending(view, write), why_not_committed(view, index)):
        assert f"so {leader} can't get a majority" in answer


def test_a_retried_command_is_described_by_its_first_copy():
    cluster, leader = with_deaf_leader()
    index = cluster.servers[leader].last_index + 1
    with pytest.raises(UnknownOutcomeError) as error:
        cluster.client().set("x", 2)
    text = " ".join([str(error.value), *getattr(error.value, "__notes__", [])])
    assert text == Mentions(f"entry {index} … majority has stored it … safe")


def test_a_leader_that_still_hears_needs_no_heal_to_learn_the_outcome():
    cluster, leader = led(3, 12)
    for follower in cluster.followers:
        cluster.set_link(leader, follower, up=False)
    cluster.submit("SET x 2")
    cluster.run_for(90)
    assert "heal" not in why_not_committed(cluster.view, cluster.servers[leader].last_index)


def test_total_loss_is_not_called_a_cut():
    cluster, _ = led(3, 1)
    cluster.set_config(loss=1)
    cluster.run_for(100)
    answer = why_no_leader(cluster.view)
    assert answer.startswith("The network loses 100%")
    assert "cut" not in answer
    assert "in time" not in answer


def test_no_timeout_is_predicted_while_heartbeats_still_arrive():
    cluster = Cluster(5, 11, check_quorum=True)
    leader = cluster.run_until_converged()
    for follower in cluster.followers:
        cluster.set_link(follower, leader, up=False)
    assert "runs out" not in why_no_leader(cluster.view)


def test_a_write_that_waits_for_a_transfer_is_told_that_its_target_has_crashed():
    cluster, leader = led(3, 1)
    target = cluster.followers[0]
    cluster.crash(target)
    cluster.transfer_leadership(target)
    write = cluster.submit("SET x 2")
    for _ in range(4):
        cluster.run_for(60)
        facts = f"{leader} … transfers … to {target} … {target} has crashed"
        assert why_pending(cluster.view, write) == Mentions(facts)


def test_a_returning_server_that_has_deposed_the_leader_is_named_first():
    cluster, leader = led(5, 25)
    returning = cluster.followers[0]
    cluster.isolate(returning)
    cluster.client().set("x", 2)
    cluster.run_for(2_000)
    cluster.heal()
    cluster.run_until(lambda: cluster.servers[leader].role != "leader")
    cluster.run_for(10)
    first_sentence = why_no_leader(cluster.view).split(". ")[0]
    assert first_sentence == Mentions(f"{returning} … later term … {leader} … step down")
    cluster.crash(cluster.run_until_converged())
    assert "step down" not in why_no_leader(cluster.view)


def test_a_candidate_that_refuses_a_rival_is_not_said_to_have_voted_for_another():
    cluster = Cluster(size=3, seed=1)
    cluster.time_out("S1")
    cluster.time_out("S2")
    cluster.run_for(40)
    row = cluster.recording.events.query("kind == 'VoteDenied' and server == 'S1'").index[0]
    assert "itself" in why_refused(cluster.trace[row])


def test_waiting_may_help_while_a_nemesis_runs():
    cluster, leader = led(3, 1)
    cluster.crash(leader, cluster.followers[0])
    assert "won't help" in why_no_leader(cluster.view)
    cluster.start_nemesis()
    assert "won't help" not in why_no_leader(cluster.view)


def test_a_reply_from_an_earlier_term_confirms_nothing():
    cluster = by_hand({"S1": "1", "S2": "1", "S3": "1"})
    cluster.time_out("S1")

    def replies() -> list[int]:
        messages = cluster.view.messages.values()
        return [send.id for send in messages if type(send.message) is AppendEntriesReply]

    cluster.run_until(replies)
    cluster.hold_message(replies()[0])
    assert replies_to(cluster.view, cluster.view.servers["S1"])
    for name in ("S2", "S1"):
        cluster.run_for(200)
        cluster.time_out(name)
    cluster.run_for(200)
    assert cluster.leader == "S1"
    assert replies()
    assert not replies_to(cluster.view, cluster.view.servers["S1"])


def test_a_transfer_that_has_deposed_the_leader_is_named():
    cluster, leader = led(3, 1)
    target = cluster.followers[0]
    cluster.transfer_leadership(target)
    cluster.run_until(lambda: cluster.servers[leader].role != "leader")
    assert why_no_leader(cluster.view) == Mentions(f"{target} … {leader} … transferring")


def deposed_by_a_deaf_follower(**settings) -> tuple[Cluster, str, str]:
    """A cluster of five, its former leader, and the follower that receives nothing."""
    cluster = Cluster(5, 1, **settings)
    leader = cluster.run_until_converged()
    deaf, *others = cluster.followers
    for sender in (leader, *others):
        cluster.set_link(sender, deaf, up=False)
    cluster.run_until(lambda: cluster.servers[leader].role != "leader")
    return cluster, leader, deaf


def test_a_follower_that_cannot_receive_is_said_to_depose_the_next_leader_too():
    cluster, _, deaf = deposed_by_a_deaf_follower()
    assert why_no_leader(cluster.view) == Mentions(f"{deaf} … can't hear … next leader")


def test_nothing_is_predicted_about_the_next_leader_under_a_custom_rule():
    def start_election(me: NodeState) -> None:
        election.start_election(me)

    rules = Rules(start_election=start_election)
    cluster, _, deaf = deposed_by_a_deaf_follower(rules=rules)
    answer = why_no_leader(cluster.view)
    assert answer == Mentions(f"{deaf} … can't hear")
    assert "next leader" not in answer


def test_a_candidate_is_not_blamed_for_the_loss_of_a_leader_that_has_no_majority():
    cluster, leader = led(3, 1)
    for follower in cluster.followers:
        cluster.set_link(leader, follower, up=False)
    cluster.time_out(cluster.followers[0])
    assert "step down" not in why_no_leader(cluster.view)


def test_a_candidate_that_lost_the_election_is_not_said_to_have_a_later_term():
    cluster = Cluster(size=3, seed=1)
    cluster.set_link("S1", "S3", up=False)
    cluster.time_out("S1")
    cluster.run_for(10)
    cluster.time_out("S3")
    cluster.run_until_elected()
    assert (cluster.servers["S3"].role, cluster.servers["S3"].current_term) == ("candidate", 1)
    assert not disconnected_candidates(cluster.view)


def test_waiting_is_not_called_useless_while_a_link_works_one_way():
    cluster, leader = led(3, 1)
    first, second = cluster.followers
    cluster.partition({leader}, {first}, {second})
    assert "won't help" in why_no_leader(cluster.view)
    cluster.set_link(first, second, up=True)
    assert "won't help" not in why_no_leader(cluster.view)
