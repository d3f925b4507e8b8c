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

func messageForEtcd(message wire.Message, source uint64, members pb.ConfState) pb.Message {
	m := pb.Message{From: source, Term: message.Term}
	switch message.Type {
	case "RequestVote":
		m.Type, m.Index, m.LogTerm = pb.MsgVote, message.LastLogIndex, message.LastLogTerm
	case "RequestVoteReply":
		m.Type, m.Reject = pb.MsgVoteResp, !message.VoteGranted
	case "PreVote":
		m.Type, m.Index, m.LogTerm = pb.MsgPreVote, message.LastLogIndex, message.LastLogTerm
		m.Term = message.NextTerm
	case "PreVoteReply":
		m.Type, m.Reject = pb.MsgPreVoteResp, !message.VoteGranted
		if message.VoteGranted {
			m.Term = message.NextTerm
		}
	case "AppendEntries":
		m.Type, m.Index, m.LogTerm = pb.MsgApp, message.PrevLogIndex, message.PrevLogTerm
		m.Entries, m.Commit = entriesForEtcd(message.PrevLogIndex, message.Entries), message.LeaderCommit
		if message.Round == heartbeatRound {
			m.Type = pb.MsgHeartbeat
		}
	case "AppendEntriesReply":
		m.Type, m.Index = pb.MsgAppResp, message.MatchIndex
		if message.Round == heartbeatRound {
			m.Type = pb.MsgHeartbeatResp
		} else if !message.Success && message.PrevLogIndex > 0 { // with 0, it refuses an earlier term
			m.Reject, m.Index, m.RejectHint = true, message.PrevLogIndex, followersLastIndex(message)
		}
	case "InstallSnapshot":
		m.Type, m.Snapshot = pb.MsgSnap, snapshotForEtcd(message.Snapshot, members)
	case "InstallSnapshotReply":
		m.Type, m.Index = pb.MsgAppResp, message.LastIncludedIndex
	}
	return m
}

// followersLastIndex is etcd's only hint in a refusal. Without it, the leader goes back by one.
func followersLastIndex(reply wire.Message) uint64 {
	if reply.ConflictTerm == 0 && reply.ConflictIndex > 0 {
		return reply.ConflictIndex - 1
	}
	return reply.PrevLogIndex
}

func snapshotForEtcd(snapshot wire.Snapshot, members pb.ConfState) pb.Snapshot {
	return pb.Snapshot{Data: snapshot.Data, Metadata: pb.SnapshotMetadata{
		Index: snapshot.LastIncludedIndex, Term: snapshot.LastIncludedTerm, ConfState: members,
	}}
}

func entriesForEtcd(prevIndex uint64, entries []wire.Entry) []pb.Entry {
	etcdEntries := make([]pb.Entry, len(entries))
	for i, entry := range entries {
		etcdEntries[i] = pb.Entry{Index: prevIndex + 1 + uint64(i), Term: entry.Term}
		if string(entry.Command) != "null" {
			etcdEntries[i].Data = entry.Command
		}
	}
	return etcdEntries
}

// idOf converts a server's name to etcd's id, such as "S3" to 3.
func idOf(name string) uint64 {
	if name == "" {
		return raft.None
	}
	return wire.Must(strconv.ParseUint(name[1:], 10, 64))
}

// ---- from etcd to the lab

// messageOfEtcd translates m to the lab's form. If m is a reply, request is what it answers.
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
		snapshot := snapshotOfEtcd(m.Snapshot)
		return wire.Object{"type": "InstallSnapshot", "term": m.Term, "leader_id": me, "data": snapshot.Data,
			"last_included_index": snapshot.LastIncludedIndex, "last_included_term": snapshot.LastIncludedTerm}
	}
	panic("the lab has no message for " + m.Type.String())
}

func appendEntries(m pb.Message) wire.Object {
	return wire.Object{"type": "AppendEntries", "term": m.Term, "leader_id": nameOf(m.From),
		"prev_log_index": m.Index, "prev_log_term": m.LogTerm,
		"entries": entriesOfEtcd(m.Entries), "leader_commit": m.Commit}
}

// heartbeat translates etcd's heartbeat, which has only a commit index. The follower is known to
// have that entry, so it serves as the previous entry. Index 0 serves if it has been compacted.
func (n *node) heartbeat(m pb.Message) wire.Object {
	if m.Commit+1 >= wire.Must(n.disk.FirstIndex()) {
		m.Index, m.LogTerm = m.Commit, wire.Must(n.disk.Term(m.Commit))
	}
	request := appendEntries(m)
	request["round"] = heartbeatRound
	return request
}

func replyToLeader(m pb.Message, request wire.Message) wire.Object {
	reply := wire.Object{"type": "AppendEntriesReply", "term": m.Term, "follower_id": nameOf(m.From)}
	switch {
	case request.Type == "InstallSnapshot":
		reply["type"], reply["last_included_index"] = "InstallSnapshotReply", m.Index
	case request.Term < m.Term: // etcd refuses this by its term alone
		reply["success"] = false
	case m.Reject:
		reply["success"], reply["conflict_index"] = false, m.RejectHint+1
	case m.Type == pb.MsgHeartbeatResp:
		reply["success"], reply["match_index"] = true, request.PrevLogIndex
	default:
		reply["success"], reply["match_index"] = true, m.Index
	}
	return reply
}

func snapshotOfEtcd(snapshot pb.Snapshot) wire.Snapshot {
	return wire.Snapshot{
		LastIncludedIndex: snapshot.Metadata.Index, LastIncludedTerm: snapshot.Metadata.Term, Data: snapshot.Data,
	}
}

func entryOfEtcd(entry pb.Entry) wire.Entry { return wire.Entry{Term: entry.Term, Command: entry.Data} }

func entriesOfEtcd(entries []pb.Entry) []wire.Entry {
	labEntries := make([]wire.Entry, len(entries))
	for i, entry := range entries {
		labEntries[i] = entryOfEtcd(entry)
	}
	return labEntries
}

func nameOf(id uint64) string {
	if id == raft.None {
		return ""
	}
	return "S" + strconv.FormatUint(id, 10)
}
