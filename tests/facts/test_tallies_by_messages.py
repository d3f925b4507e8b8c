"""Votes and confirmations agree with a plain reading of the messages, also under wrong rules."""

from collections import defaultdict
from collections.abc import Iterator
from functools import cache
from random import Random

import pytest
from helpers.random_faults import act_at_random, repair
from msgspec.structs import replace

from raftcore import Cluster, Config, Rules
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus import election, replication
from raftcore.facts.logs import has_entry, has_same_entry, holders, storers
from raftcore.facts.outcomes import win_at
from raftcore.facts.tallies import (
    arrived_votes,
    commits_as_raft,
    confirmations,
    counted_confirmations,
    flying_votes,
    votes,
)
from raftcore.trace.fold import apply_event, empty_view
from raftcore.trace.log_view import LogView
from raftcore.trace.view import ClusterView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.extension_messages import InstallSnapshotReply, PreVote, PreVoteReply
from raftcore.vocabulary.messages import AppendEntriesReply, Entry, RequestVoteReply
from widgets.views.ring.servers import missing_votes


def count_refusals(me, reply):
    if me.role is CANDIDATE and reply.term == me.current_term:
        me.count_vote(reply.voter_id)


def refuse_s1(me, request):
    if request.candidate_id == "S1":
        return RequestVoteReply(me.current_term, me.id, vote_granted=False)
    return election.answer_request_vote(me, request)


def match_everything(me, reply):
    replication.handle_append_entries_reply(me, replace(reply, match_index=me.log.last_index))


def confirm_without_appending(me, request):
    reply = replication.answer_append_entries(me, replace(request, entries=()))
    return replace(reply, match_index=request.prev_log_index + len(request.entries))


def assume_equal_logs(me):
    election.start_leading(me)
    for progress in me.progress.values():
        progress.match_index = me.log.last_index


RULES = [
    Rules(),
    Rules(handle_request_vote_reply=count_refusals, answer_request_vote=refuse_s1),
    Rules(handle_append_entries_reply=match_everything),
    Rules(start_leading=assume_equal_logs),
]
SEEDS = range(24)


@cache
def random_run(seed: int) -> Cluster:
    """A run with faults. On the slow networks, replies arrive after the next round has begun."""
    random = Random(seed)
    config = Config(pre_vote=seed % 3 != 0, delay_ms=random.choice([(5, 15), (20, 220)]))
    cluster = Cluster(random.choice([3, 5]), seed, config, rules=RULES[seed % 4], checks=False)
    for round_number in range(10):
        cluster.run_for(250)
        act_at_random(cluster, random)
        if round_number % 4 == 3:
            repair(cluster)
    return cluster


def moments(cluster: Cluster) -> Iterator[tuple[ev.Event, ClusterView]]:
    view = empty_view(cluster.trace.view_after(0).servers)
    for event in cluster.trace:
        view = apply_event(view, event)
        yield event, view


@pytest.mark.parametrize("seed", SEEDS)
def test_votes_are_those_that_were_sent_and_delivered(seed: int):
    sent, delivered = defaultdict(set), defaultdict(set)
    checked_count = 0
    for event, view in moments(random_run(seed)):
        match event:
            case ev.MessageSent(message=RequestVoteReply(term, vote_granted=True)):
                sent[event.target, term].add(event.source)
            case ev.MessageDelivered(message=RequestVoteReply(term, vote_granted=True)):
                delivered[event.target, term].add(event.source)
        if not isinstance(event, ev.MessageSent | ev.MessageDelivered | ev.MessageDropped):
            continue
        for name, server in view.servers.items():
            if server.role is not CANDIDATE:
                continue
            voters = set(server.configuration.all_voters)
            arrived = voters & {name, *delivered[name, server.current_term]}
            assert set(arrived_votes(server).counted_voters) == arrived
            if not server.pre_votes:
                cast = voters & {name, *sent[name, server.current_term]}
                assert set(votes(server).cast.counted_voters) == cast
                assert flying_votes(view, server) <= sent[name, server.current_term]
                assert any(missing_votes(server)) == any(
                    2 * len(arrived.intersection(group)) <= len(group)
                    for group in server.configuration.voter_groups
                )
            checked_count += 1
    assert checked_count or random_run(seed).config.pre_vote


def test_pre_votes_and_refusals_are_those_of_the_present_round():
    late_count = 0
    for seed in SEEDS:
        rounds, sent, delivered = {}, defaultdict(dict), defaultdict(dict)
        for event, view in moments(random_run(seed)):
            match event:
                case ev.PreVoteStarted():
                    rounds[event.server] = None
                case ev.MessageSent(message=PreVote(term, asked_ms=asked_ms), copy_of=0):
                    rounds[event.source] = event.source, term, asked_ms
                case ev.MessageSent(message=PreVoteReply() as reply, copy_of=0):
                    sent[event.target, reply.next_term, reply.asked_ms][event.source] = reply
                case ev.MessageDelivered(message=PreVoteReply() as reply):
                    request = event.target, reply.next_term, reply.asked_ms
                    delivered[request].setdefault(event.source, []).append(reply.vote_granted)
                    late_count += request != rounds[event.target]
            server = view.servers.get(getattr(event, "target", ""))
            if server is None or not server.pre_votes:
                continue
            request = rounds[server.id]
            yes = {name for name, answers in delivered[request].items() if any(answers)}
            facts = votes(server)
            voters = set(server.configuration.all_voters)
            assert set(facts.arrived.counted_voters) == voters & {server.id, *yes}
            assert facts.arrived_refusals.keys() <= delivered[request].keys() - yes
            assert facts.refused == {
                name: reply.reason
                for name, reply in sent[request].items()
                if not reply.vote_granted and name not in facts.cast.counted_voters
            }
    assert late_count > 20


