"""Words what a rule was given, with the paper's names: its request, and the server's state."""

from typing import Any

from raftcore.consensus.state import NodeState
from raftcore.statemachine.display_text import short_command
from raftcore.statemachine.sentence_text import describe_entry
from raftcore.user_code.rules.value_text import (
    indexes_in_words,
    log_in_words,
    message_in_words,
    votes_in_words,
)
from raftcore.vocabulary.basic_types import LEADER, ServerId
from raftcore.vocabulary.commands import Get
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientRequest,
    Entry,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import Session


def describe_situation(server: ServerId, rule: str, me: Any, request: Any) -> str:
    """What the server is asked, and the part of its state that Raft's rule reads."""
    if not isinstance(me, NodeState):
        return _describe_repetition(server, me, request)
    subject = f"{server}, a {me.role.value} in term {me.current_term}"
    if me.role is LEADER:
        subject = f"{server}, the leader of term {me.current_term}"
    log = log_in_words([entry.term for entry in me.log.entries])
    state = f"{log} and commitIndex {me.commit_index}"
    match request:
        case RequestVote():
            vote = f"has voted for {me.voted_for}" if me.voted_for else "has not voted"
            return (
                f"{subject}, gets {message_in_words(request)} from {request.candidate_id}. It "
                f"{vote} in its term, and its own log ends at index {me.log.last_index} with term "
                f"{me.log.last_term}."
            )
        case RequestVoteReply():
            answer = "vote" if request.vote_granted else "refusal"
            votes = votes_in_words(sorted(me.votes))
            return (
                f"{subject}, has {votes}, and gets the {answer} of {request.voter_id} for term "
                f"{request.term}."
            )
        case AppendEntries():
            message = message_in_words(request)
            return f"{subject}, has {state}. It gets {message} from {request.leader_id}."
        case AppendEntriesReply():
            follower = request.follower_id
            return (
                f"{subject}, has {log}{_describe_progress(me, follower)}. It gets "
                f"{message_in_words(request)} from {follower}."
            )
        case ClientRequest():
            command = request.command
            if isinstance(command, Get):  # All reads of such a run have the same mode.
                command = Get(command.key)
            text = short_command(command)
            return f"{subject}, has {state}. It gets {text} from {request.client_id}."
        case str():
            return f"{subject}, has {state}{_describe_progress(me, request)}."
    if rule == "advance_commit_index":
        match_indexes = {peer: progress.match_index for peer, progress in me.progress.items()}
        next_indexes = {peer: progress.next_index for peer, progress in me.progress.items()}
        return (  # A changed rule may read either.
            f"{subject}, has {state}. Its matchIndex is {indexes_in_words(match_indexes)}. "
            f"Its nextIndex is {indexes_in_words(next_indexes)}."
        )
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
