"""What a text says that a rule did, and that Raft does, is what they did in that very call.

Each rule here calls Raft's own, and then makes one or two random mistakes. It records what both
left behind. A sentence that no pattern below can read fails the test.
"""

import re
from collections.abc import Callable
from contextlib import suppress
from random import Random
from typing import Any, NamedTuple

import pytest
from msgspec.structs import replace

from raftcore import FIGURE_2, Cluster, RuleError, Rules
from raftcore.consensus.state import NodeState
from raftcore.course.exams.departures import Departures
from raftcore.user_code.rulebook import RAFT, Rulebook
from raftcore.user_code.rules.state_copy import copy_state
from raftcore.vocabulary.actions import SwapRules
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, RequestVoteReply

CONFIG = FIGURE_2.replace(reads="read index")
RULES = (
    "start_election",
    "answer_request_vote",
    "start_leading",
    "start_heartbeat",
    "answer_append_entries",
    "handle_append_entries_reply",
    "advance_commit_index",
    "answer_read",
)


class Outcome(NamedTuple):
    me: NodeState
    answer: Any
    sent: list[tuple[str, Any]]

    def sent_to(self, receiver: str) -> list[Any]:
        return [message for target, message in self.sent if target == receiver]


class Call(NamedTuple):
    before: NodeState
    request: Any
    actual: Outcome
    raft: Outcome


def wrong_answer(answer: Any, random: Random) -> Any:
    if isinstance(answer, RequestVoteReply):
        return replace(answer, vote_granted=not answer.vote_granted)
    if isinstance(answer, AppendEntriesReply):
        changes = [{"success": not answer.success}, {"match_index": answer.match_index + 1}]
        return replace(answer, **random.choice(changes))
    return answer


def make_mistake(me: NodeState, first_sent: int, random: Random) -> None:
    sent = me.outbox[first_sent:]
    progress = me.progress.get(random.choice(me.peers))
    match random.randrange(10):
        case 0:
            me.voted_for = random.choice([None, *me.peers])
        case 1:
            me.commit_index = me.log.last_index
        case 2 if not me.leader_state:
            me.deadline_ms += 1
        case 3 if progress:
            progress.match_index = random.randint(0, me.log.last_index)
        case 4 if progress:
            progress.next_index = random.randint(1, me.log.last_index + 1)
        case 5 if sent:
            me.outbox.pop()
        case 6 if sent:
            target, message = sent[0]
            me.outbox.insert(first_sent, (target, replace(message, term=message.term + 1)))
        case 7 if sent:
            target, message = sent[-1]
            me.outbox[-1] = target, replace(message, term=message.term + 1)
        case 8 if me.leader_state:
            me.leader_state.reads.clear()
        case 9 if me.leader_state and me.leader_state.reads:
            me.reads.append(me.leader_state.reads.pop().request)


def sloppy_rules(name: str, seed: int, calls: list[Call]) -> Rules:
    own_rule: Callable[..., Any] = getattr(RAFT, name)

    def rule(me: NodeState, *request: Any) -> Any:
        random = Random(f"{seed} {me.id} {me.now_ms}")
        before = copy_state(me)
        raft = copy_state(me)
        raft_outcome = Outcome(raft, own_rule(raft, *request), raft.outbox)
        first_sent = len(me.outbox)
        answer = own_rule(me, *request)
        if random.random() < 0.1:
            answer = wrong_answer(answer, random)
        for _ in range(random.randrange(3)):
            make_mistake(me, first_sent, random)
        outcome = Outcome(copy_state(me), answer, me.outbox[first_sent:])
        calls.append(Call(before, request[0] if request else None, outcome, raft_outcome))
        return answer

    return Rules(**{name: rule})


def play(seed: int, rules: Rulebook) -> Cluster:
    """An election, writes and reads, in the middle of which the given rules take over."""
    random = Random(seed)
    cluster = Cluster(3, seed, CONFIG, replace(rules, everywhere=Rules()), checks=False)
    swap_round = random.randrange(8)
    with suppress(RuleError):  # After a mistake, a correct rule may fail.
        for number in range(12):
            if number == swap_round:
                cluster.swap_rules(rules.everywhere)
            if number % 4 == 0:
                cluster.time_out("S2" if cluster.leader == "S1" else "S1")
            cluster.run_for(45)
            cluster.submit(random.choice(["SET x 1", "GET x"]), through=cluster.leader or "S1")
    return cluster


