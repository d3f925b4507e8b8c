"""Under Raft's rules and wrong ones, the narration says only what the messages and disks show."""

import re
from collections.abc import Callable, Iterator
from functools import cache

import pytest
from helpers.mentions import Mentions
from wording.runs import random_run

from raftcore import FIGURE_2, Cluster, Rules
from raftcore.narration import narrate
from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, RequestVoteReply
from widgets.play.notable_events import NotableEvents

SEEDS = range(60)
S = r"(S\d+)"
LAST_ENTRY = r"(?:entry |entries \d+–)(\d+)"


@cache
def narrations(seed: int) -> tuple[Trace, dict[int, str]]:
    """A run, and its narration by the position at which each of its times ends."""
    trace = random_run(seed).trace
    # At a time at which only a timer is set, the sentence of an earlier time stays.
    times_ms = {event.at_ms for event in trace if not isinstance(event, ev.TimerSet)}
    ends = sorted(map(trace.position_at, times_ms))
    return trace, {end: narrate(trace, end).text for end in ends}


def delivered(trace: Trace, end: int, target: str, kind: type) -> Iterator[ev.MessageDelivered]:
    for event in trace[:end]:
        is_delivery = isinstance(event, ev.MessageDelivered)
        if is_delivery and event.target == target and isinstance(event.message, kind):
            yield event


def voters(trace: Trace, end: int, candidate: str) -> set[str]:
    term = trace.view_after(end).servers[candidate].current_term
    return {candidate} | {
        event.source
        for event in delivered(trace, end, candidate, RequestVoteReply)
        if event.message.vote_granted and event.message.term == term
    }


def majority_has_confirmed(trace: Trace, end: int, count: str, index: str, name: str) -> bool:
    leader = trace.view_after(end).servers[name]
    confirmers = {
        event.source
        for event in delivered(trace, end, name, AppendEntriesReply)
        if event.message.success
        and event.message.term == leader.current_term
        and event.message.match_index >= int(index)
    }
    return len(confirmers) + (leader.synced_index >= int(index)) >= int(count)


def vote_has_arrived(trace: Trace, end: int, voter: str, name: str, count: str) -> bool:
    arrived = voters(trace, end, name)
    return voter in arrived and len(arrived) >= int(count)


def has_the_votes(trace: Trace, end: int, name: str, names: str) -> bool:
    return set(re.findall(S, names)) <= voters(trace, end, name)


def has_won(trace: Trace, end: int, name: str, term: str) -> bool:
    changes = (event for event in trace[:end] if isinstance(event, ev.RoleChanged))
    return any(
        (change.server, change.role, change.term) == (name, Role.LEADER, int(term))
        for change in changes
    )


def was_told_of_commit(trace: Trace, end: int, name: str, index: str) -> bool:
    requests = delivered(trace, end, name, AppendEntries)
    return any(event.message.leader_commit >= int(index) for event in requests)


def sends_the_entry(trace: Trace, end: int, name: str, index: str) -> bool:
    return any(
        0 < int(index) - event.message.prev_log_index <= len(event.message.entries)
        for event in trace[trace.position_before(trace[end - 1].at_ms) : end]
        if isinstance(event, ev.MessageSent)
        and event.source == name
        and isinstance(event.message, AppendEntries)
    )


def disk_has_kept(trace: Trace, end: int, name: str, index: str) -> bool:
    """After a power failure, whatever a server reads is on its disk. After a kill it may not be."""
    crashes = [event for event in trace[:end] if type(event) is ev.Crashed and event.server == name]
    is_synced = trace.view_after(end).servers[name].synced_index >= int(index)
    return is_synced or not crashes or crashes[-1].power_loss


def is_handled_at_once(trace: Trace, end: int, name: str) -> bool:
    """A server that has written something handles no message until its disk has synced."""
    writes = (ev.EntriesAppended, ev.VoteGranted)
    now_ms = trace[end - 1].at_ms
    for event in reversed(trace[: trace.position_before(now_ms)]):
        if isinstance(event, (ev.Synced, *writes)) and event.server == name:
            return isinstance(event, ev.Synced)
    return True


def syncs_next(trace: Trace, end: int, name: str) -> bool:
    """Whether the server does nothing more until a sync ends, or it stops."""
    for event in trace[end:]:
        if isinstance(event, ev.Synced | ev.Crashed | ev.Halted) and event.server == name:
            return True
        if isinstance(event, ev.MessageSent) and event.source == name and not event.copy_of:
            return False
    return True