@pytest.mark.parametrize("seed", SEEDS)
def test_confirmations_are_the_successful_replies_that_were_delivered(seed: int):
    cluster = random_run(seed)
    confirmed = defaultdict(int)
    for event, view in moments(cluster):
        if not isinstance(event, ev.MessageDelivered):
            continue
        match event.message:
            case AppendEntriesReply(term, success=True, match_index=index) | InstallSnapshotReply(
                term, installed=True, last_included_index=index
            ):
                key = event.source, event.target, term
                confirmed[key] = max(confirmed[key], index)
        for leader in view.leaders:
            index = leader.log.last_index
            reached = {
                name: confirmed[name, leader.id, leader.current_term] for name in view.servers
            }
            reached[leader.id] = leader.synced_index
            expected = [name for name in leader.configuration.all_voters if reached[name] >= index]
            assert confirmations(leader, index).counted_voters == expected
            if seed % 4 == 0:
                assert set(expected) >= set(counted_confirmations(leader, index).counted_voters)


def with_unsent_entry(rules: Rules) -> Cluster:
    """S1 leads, and has an entry that has reached nobody."""
    cluster = Cluster(3, rules=rules, checks=False)
    cluster.time_out("S1")
    run_until_view(cluster, lambda view: view.servers["S1"].role is LEADER)
    cluster.isolate("S1")
    cluster.run_for(10)
    return cluster


@pytest.mark.parametrize("rules", RULES[2:])
def test_a_leader_that_may_count_wrongly_is_not_known_to_commit_as_raft(rules: Rules):
    view = with_unsent_entry(rules).view
    assert confirmations(view.servers["S1"], 1).counted_voters == ["S1"]
    assert not commits_as_raft(view, view.servers["S1"])


def test_a_wrong_follower_confirms_what_it_lacks():
    cluster = Cluster(3, rules=Rules(answer_append_entries=confirm_without_appending), checks=False)
    run_until_view(cluster, lambda view: view.highest_commit == 1)
    view = cluster.view
    leader = view.latest_leader
    assert confirmations(leader, 1).is_met
    assert holders(view, leader.log, 1) == storers(view, leader.log, 1) == [leader.id]


def test_a_follower_that_reports_a_lost_entry_has_to_confirm_it_again():
    cluster = Cluster(5, config=Config(check_quorum=False))
    cluster.client().set("x", 1)
    leader = cluster.leader
    follower, *others = cluster.followers
    cluster.crash(*others)
    cluster.submit("SET x 2", through=leader)
    cluster.run_for(100)
    index = cluster.view.servers[leader].log.last_index
    assert confirmations(cluster.view.servers[leader], index).missing_counts == [1]
    cluster.crash(follower)
    cluster.wipe(follower)
    cluster.restart(follower)
    run_until_view(cluster, lambda view: not view.servers[leader].progress[follower].match_index)
    assert confirmations(cluster.view.servers[leader], index).missing_counts == [2]


def test_a_snapshot_has_the_entries_from_which_it_was_made():
    log = LogView().append((Entry(1, Set("x", "1")), Entry(2), Entry(2)))
    other = LogView().append((Entry(1, Set("x", "2")), Entry(3)))
    snapshot = log.compact(2, 2)
    assert [has_same_entry(snapshot, log, index) for index in (1, 2, 3, 4)] == [1, 1, 1, 0]
    assert not any(has_same_entry(snapshot, other, index) for index in (1, 2, 3))
    assert [has_entry(snapshot, 1, term) for term in (1, 2)] == [True, False]


def test_a_snapshot_of_unknown_entries_is_known_only_by_its_end():
    snapshot = LogView().compact(2, 2)
    other = LogView().append((Entry(1), Entry(3)))
    assert [has_same_entry(snapshot, other, index) for index in (1, 2)] == [True, False]
    assert [has_entry(snapshot, index, 1) for index in (1, 2, 3)] == [True, False, False]


def test_late_votes_elect_a_candidate_that_asks_for_pre_votes_again():
    cluster = Cluster(3, config=Config(pre_vote=True, leader_guard=False, delay_ms=(40, 40)))
    cluster.time_out("S1")
    run_until_view(cluster, lambda view: view.servers["S1"].role is CANDIDATE)
    cluster.run_for(50)
    cluster.time_out("S1")
    assert cluster.view.servers["S1"].pre_votes
    run_until_view(cluster, lambda view: view.leaders)
    [position] = [
        position
        for position, event in enumerate(cluster.trace)
        if isinstance(event, ev.RoleChanged) and event.role is LEADER
    ]
    win = win_at(cluster.trace, position)
    assert (win.term, len(win.votes.counted_voters), win.nonvoters) == (1, 2, ())