def is_true_in_code(text: str, call: Call) -> bool:
    """Whether "<what the rule did>; Raft <what it does>" holds."""
    before, request, actual, raft = call
    if found := re.fullmatch(r"left (me\.\S+) = (.*); Raft leaves (.*)", text):
        values = [eval(found[1], {"me": outcome.me}) for outcome in (actual, raft)]
        if found[1].endswith("reads"):
            counts = [side.count("ClientRequest") for side in found.groups()[1:]]
            return [bool(value) for value in values] == [bool(count) for count in counts]
        return [repr(value) for value in values] == [found[2], found[3]] and values[0] != values[1]
    if found := re.fullmatch(r"lowered (me\.\S+) from (\d+) to (\d+); Raft does not", text):
        old, new, right = (eval(found[1], {"me": me}) for me in (before, actual.me, raft.me))
        return (old, new) == (int(found[2]), int(found[3])) and new < old <= right
    if found := re.fullmatch(r"left me.progress\['(S\d)'\].next_index at or below .*above", text):
        wrong, right = actual.me.progress[found[1]], raft.me.progress[found[1]]
        return wrong.next_index <= wrong.match_index and right.next_index > right.match_index
    if found := re.fullmatch(r"did not lower (me\.\S+); Raft does", text):
        old, new, right = (eval(found[1], {"me": me}) for me in (before, actual.me, raft.me))
        return bool(right < old <= new)
    if found := re.fullmatch(r"(granted|refused) (S\d) a vote in term (\d+); Raft (\w+) it", text):
        votes = actual.answer.vote_granted, raft.answer.vote_granted
        is_this_request = (request.candidate_id, request.term) == (found[2], int(found[3]))
        return is_this_request and votes == (found[1] == "granted", found[4] == "grants")
    if found := re.fullmatch(r"(accepted|refused) (.*) from (S\d); Raft (\w+) (it|them)", text):
        content = f"the entries after index {request.prev_log_index}"
        if (content if request.entries else "a heartbeat", request.leader_id) != found.group(2, 3):
            return False
        answers = actual.answer.success, raft.answer.success
        return answers == (found[1] == "accepted", found[4] == "accepts")
    if found := re.fullmatch(r"answered (\w+)=(\d+); Raft answers \1=(\d+)", text):
        values = [getattr(outcome.answer, found[1]) for outcome in (actual, raft)]
        return values == [int(found[2]), int(found[3])]
    if text == "restarted the election timer; Raft does not":
        return actual.me.deadline_ms != before.deadline_ms == raft.me.deadline_ms
    if found := re.fullmatch(r"sent nothing to (S\d); Raft sends (\w+)", text):
        kinds = [type(message).__name__ for message in raft.sent_to(found[1])]
        return not actual.sent_to(found[1]) and kinds == [found[2]]
    if found := re.fullmatch(r"sent (\d) messages to (S\d); Raft sends (\d)", text):
        counts = [len(outcome.sent_to(found[2])) for outcome in (actual, raft)]
        return counts == [int(found[1]), int(found[3])]
    if found := re.fullmatch(r"sent (S\d) term=(\d+); Raft sends term=(\d+)", text):
        terms = [{message.term for message in side.sent_to(found[1])} for side in (actual, raft)]
        return int(found[2]) in terms[0] - terms[1] and int(found[3]) in terms[1]
    if found := re.fullmatch(r"(forgot|answered) the read.*; Raft makes it wait .*heartbeat", text):
        is_answered = request in actual.me.reads
        is_handled = is_answered == (found[1] == "answered") and actual.answer is None
        return is_handled and not is_waiting(request, actual) and is_waiting(request, raft)
    return False


def is_waiting(request: Any, outcome: Outcome) -> bool:
    reads = outcome.me.leader_state.reads if outcome.me.leader_state else ()
    return any(read.request == request for read in reads)


VARIABLES = {"currentTerm": "current_term", "votedFor": "voted_for", "commitIndex": "commit_index"}
INDEXES = {"matchIndex": "match_index", "nextIndex": "next_index"}


