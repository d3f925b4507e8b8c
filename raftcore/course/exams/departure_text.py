"""Words a departure in the paper's terms: the values that decide it, and the two decisions.

An effect is one thing that a rule's call does (user_code/effects.py). `expected` has the effects of
Raft's own rule, and `actual` those of the changed rule.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Any

from raftcore.checks.format import describe_entry
from raftcore.cluster.client_calls import short_command
from raftcore.consensus.state import NodeState
from raftcore.user_code.effects import (
    LOWERED,
    NEW_ENTRIES,
    NEXT_ABOVE_MATCH,
    TIMER,
    Effects,
    field_effect,
)
from raftcore.vocabulary.basic_types import LEADER, Index, ServerId, Term
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
    Envelope,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import Session
from raftcore.vocabulary.wording import entries_text, join_with_and, log_text

ROLE = field_effect("role")
LOG_TERMS = "left entries with the terms:"
NEXT_INDEX = "left as nextIndex:"

MAIN_EFFECTS = "returned", ROLE, LOG_TERMS
"""If one of these differs, the other differences of the call usually follow from it."""

MAX_DECISIONS = 2

# ---- the values that decide a call


def describe_situation(server: ServerId, rule: str, arguments: tuple[Any, ...]) -> str:
    """What the server is asked, and the part of its state that Raft's rule reads."""
    me, request = arguments[0], arguments[-1]
    if not isinstance(me, NodeState):
        return _describe_repetition(server, me, request)
    subject = f"{server}, a {me.role.value} in term {me.current_term}"
    if me.role is LEADER:
        subject = f"{server}, the leader of term {me.current_term}"
    log = _describe_log([entry.term for entry in me.log.entries])
    state = f"{log} and commitIndex {me.commit_index}"
    match request:
        case RequestVote():
            vote = f"has voted for {me.voted_for}" if me.voted_for else "has not voted"
            return (
                f"{subject}, gets {_describe_message(request)} from {request.candidate_id}. It "
                f"{vote} in its term, and its own log ends at index {me.log.last_index} with term "
                f"{me.log.last_term}."
            )
        case RequestVoteReply():
            answer = "vote" if request.vote_granted else "refusal"
            votes = _describe_votes(sorted(me.votes))
            return (
                f"{subject}, has {votes}, and gets the {answer} of {request.voter_id} for term "
                f"{request.term}."
            )
        case AppendEntries():
            message = _describe_message(request)
            return f"{subject}, has {state}. It gets {message} from {request.leader_id}."
        case AppendEntriesReply():
            follower = request.follower_id
            return (
                f"{subject}, has {log}{_describe_progress(me, follower)}. It gets "
                f"{_describe_message(request)} from {follower}."
            )
        case ClientRequest():
            command = short_command(request.command)
            return f"{subject}, has {state}. It gets {command} from {request.client_id}."
        case str():
            return f"{subject}, has {state}{_describe_progress(me, request)}."
    if rule == "advance_commit_index":
        match_indexes = {peer: progress.match_index for peer, progress in me.progress.items()}
        return f"{subject}, has {state}. Its matchIndex is {_by_server(match_indexes)}."
    occasion = "wins" if rule == "start_leading" else "times out"
    return f"{subject}, {occasion} with {state}."


def _describe_repetition(server: ServerId, session: Session | None, entry: Entry) -> str:
    command = f"{describe_entry(entry)}, command number {entry.sequence_num}"
    memory = "It has no session for that client."
    if session:
        memory = f"The latest number in that client's session is {session.sequence_num}."
    return f"{server} is about to apply {command} of {entry.client_id}. {memory}"


def _describe_progress(me: NodeState, follower: ServerId) -> str:
    progress = me.progress.get(follower)
    if progress is None:
        return ""
    return (
        f", with nextIndex {progress.next_index} and matchIndex {progress.match_index} "
        f"for {follower}"
    )


