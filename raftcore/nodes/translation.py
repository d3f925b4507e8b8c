"""Converts between the messages of a node and those of the network, without losing anything that
the receiver needs.
"""

from collections.abc import Iterable
from typing import assert_never

from raftcore.nodes import protocol as node
from raftcore.vocabulary import extension_messages as ext
from raftcore.vocabulary import messages as lab
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.membership import Configuration


def entries_for_node(entries: Iterable[lab.Entry]) -> list[node.Entry]:
    """A no-op of the built-in Raft has a time, so a node gets it as a command."""
    return [
        node.Entry(it.term)
        if it.command is None and not it.at_ms
        else node.Entry(
            it.term,
            node.ClientCommand(it.client_id, it.sequence_num, it.session_id, it.at_ms, it.command),
        )
        for it in entries
    ]


def entry_of_node(entry: node.Entry) -> lab.Entry:
    it = entry.command
    if it is None:
        return lab.Entry(entry.term)
    return lab.Entry(
        entry.term, it.operation, it.client_id, it.sequence_num, it.session_id, it.at_ms
    )


def message_for_node(it: lab.Rpc) -> tuple[ServerId, node.Message] | None:
    """The sender and the message; None for one that nodes don't know."""
    match it:
        case lab.AppendEntries():
            return it.leader_id, node.AppendEntries(
                it.term,
                it.leader_id,
                it.prev_log_index,
                it.prev_log_term,
                entries_for_node(it.entries),
                it.leader_commit,
                it.round,
            )
        case lab.AppendEntriesReply():
            return it.follower_id, node.AppendEntriesReply(
                it.term,
                it.follower_id,
                it.success,
                it.match_index,
                it.conflict_term,
                it.conflict_index,
                it.prev_log_index,
                it.round,
            )
        case lab.RequestVote():
            return it.candidate_id, node.RequestVote(
                it.term, it.candidate_id, it.last_log_index, it.last_log_term
            )
        case lab.RequestVoteReply():
            return it.voter_id, node.RequestVoteReply(it.term, it.voter_id, it.vote_granted)
        case ext.PreVote():
            return it.candidate_id, node.PreVote(
                it.next_term, it.candidate_id, it.last_log_index, it.last_log_term
            )
        case ext.PreVoteReply():
            return it.voter_id, node.PreVoteReply(
                it.term, it.next_term, it.voter_id, it.vote_granted
            )
        case ext.InstallSnapshot():
            if it.offset or not it.done:  # a live leader sends a very large one in chunks
                return None
            return it.leader_id, node.InstallSnapshot(
                it.term, it.leader_id, it.last_included_index, it.last_included_term, it.data
            )
        case ext.InstallSnapshotReply():
            return it.follower_id, node.InstallSnapshotReply(
                it.term, it.follower_id, it.last_included_index
            )
        case ext.TimeoutNow():
            return None
        case _:
            assert_never(it)


def message_of_node(
    it: node.Message, request: lab.Rpc | None, configuration: Configuration
) -> tuple[ServerId, lab.Rpc]:
    """The sender that the message names, and the message.

    request: what its target has sent in this step. As in an RPC, a reply gets the fields that
    identify its request. One of a later term does not: the built-in Raft would count it as an
    answer in that term.
    """
    match it:
        case node.AppendEntries():
            return it.leader_id, lab.AppendEntries(
                it.term,
                it.leader_id,
                it.prev_log_index,
                it.prev_log_term,
                tuple(map(entry_of_node, it.entries)),
                it.leader_commit,
                it.round,
            )
        case node.AppendEntriesReply():
            index, heard = it.prev_log_index, it.round
            if type(request) is lab.AppendEntries:
                if request.term == it.term:  # what the node has set may be of an earlier request
                    index, heard = index or request.prev_log_index, heard or request.round
                elif request.term < it.term and not it.success:
                    index = heard = 0
            return it.follower_id, lab.AppendEntriesReply(
                it.term,
                it.follower_id,
                it.success,
                it.match_index,
                index,
                it.conflict_term,
                it.conflict_index,
                None,
                heard,
            )
        case node.RequestVote():
            return it.candidate_id, lab.RequestVote(
                it.term, it.candidate_id, it.last_log_index, it.last_log_term
            )
        case node.RequestVoteReply():
            return it.voter_id, lab.RequestVoteReply(it.term, it.voter_id, it.vote_granted)
        case node.PreVote():
            return it.candidate_id, ext.PreVote(
                it.next_term, it.candidate_id, it.last_log_index, it.last_log_term
            )
        case node.PreVoteReply():
            asked_ms = request.asked_ms if type(request) is ext.PreVote else 0.0
            return it.voter_id, ext.PreVoteReply(
                it.term, it.next_term, it.voter_id, it.vote_granted, None, asked_ms
            )
        case node.InstallSnapshot():
            index, term = it.last_included_index, it.last_included_term
            return it.leader_id, ext.InstallSnapshot(
                it.term, it.leader_id, index, term, configuration, 0, it.data, True
            )
        case node.InstallSnapshotReply():
            index = it.last_included_index
            heard = (
                request.round
                if isinstance(request, ext.InstallSnapshot) and request.term == it.term
                else 0
            )
            return it.follower_id, ext.InstallSnapshotReply(
                it.term, it.follower_id, index, 0, index > 0, heard
            )
        case _:
            assert_never(it)
