"""What Why? says about effects, replies, timers and entries agrees with what happened."""

import re
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from random import Random

import pytest
from helpers.broken_rules import deny_every_vote, vote_twice
from helpers.figure_8 import play_figure_8_to_c
from helpers.random_faults import possible_actions, repair

from raftcore import PRODUCTION, Cluster, Config, Rules
from raftcore.checks import why_no_leader, why_not_committed, why_pending
from raftcore.consensus.state import NodeState
from raftcore.errors import ControlError
from raftcore.staging import led_by_s1
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.extension_messages import PreVote, PreVoteReply
from raftcore.vocabulary.messages import (
    RequestVote,
    RequestVoteReply,
)

COMMANDS = ["SET x 1", "CAS x 1 2", "CAS x 7 8", "GET x", "DELETE x", "APPEND x a"]


def commit_alone(me: NodeState) -> None:
    me.commit_to(me.log.last_index)


def refuse_silently(me: NodeState, _request: RequestVote) -> RequestVoteReply:
    return RequestVoteReply(me.current_term, me.id, False)


def refuse_pre_vote_silently(me: NodeState, request: PreVote) -> PreVoteReply:
    return PreVoteReply(me.current_term, request.next_term, me.id, False, None, request.asked_ms)


def random_moments(cluster: Cluster, random: Random) -> Iterator[None]:
    for _ in range(6):
        if random.random() < 0.4:
            repair(cluster)
        with suppress(ControlError):
            random.choice(possible_actions(cluster, random))()
        for _ in range(25):
            cluster.run_for(random.choice([2, 7, 30]))
            yield


@pytest.mark.parametrize("has_sessions", [True, False])
@pytest.mark.parametrize(
    "rules",
    [Rules(), Rules(answer_request_vote=vote_twice), Rules(advance_commit_index=commit_alone)],
)
def test_a_command_has_taken_effect_exactly_when_it_took_effect(has_sessions: bool, rules: Rules):
    counts: Counter[bool] = Counter()
    for seed in range(4):
        random = Random(seed)
        cluster = Cluster(3, seed, Config(client_sessions=has_sessions, loss=0.1), rules)
        operations = {}
        for _ in random_moments(cluster, random):
            for client in ("C2", "C3"):
                if client not in cluster.view.pending:
                    operations[client] = cluster.submit(random.choice(COMMANDS), client=client)
                    continue
                operation = operations[client]
                text = why_pending(cluster.view, operation)
                assert ("has taken effect" in text) == operation.took_effect, (seed, text)
                counts[operation.took_effect] += 1
    assert len(counts) == 2


@pytest.mark.parametrize("command", ["CAS x 7 8", "GET x"])
def test_a_command_that_wrote_nothing_has_not_taken_effect(command: str):
    cluster = led_by_s1(3)
    cluster.client("C1").set("x", "1")
    cluster.set_link("S1", "C1", up=False)
    operation = cluster.submit(command, client="C1", through="S1")
    for _ in range(20):
        cluster.run_for(100)
        assert "taken effect" not in why_pending(cluster.view, operation)
        for index in range(1, cluster.servers["S1"].commit_index + 1):
            assert "taken effect" not in why_not_committed(cluster.view, index)


def arrived_replies(cluster: Cluster, candidate: str) -> dict[str, RequestVoteReply | PreVoteReply]:
    """The replies that a candidate has received since it last asked, by voter."""
    replies: dict[str, RequestVoteReply | PreVoteReply] = {}
    for event in reversed(cluster.trace[:]):
        if isinstance(event, ev.RoleChanged | ev.PreVoteStarted) and event.server == candidate:
            break
        if not isinstance(event, ev.MessageDelivered) or event.target != candidate:
            continue
        if isinstance(event.message, RequestVoteReply | PreVoteReply):
            replies.setdefault(event.source, event.message)
    return replies


def subjects(text: str, predicate: str) -> set[str]:
    lists = re.findall(rf"((?:S\d+(?:, | and )?)+) (?:{predicate})", text)
    return set(re.findall(r"S\d+", " ".join(lists)))