CLAIMS: dict[str, Callable[..., bool]] = {
    rf"A majority \((\d+) of \d+\) has confirmed {LAST_ENTRY}, .*?(?:so|and|but) {S}": (
        majority_has_confirmed
    ),
    rf"{S}'s vote reaches {S}: (\d+) of": vote_has_arrived,
    rf"{S} leads term \d+, with the votes? of (.*?):": has_the_votes,
    rf"S\d+ learns that {S} (?:leads|has won) term (\d+)": has_won,
    rf"{S} (?:appends .* and )?learns (?:from S\d+ )?that {LAST_ENTRY} \w+ comm": (
        was_told_of_commit
    ),
    rf"{S} has stored entry (\d+), and sends it": sends_the_entry,
    rf"{S} is restarted .* disk kept .* up to entry (\d+)": disk_has_kept,
    rf"\S+ \S+ reaches {S}(?:, which no longer|, and changes|, and brings|: S\d+ still)": (
        is_handled_at_once
    ),
    rf".* waits at {S}, whose disk is syncing": syncs_next,
    rf"{S} learns that S\d+ (?:refused|would not)": is_handled_at_once,
}


@pytest.mark.parametrize("form", CLAIMS, ids=[check.__name__ for check in CLAIMS.values()])
def test_a_claim_is_true_wherever_it_is_made(form: str):
    claim_count = 0
    for seed in SEEDS:
        trace, texts = narrations(seed)
        for end, text in texts.items():
            if match := re.match(form, text):
                assert CLAIMS[form](trace, end, *match.groups()), (seed, end, text)
                claim_count += 1
    assert claim_count


def test_correct_rules_are_never_said_to_depart_from_raft():
    departure = r"counts S|although|Only \d|takes S\d+ for|which is not what|does not count"
    # In run 126, a vote reaches a candidate that is asking for pre-votes again.
    for seed in (*SEEDS[::2], 126):
        _, texts = narrations(seed)
        assert not [text for text in texts.values() if re.search(departure, text)], seed


def test_a_step_stops_at_each_vote_that_elects_a_leader_and_none_is_called_decisive():
    for seed in SEEDS:
        trace, texts = narrations(seed)
        notable_events = NotableEvents(trace)
        notable_events.update(len(trace))
        stop_times = {event.at_ms for event in notable_events.all()}
        vote_times: dict[tuple[str, str, int], float] = {}
        for position, event in enumerate(trace):
            if isinstance(event, ev.VoteGranted):
                vote_times.setdefault((event.server, event.candidate, event.term), event.at_ms)
            elif isinstance(event, ev.RoleChanged) and event.role is Role.LEADER:
                # A wrong rule may grant a vote without recording it.
                keys = {
                    (name, event.server, event.term)
                    for name in voters(trace, position, event.server)
                }
                assert {vote_times[key] for key in keys & vote_times.keys()} <= stop_times, seed
        assert not any(re.search("votes for .* makes a majority", text) for text in texts.values())


def test_a_match_index_that_is_too_high_is_not_told_as_a_confirmation():
    def matches_own_log(me, reply):
        if reply.success and reply.term == me.current_term:
            reply = reply.replace(match_index=me.log.last_index)
        Rules().handle_append_entries_reply(me, reply)

    rules = Rules(handle_append_entries_reply=matches_own_log)
    cluster = Cluster(size=3, seed=1, config=FIGURE_2, rules=rules, checks=False)
    cluster.client().set("x", 1)
    cluster.start_workload(rate=60, read_share=0, clients=8)
    cluster.run_for(500)
    trace = cluster.trace
    texts = []
    for commit in (event for event in trace if isinstance(event, ev.Committed)):
        servers = trace.view_at(commit.at_ms).servers.values()
        if sum(server.log.last_index >= commit.index for server in servers) == 1:
            texts.append(narrate(trace, trace.position_at(commit.at_ms)).text)
    assert texts
    assert texts == [Mentions("commits … Only 1 of 3 confirmed")] * len(texts)


def test_a_commit_by_counting_replicas_of_an_earlier_term_is_told_as_that():
    def counts_any_entry(me):
        indexes = {peer: progress.match_index for peer, progress in me.progress.items()}
        me.commit_to(me.quorum_index({**indexes, me.id: me.synced_index}))

    logs = {"S1": "1 2", "S2": "1", "S3": "1"}
    rules = Rules(advance_commit_index=counts_any_entry)
    cluster = Cluster(logs=logs, config=FIGURE_2.replace(no_op=False), rules=rules, checks=False)
    cluster.time_out("S1")
    cluster.run_until(lambda: cluster.servers["S1"].commit_index == 2)
    text = narrate(cluster.trace, len(cluster.trace)).text
    assert text == Mentions("(2 of 3) … and S1 commits … although … before its own term … §5.4.2")


def test_a_restart_after_a_kill_says_which_entries_are_not_synced():
    cluster = Cluster(size=3, seed=1, config=FIGURE_2)
    cluster.client().set("x", 1)
    cluster.run_until_converged()
    follower = cluster.followers[0]
    index = cluster.view.servers[follower].log.last_index + 1
    cluster.set_disk(follower, sync_ms=200)
    cluster.client().set("x", 2)
    cluster.crash(follower, power_loss=False)
    cluster.run_for(1)
    cluster.restart(follower)
    text = narrate(cluster.trace, len(cluster.trace)).text
    assert text == Mentions(f"files kept … up to entry {index} … entry {index} is not synced")