def _describe_votes(voters: Sequence[ServerId]) -> str:
    if not voters:
        return "no votes"
    return f"the {'vote' if len(voters) == 1 else 'votes'} of {join_with_and(voters)}"


def _describe_log(terms: Sequence[Term]) -> str:
    return f"the log {log_text(terms)}" if terms else log_text(terms)


def _by_server(indexes: Mapping[ServerId, Index]) -> str:
    """Each server's index.

    >>> _by_server({"S1": 2, "S2": 0, "S3": 2})
    '2 for S1 and S3, 0 for S2'
    """
    servers_by_index = defaultdict(list)
    for server, index in indexes.items():
        servers_by_index[index].append(server)
    return ", ".join(
        f"{index} for {join_with_and(servers)}" for index, servers in servers_by_index.items()
    )


def _describe_message(message: object) -> str:
    match message:
        case RequestVote():
            return (
                f"a RequestVote (term {message.term}, lastLogIndex {message.last_log_index}, "
                f"lastLogTerm {message.last_log_term})"
            )
        case AppendEntries(prev_log_index=index):
            entries = "no entries"
            if message.entries:
                terms = log_text(entry.term for entry in message.entries)
                entries = f"{entries_text(index + 1, index + len(message.entries))}: {terms}"
            return (
                f"an AppendEntries (term {message.term}, prevLogIndex {index}, prevLogTerm "
                f"{message.prev_log_term}, {entries}, leaderCommit {message.leader_commit})"
            )
        case AppendEntriesReply(success=True):
            return f"a confirmation (term {message.term}, up to index {message.match_index})"
        case AppendEntriesReply():
            refused = f", prevLogIndex {message.prev_log_index}" if message.prev_log_index else ""
            return f"a refusal (term {message.term}{refused})"
        case RequestVoteReply():
            return f"a {'vote' if message.vote_granted else 'refusal'} (term {message.term})"
        case ClientReply():
            return f"the answer that the command has {'succeeded' if message.ok else 'failed'}"
    return f"a {type(message).__name__}"


# ---- what the two rules decide


def describe_decisions(
    server: ServerId,
    arguments: tuple[Any, ...],
    expected: Effects,
    actual: Effects,
    differing_effects: Sequence[str],
) -> str:
    """What the changed rule does, from the verb on, and what Raft would do; "" if not in words."""
    changed_decisions = _decisions(arguments, actual, expected)
    raft_decisions = _decisions(arguments, expected, actual)
    contrasts = {
        decision: raft_decisions[effect]
        for effect, decision in changed_decisions.items()
        if effect in differing_effects and raft_decisions.get(effect, decision) != decision
    }
    if not contrasts:
        return ""
    explains_the_rest = any(changed_decisions.get(effect) in contrasts for effect in MAIN_EFFECTS)
    decisions = list(contrasts)[: 1 if explains_the_rest else MAX_DECISIONS]
    return (
        f"makes {server} {' and '.join(decisions)}. "
        f"In Raft, it would {' and '.join(contrasts[decision] for decision in decisions)}."
    )


