package main

import (
	"strconv"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
	"lab/wire"
)

// etcd's heartbeat is a message of its own. It travels as an empty AppendEntries with this round,
// which no other leader reaches, and which comes back in the reply.
const heartbeatRound = 1 << 40

// ---- from the lab to etcd

func messageForEtcd(it wire.Message, source uint64, members pb.ConfState) pb.Message {
	m := pb.Message{From: source, Term: it.Term}
	switch it.Type {
	case "RequestVote":
		m.Type, m.Index, m.LogTerm = pb.MsgVote, it.LastLogIndex, it.LastLogTerm
	case "RequestVoteReply":
		m.Type, m.Reject = pb.MsgVoteResp, !it.VoteGranted
	case "PreVote":
		m.Type, m.Index, m.LogTerm = pb.MsgPreVote, it.LastLogIndex, it.LastLogTerm
		m.Term = it.NextTerm
	case "PreVoteReply":
		m.Type, m.Reject = pb.MsgPreVoteResp, !it.VoteGranted
		if it.VoteGranted {
			m.Term = it.NextTerm
		}
	case "AppendEntries":
		m.Type, m.Index, m.LogTerm = pb.MsgApp, it.PrevLogIndex, it.PrevLogTerm
		m.Entries, m.Commit = entriesForEtcd(it.PrevLogIndex, it.Entries), it.LeaderCommit
		if it.Round == heartbeatRound {
			m.Type = pb.MsgHeartbeat
		}
	case "AppendEntriesReply":
		m.Type, m.Index = pb.MsgAppResp, it.MatchIndex
		if it.Round == heartbeatRound {
			m.Type = pb.MsgHeartbeatResp
		} else if !it.Success && it.PrevLogIndex > 0 { // with 0, it refuses an earlier term
			m.Reject, m.Index, m.RejectHint = true, it.PrevLogIndex, followersLastIndex(it)
		}
	case "InstallSnapshot":
		m.Type, m.Snapshot = pb.MsgSnap, snapshotForEtcd(it.Snapshot, members)
	case "InstallSnapshotReply":
		m.Type, m.Index = pb.MsgAppResp, it.LastIncludedIndex
	}
	return m
}

// followersLastIndex is etcd's only hint in a refusal. Without it, the leader goes back by one.
func followersLastIndex(it wire.Message) uint64 {
	if it.ConflictTerm == 0 && it.ConflictIndex > 0 {
		return it.ConflictIndex - 1
	}
	return it.PrevLogIndex
}

func snapshotForEtcd(it wire.Snapshot, members pb.ConfState) pb.Snapshot {
	return pb.Snapshot{Data: it.Data, Metadata: pb.SnapshotMetadata{
		Index: it.LastIncludedIndex, Term: it.LastIncludedTerm, ConfState: members,
	}}
}

func entriesForEtcd(prevIndex uint64, entries []wire.Entry) []pb.Entry {
	result := make([]pb.Entry, len(entries))
	for i, it := range entries {
		result[i] = pb.Entry{Index: prevIndex + 1 + uint64(i), Term: it.Term}
		if string(it.Command) != "null" {
			result[i].Data = it.Command
		}
	}
	return result
}

// idOf is 3 for "S3".
func idOf(name string) uint64 {
	if name == "" {
		return raft.None
	}
	return wire.Must(strconv.ParseUint(name[1:], 10, 64))
}

// ---- from etcd to the lab

// messageOfEtcd translates m. If that is a reply, it answers the request.
func (n *node) messageOfEtcd(m pb.Message, request wire.Message) wire.Object {
	me := nameOf(m.From)
	switch m.Type {
	case pb.MsgVote:
		return wire.Object{"type": "RequestVote", "term": m.Term, "candidate_id": me,
			"last_log_index": m.Index, "last_log_term": m.LogTerm}
	case pb.MsgVoteResp:
		return wire.Object{"type": "RequestVoteReply", "term": m.Term, "voter_id": me,
			"vote_granted": !m.Reject}
	case pb.MsgPreVote:
		return wire.Object{"type": "PreVote", "next_term": m.Term, "candidate_id": me,
			"last_log_index": m.Index, "last_log_term": m.LogTerm}
	case pb.MsgPreVoteResp:
		return wire.Object{"type": "PreVoteReply", "term": n.disk.hardState.Term, "voter_id": me,
			"next_term": request.NextTerm, "vote_granted": !m.Reject}
	case pb.MsgApp:
		return appendEntries(m)
	case pb.MsgHeartbeat:
		return n.heartbeat(m)
	case pb.MsgAppResp, pb.MsgHeartbeatResp:
		return replyToLeader(m, request)
	case pb.MsgSnap:
		it := snapshotOfEtcd(m.Snapshot)
		return wire.Object{"type": "InstallSnapshot", "term": m.Term, "leader_id": me, "data": it.Data,
			"last_included_index": it.LastIncludedIndex, "last_included_term": it.LastIncludedTerm}
	}
	panic("the lab has no message for " + m.Type.String())
}

func appendEntries(m pb.Message) wire.Object {
	return wire.Object{"type": "AppendEntries", "term": m.Term, "leader_id": nameOf(m.From),
		"prev_log_index": m.Index, "prev_log_term": m.LogTerm,
		"entries": entriesOfEtcd(m.Entries), "leader_commit": m.Commit}
}

// etcd's heartbeat has only a commit index, and the follower is known to have that entry. So that
// is the previous entry for other Rafts, or index 0 if the leader has compacted it away.
func (n *node) heartbeat(m pb.Message) wire.Object {
	if m.Commit+1 >= wire.Must(n.disk.FirstIndex()) {
		m.Index, m.LogTerm = m.Commit, wire.Must(n.disk.Term(m.Commit))
	}
	it := appendEntries(m)
	it["round"] = heartbeatRound
	return it
}

func replyToLeader(m pb.Message, request wire.Message) wire.Object {
	it := wire.Object{"type": "AppendEntriesReply", "term": m.Term, "follower_id": nameOf(m.From)}
	switch {
	case request.Type == "InstallSnapshot":
		it["type"], it["last_included_index"] = "InstallSnapshotReply", m.Index
	case request.Term < m.Term: // etcd refuses this by its term alone
		it["success"] = false
	case m.Reject:
		it["success"], it["conflict_index"] = false, m.RejectHint+1
	case m.Type == pb.MsgHeartbeatResp:
		it["success"], it["match_index"] = true, request.PrevLogIndex
	default:
		it["success"], it["match_index"] = true, m.Index
	}
	return it
}

func snapshotOfEtcd(it pb.Snapshot) wire.Snapshot {
	return wire.Snapshot{
		LastIncludedIndex: it.Metadata.Index, LastIncludedTerm: it.Metadata.Term, Data: it.Data,
	}
}

func entryOfEtcd(it pb.Entry) wire.Entry { return wire.Entry{Term: it.Term, Command: it.Data} }

func entriesOfEtcd(entries []pb.Entry) []wire.Entry {
	result := make([]wire.Entry, len(entries))
	for i, it := range entries {
		result[i] = entryOfEtcd(it)
	}
	return result
}

func nameOf(id uint64) string {
	if id == raft.None {
		return ""
	}
	return "S" + strconv.FormatUint(id, 10)
}
