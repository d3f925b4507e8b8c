"""Why? gives the terms and indexes that a server compared before it refused."""

import re
from collections import Counter
from random import Random
from typing import Any

import pytest
from helpers.random_faults import act_at_random, repair

from raftcore import Cluster, Config, Rules
from raftcore.consensus import Reason
from raftcore.consensus.state import NodeState
from raftcore.explain.refusal import why_refused_at
from raftcore.narration import narrate
from raftcore.vocabulary.events import MessageDelivered, MessageSent
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, RequestVoteReply
from widgets.play.commands import AskAboutEvent
from widgets.play.questions import resolve


def numbers_in_answer(cluster: Cluster, reason: Reason) -> set[int]:
    """The numbers that Why? gives for the first refusal with this reason."""
    reasons = [getattr(event, "reason", None) for event in cluster.trace]
    _, answer = resolve(AskAboutEvent(reasons.index(reason)), cluster, cluster.view)
    return set(map(int, re.findall(r"(?<!step)(?<!Figure) (\d+)", answer(cluster.view))))


def test_both_terms_are_given():
    cluster = Cluster(size=3)
    for _ in range(3):
        cluster.time_out("S2")
    cluster.isolate("S3")
    cluster.time_out("S1")
    cluster.run_for(100)
    assert numbers_in_answer(cluster, Reason.STALE_TERM) == {1, 3}


@pytest.mark.parametrize(
    "candidate_log, voter_log, reason, numbers",
    [
        ("1 7 7", "1 8", Reason.LOG_BEHIND, {3, 7, 2, 8}),
        ("1 7", "1 7 7", Reason.LOG_BEHIND, {2, 3, 7}),
        ("1 7 7 7", "1 7", Reason.LOG_GAP, {4, 2}),
        ("1 7 7", "1 6 6", Reason.LOG_CONFLICT, {3, 7, 6}),
    ],
)
def test_both_sides_are_given(candidate_log: str, voter_log: str, reason: Reason, numbers: set):
    cluster = Cluster(size=3, logs={"S1": candidate_log, "S2": voter_log, "S3": candidate_log})
    cluster.time_out("S1")
    cluster.run_for(100)
    assert numbers_in_answer(cluster, reason) == numbers


def refusing_step(me: NodeState, request: Any) -> int:
    """The step of Figure 2 that refuses this request, or 0."""
    if request.term < me.current_term:
        return 1
    if isinstance(request, AppendEntries):
        return 0 if me.log.has(request.prev_log_index, request.prev_log_term) else 2
    is_free = me.voted_for in (None, request.candidate_id)
    is_ahead = me.log.is_ahead_of(request.last_log_index, request.last_log_term)
    return 0 if is_free and not is_ahead else 2


@pytest.mark.parametrize("has_reasons", [True, False])
def test_the_answer_about_a_reply_names_the_step_that_applied(has_reasons: bool):
    """The rules also refuse at random. Each reply carries the true step in `extra`."""
    random = Random(1)

    def answer(me: NodeState, request: Any) -> Any:
        step = refusing_step(me, request)
        is_append = isinstance(request, AppendEntries)
        if step or random.random() < 0.8:
            rule = Rules().answer_append_entries if is_append else Rules().answer_request_vote
            reply = rule(me, request)
        elif is_append:
            reply = AppendEntriesReply(me.current_term, me.id, False, reason=Reason.LOG_GAP)
        else:
            reply = RequestVoteReply(me.current_term, me.id, False, Reason.LOG_BEHIND)
        extra = {"step": step} if reply.reason else None
        return reply.replace(reason=reply.reason if has_reasons else None, extra=extra)

    rules = Rules(answer_request_vote=answer, answer_append_entries=answer)
    counts: Counter[object] = Counter()
    for seed in range(8):
        cluster = Cluster(3, seed, Config(), rules, checks=False)
        for number in range(10):
            act_at_random(cluster, random)
            cluster.run_for(200)
            if number % 3 == 2:
                repair(cluster)
        for position, event in enumerate(cluster.trace):
            if not isinstance(event, MessageSent | MessageDelivered):
                continue
            if extra := getattr(event.message, "extra", None):
                text = why_refused_at(cluster.trace, position)
                if "unknown" in text:
                    counts["unknown"] += 1
                    continue
                step = extra["step"]
                assert (f"as step {step} of" if step else "although") in text, (seed, position)
                assert type(event.message).__name__.removesuffix("Reply") in text
                counts[type(event.message), step] += 1
    unknown_count = counts.pop("unknown", 0)
    assert len(counts) == 6
    assert unknown_count < counts.total() / 10


def test_a_rule_that_calls_a_current_request_stale_is_not_believed():
    def answer(me: NodeState, request: Any) -> RequestVoteReply:
        return RequestVoteReply(me.current_term, me.id, False, Reason.STALE_TERM)

    cluster = Cluster(3, rules=Rules(answer_request_vote=answer), checks=False)
    cluster.time_out("S1")
    cluster.run_for(50)
    reasons = [getattr(event, "reason", None) for event in cluster.trace]
    position = reasons.index(Reason.STALE_TERM)
    assert "although" in why_refused_at(cluster.trace, position)
    assert "already in term" not in narrate(cluster.trace, position + 1).text