@pytest.mark.sample(every=2)
@pytest.mark.parametrize(
    "config, rules",
    [
        (Config(), Rules()),
        (PRODUCTION, Rules()),
        (Config(), Rules(answer_request_vote=deny_every_vote)),
        (Config(), Rules(answer_request_vote=refuse_silently)),
        (PRODUCTION, Rules(answer_pre_vote=refuse_pre_vote_silently)),
        (Config(), Rules(handle_request_vote_reply=lambda _me, _reply: None)),
        (PRODUCTION, Rules(handle_pre_vote_reply=lambda _me, _reply: None)),
    ],
)
def test_a_voter_has_answered_exactly_when_its_reply_has_arrived(config: Config, rules: Rules):
    counts: Counter[str] = Counter()
    for seed in range(8):
        logs = {"S1": "1 1 1", "S2": "1 1", "S3": "1 2", "S4": "1", "S5": "1 1"}
        cluster = Cluster(5, seed, config.replace(loss=0.2), rules, logs=logs, checks=False)
        for _ in random_moments(cluster, Random(seed)):
            text = why_no_leader(cluster.view)
            match = re.search(
                r"(S\d+) is (a candidate in|asking for pre-votes for) term (\d+)", text
            )
            if not match:
                continue
            replies = arrived_replies(cluster, match[1])
            for voter in subjects(text, "refused"):
                counts["refused"] += 1
                assert voter in replies, (seed, text)
                assert not replies[voter].vote_granted, (seed, text)
            for voter in subjects(text, "ha(?:s|ve) not answered"):
                counts["silent"] += 1
                assert not is_current(replies.get(voter), match), (seed, text)
    assert len(counts) == 2


def is_current(reply: RequestVoteReply | PreVoteReply | None, match: re.Match[str]) -> bool:
    """Whether a reply belongs to the election that a text is about."""
    term = int(match[3])
    if "pre-votes" in match[2]:
        return isinstance(reply, PreVoteReply) and reply.next_term == term
    return (
        isinstance(reply, RequestVoteReply) and reply.term == term and reply.reason != "stale term"
    )


@pytest.mark.parametrize("seed", range(6))
def test_heartbeats_are_not_blamed_for_a_majority_that_they_cannot_reach(seed: int):
    cluster = Cluster(size=5, seed=seed)
    cluster.client().set("a", 0)
    leader = cluster.leader
    assert leader
    follower, *majority = cluster.followers
    cluster.partition({leader, follower}, majority)
    write = cluster.submit("SET x 1", through=leader)
    for _ in range(10):
        cluster.run_for(10)
        for text in (why_pending(cluster.view, write), why_no_leader(cluster.view)):
            assert "heartbeats" not in text
            [name] = re.findall(r"(S\d)[^;]* election timer", text)
            assert name in majority


def test_an_answer_about_an_old_entry_names_the_entry_that_followers_lack():
    cluster = play_figure_8_to_c()
    cluster.submit("SET x 1", through="S1")
    texts = []
    while cluster.servers["S1"].commit_index < 2:
        texts.append(why_not_committed(cluster.view, 2, "S1"))
        cluster.run_for(1)
    assert not any(re.search("(received|stored|synced) it", text) for text in texts)
    assert any("not received entry 3" in text for text in texts)


def test_an_entry_does_not_wait_for_a_leader_of_a_term_whose_leader_has_crashed():
    cluster = led_by_s1(3)
    cluster.isolate("S1")
    cluster.submit("SET x 1", through="S1")
    cluster.run_for(60)
    cluster.crash("S1")
    text = why_not_committed(cluster.view, cluster.view.servers["S1"].log.last_index, "S1")
    assert "new leader" in text
    assert "term 1" not in text


@pytest.mark.parametrize("timeouts_ms", [(150, 300), (200, 600)])
@pytest.mark.parametrize("share", [0.3, 0.55, 0.75, 0.9, 1.2, 3])
def test_a_disk_is_said_to_depose_the_leader_only_if_it_does(timeouts_ms, share: float):
    cluster = led_by_s1(3, PRODUCTION.replace(election_timeout_ms=timeouts_ms))
    cluster.crash("S3")
    cluster.set_disk("S2", sync_ms=share * timeouts_ms[1])
    write = cluster.submit("SET x 1", through="S1")
    cluster.run_for(40)
    has_warning = "steps down" in why_pending(cluster.view, write)
    start = len(cluster.trace)
    cluster.run_for(3_000)
    is_deposed = any(isinstance(event, ev.RoleChanged) for event in cluster.trace[start:])
    assert is_deposed or not has_warning
    assert has_warning or share < 1  # A shorter sync may still depose it, depending on the timers.