def _decisions(arguments: tuple[Any, ...], effects: Effects, other: Effects) -> dict[str, str]:
    """A verb phrase for each effect, the gravest first. `other` has those of the other rule."""
    me, request = arguments[0], arguments[-1]
    if not isinstance(me, NodeState):
        return {"returned": _describe_result(effects["returned"])}

    def value_of(field: str) -> Any:
        return effects.get(field_effect(field))

    role = effects[ROLE]
    vote = value_of("voted_for")
    log = _describe_log(effects[LOG_TERMS])
    has_same_log = effects[LOG_TERMS] == [entry.term for entry in me.log.entries]
    decisions = {
        "returned": _describe_reply(request, effects),
        ROLE: f"{'remain' if role is me.role else 'become'} {role.value}",
        field_effect("current_term"): _assign(
            "currentTerm", me.current_term, value_of("current_term")
        ),
        field_effect("voted_for"): _assign("votedFor", me.voted_for or "null", vote or "null"),
        LOG_TERMS: "leave its log as it is" if has_same_log else f"end up with {log}",
        field_effect("commit_index"): _assign(
            "commitIndex", me.commit_index, value_of("commit_index")
        ),
    }
    if effects[LOG_TERMS] == other[LOG_TERMS]:
        entries = effects[NEW_ENTRIES].entries
        decisions[NEW_ENTRIES] = f"store {join_with_and(map(describe_entry, entries))}"
    if votes := value_of("votes"):
        decisions[field_effect("votes")] = f"have {_describe_votes(votes)}"
    decisions |= _progress_decisions(me, effects, other)
    decisions["sent"] = _describe_sending(effects["sent"], other["sent"])
    for queue in ("reads", "leader_state.reads", "leader_state.early_reads"):
        decisions[field_effect(queue)] = decisions["returned"]
    if TIMER in effects:
        decisions[TIMER] = "reset its election timer" if effects[TIMER] else "let its timer run on"
    return decisions


def _assign(name: str, old_value: object, new_value: object) -> str:
    if new_value == old_value:
        return f"leave {name} at {old_value}"
    return f"set {name} to {new_value}"


def _progress_decisions(me: NodeState, effects: Effects, other: Effects) -> dict[str, str]:
    """The matchIndex and nextIndex of the followers on which the two rules disagree."""

    def describe(name: str, field: str, effect: str) -> str:
        other_indexes = other.get(effect, {})
        indexes = {
            peer: index
            for peer, index in effects.get(effect, {}).items()
            if index != other_indexes.get(peer, index)
        }
        old_indexes = {peer: getattr(me.progress.get(peer), field, None) for peer in indexes}
        if indexes == old_indexes:
            return f"leave {name} at {_by_server(indexes)}"
        return f"set {name} to {_by_server(indexes)}"

    match_index = field_effect("match_index")
    next_index_effects = NEXT_INDEX, LOWERED, NEXT_ABOVE_MATCH, field_effect("next_index")
    return {
        match_index: describe("matchIndex", "match_index", match_index),
        **dict.fromkeys(next_index_effects, describe("nextIndex", "next_index", NEXT_INDEX)),
    }


def _describe_sending(envelopes: Sequence[Envelope], other_envelopes: Sequence[Envelope]) -> str:
    """What is sent to the first receiver that gets other messages from the other rule."""
    for target in sorted({target for target, _ in (*envelopes, *other_envelopes)}):
        messages = [message for receiver, message in envelopes if receiver == target]
        other_messages = [message for receiver, message in other_envelopes if receiver == target]
        if messages != other_messages:
            text = join_with_and(map(_describe_message, messages)) if messages else "nothing"
            return f"send {target} {text}"
    return ""


def _describe_reply(request: object, effects: Effects) -> str:
    reply = effects["returned"]
    match reply:
        case RequestVoteReply():
            return "grant the vote" if reply.vote_granted else "refuse the vote"
        case AppendEntriesReply(success=True):
            return f"accept the request and confirm its log up to index {reply.match_index}"
        case ClientReply(is_answer=True):
            return "answer at once"
        case AppendEntriesReply() | ClientReply():
            return "refuse the request"
    if not isinstance(request, ClientRequest):
        return ""
    if request in effects[field_effect("reads")]:
        return "answer from its store at once"
    if request in effects.get(field_effect("leader_state.early_reads"), ()):
        return "wait until it has committed an entry of its own term"
    if any(read.request == request for read in effects.get(field_effect("leader_state.reads"), ())):
        return "wait until a majority has answered a heartbeat"
    return "append it to its log" if effects[NEW_ENTRIES].entries else "give no answer"


def _describe_result(result: Any) -> str:
    if result is None:
        return "apply the command"
    outcome = "succeeded" if result.ok else "failed"
    value = "" if result.value is None else f" with the result {result.value}"
    return f"skip the command and report that it has {outcome}{value}"
