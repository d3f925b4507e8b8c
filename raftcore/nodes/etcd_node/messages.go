package main

import (
	"encoding/json"
	"strconv"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

// etcd's heartbeat is a message of its own. It travels as an empty AppendEntries with this round,
// which no other leader reaches, and which comes back in the reply.
const heartbeatRound = 1 << 40

// A message has the fields of all the lab's messages, except for the name of the sender.
type message struct {
	Type          string
	Term          uint64
	NextTerm      uint64 `json:"next_term"`
	LastLogIndex  uint64 `json:"last_log_index"`
	LastLogTerm   uint64 `json:"last_log_term"`
	VoteGranted   bool   `json:"vote_granted"`
	PrevLogIndex  uint64 `json:"prev_log_index"`
	PrevLogTerm   uint64 `json:"prev_log_term"`
	Entries       []entry
	LeaderCommit  uint64 `json:"leader_commit"`
	Round         uint64
	Success       bool
	MatchIndex    uint64 `json:"match_index"`
	ConflictTerm  uint64 `json:"conflict_term"`
	ConflictIndex uint64 `json:"conflict_index"`
	snapshot
}

type entry struct {
	Term    uint64          `json:"term"`
	Command json.RawMessage `json:"command"`
}

type snapshot struct {
	LastIncludedIndex uint64 `json:"last_included_index"`
	LastIncludedTerm  uint64 `json:"last_included_term"`
	Data              []byte `json:"data"`
}

// ---- from the lab to etcd

func (it message) forEtcd(source uint64, members pb.ConfState) pb.Message {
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
			m.Reject, m.Index, m.RejectHint = true, it.PrevLogIndex, it.followersLastIndex()
		}
	case "InstallSnapshot":
		m.Type, m.Snapshot = pb.MsgSnap, it.snapshot.forEtcd(members)
	case "InstallSnapshotReply":
		m.Type, m.Index = pb.MsgAppResp, it.LastIncludedIndex
	}
	return m
}

// followersLastIndex is etcd's only hint in a refusal. Without it, the leader goes back by one.
func (it message) followersLastIndex() uint64 {
	if it.ConflictTerm == 0 && it.ConflictIndex > 0 {
		return it.ConflictIndex - 1
	}
	return it.PrevLogIndex
}

func (it snapshot) forEtcd(members pb.ConfState) pb.Snapshot {
	return pb.Snapshot{Data: it.Data, Metadata: pb.SnapshotMetadata{
		Index: it.LastIncludedIndex, Term: it.LastIncludedTerm, ConfState: members,
	}}
}

func entriesForEtcd(prevIndex uint64, entries []entry) []pb.Entry {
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
	return must(strconv.ParseUint(name[1:], 10, 64))
}

// ---- from etcd to the lab

// messageOfEtcd translates m. If that is a reply, it answers the request.
func (n *node) messageOfEtcd(m pb.Message, request message) object {
	me := nameOf(m.From)
	switch m.Type {
	case pb.MsgVote:
		return object{"type": "RequestVote", "term": m.Term, "candidate_id": me,
			"last_log_index": m.Index, "last_log_term": m.LogTerm}
	case pb.MsgVoteResp:
		return object{"type": "RequestVoteReply", "term": m.Term, "voter_id": me,
			"vote_granted": !m.Reject}
	case pb.MsgPreVote:
		return object{"type": "PreVote", "next_term": m.Term, "candidate_id": me,
			"last_log_index": m.Index, "last_log_term": m.LogTerm}
	case pb.MsgPreVoteResp:
		return object{"type": "PreVoteReply", "term": n.disk.hardState.Term, "voter_id": me,
			"next_term": request.NextTerm, "vote_granted": !m.Reject}
	case pb.MsgApp:
		return appendEntries(m)
	case pb.MsgHeartbeat:
		return n.heartbeat(m)
	case pb.MsgAppResp, pb.MsgHeartbeatResp:
		return replyToLeader(m, request)
	case pb.MsgSnap:
		it := snapshotOfEtcd(m.Snapshot)
		return object{"type": "InstallSnapshot", "term": m.Term, "leader_id": me, "data": it.Data,
			"last_included_index": it.LastIncludedIndex, "last_included_term": it.LastIncludedTerm}
	}
	panic("the lab has no message for " + m.Type.String())
}

func appendEntries(m pb.Message) object {
	return object{"type": "AppendEntries", "term": m.Term, "leader_id": nameOf(m.From),
		"prev_log_index": m.Index, "prev_log_term": m.LogTerm,
		"entries": entriesOfEtcd(m.Entries), "leader_commit": m.Commit}
}

// etcd's heartbeat has only a commit index, and the follower is known to have that entry. So that
// is the previous entry for other Rafts, or index 0 if the leader has compacted it away.
func (n *node) heartbeat(m pb.Message) object {
	if m.Commit+1 >= must(n.disk.FirstIndex()) {
		m.Index, m.LogTerm = m.Commit, must(n.disk.Term(m.Commit))
	}
	it := appendEntries(m)
	it["round"] = heartbeatRound
	return it
}

func replyToLeader(m pb.Message, request message) object {
	it := object{"type": "AppendEntriesReply", "term": m.Term, "follower_id": nameOf(m.From)}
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

func snapshotOfEtcd(it pb.Snapshot) snapshot {
	return snapshot{it.Metadata.Index, it.Metadata.Term, it.Data}
}

func entriesOfEtcd(entries []pb.Entry) []entry {
	result := make([]entry, len(entries))
	for i, it := range entries {
		result[i] = entry{it.Term, it.Data}
	}
	return result
}

func nameOf(id uint64) string {
	if id == raft.None {
		return ""
	}
	return "S" + strconv.FormatUint(id, 10)
}