def is_true_in_paper(decision: str, call: Call, outcome: Outcome) -> bool:
    """Whether a verb phrase, such as "set commitIndex to 3", holds for this outcome of the call."""
    before, request, _, _ = call
    me, answer, _ = outcome
    if found := re.fullmatch(r"(set|leave) (\w+) (?:to|at) (\w+)", decision):
        old, new = (getattr(state, VARIABLES[found[2]]) for state in (before, me))
        return str("null" if new is None else new) == found[3] and (old == new) == (
            found[1] == "leave"
        )
    if found := re.fullmatch(r"(set|leave) (\w+) (?:to|at) (\d+ for .*)", decision):
        groups = re.findall(r"(\d+) for ((?:S\d(?: and )?)+)", found[3])
        told = {peer: int(index) for index, peers in groups for peer in peers.split(" and ")}
        old, new = (
            {peer: getattr(state.progress.get(peer), INDEXES[found[2]], None) for peer in told}
            for state in (before, me)
        )
        return new == told and (old == new) == (found[1] == "leave")
    if found := re.fullmatch(r"send (S\d) (.*)", decision):
        messages = outcome.sent_to(found[1])
        told_terms = [int(term) for term in re.findall(r"\(term (\d+)", found[2])]
        told_indexes = [int(index) for index in re.findall(r"prevLogIndex (\d+)", found[2])]
        indexes = [item.prev_log_index for item in messages if isinstance(item, AppendEntries)]
        return told_terms == [message.term for message in messages] and told_indexes == indexes
    if found := re.fullmatch(r"accept the request and confirm its log up to index (\d+)", decision):
        # The lab fills in a match_index that the rule has left out.
        match_index = answer.match_index or request.prev_log_index + len(request.entries)
        return bool(answer.success and match_index == int(found[1]))
    checks = {
        "grant the vote": lambda: answer.vote_granted,
        "refuse the vote": lambda: not answer.vote_granted,
        "refuse the request": lambda: not answer.success,
        "reset its election timer": lambda: me.deadline_ms != before.deadline_ms,
        "let its timer run on": lambda: me.deadline_ms == before.deadline_ms,
        "answer from its store at once": lambda: request in me.reads,
        "wait until a majority has answered a heartbeat, to be sure that it still leads": lambda: (
            is_waiting(request, outcome)
        ),
        "give no answer": lambda: (
            not (answer or request in me.reads or is_waiting(request, outcome))
        ),
    }
    return decision in checks and bool(checks[decision]())


def is_true_note(text: str, call: Call) -> bool:
    _, _, contrast = text.partition("The changed rule ")
    found = re.fullmatch(r"makes S\d (.*)\. In Raft, it would (.*)\.", contrast)
    if not found:
        return is_true_in_code(contrast.removesuffix("."), call)
    return all(
        is_true_in_paper(decision, call, outcome)
        for decisions, outcome in ((found[1], call.actual), (found[2], call.raft))
        for decision in re.split(r" and (?=set|leave|send|reset|let)", decisions)
    )


@pytest.mark.parametrize("name", RULES)
def test_a_difference_in_a_run_is_that_of_its_call(name: str) -> None:
    sentences = []
    for seed in range(16):
        calls: list[Call] = []
        rules = Rulebook(everywhere=sloppy_rules(name, seed, calls), reference=Rules())
        if difference := play(seed, rules).rule_difference:
            text = difference.sentence.partition("(rule) ")[2].partition("; it was given")[0]
            sentences.append(text)
            moment = difference.servers[0], difference.at_ms
            candidates = [call for call in calls if (call.before.id, call.before.now_ms) == moment]
            assert any(is_true_in_code(text, call) for call in candidates), (seed, text)
    assert len(set(sentences)) > 2


@pytest.mark.parametrize("name", RULES)
def test_a_note_of_what_breaks_is_true_of_its_call(name: str) -> None:
    texts = []
    for seed in range(4):
        calls: list[Call] = []
        rules = sloppy_rules(name, seed, calls)
        cluster = play(seed, Rulebook())
        scenario = replace(cluster.scenario, actions=without_swaps(cluster))
        for note in Departures(scenario, rules, cluster.now_ms).all:
            texts.append(note.text)
            moment = note.server, note.at_ms
            candidates = [call for call in calls if (call.before.id, call.before.now_ms) == moment]
            assert any(is_true_note(note.text, call) for call in candidates), (seed, note.text)
    assert len(set(texts)) > 2


def without_swaps(cluster: Cluster) -> tuple[Any, ...]:
    return tuple(action for action in cluster.scenario.actions if not isinstance(action, SwapRules))
