package main

import (
	"bytes"
	"errors"
	"io"
	"time"

	"github.com/hashicorp/raft"
	"lab/lockstep"
	"lab/wire"
)

// A transport sends the library's RPCs as messages. The embedded Transport only supplies addresses.
type transport struct {
	raft.Transport
	requests chan raft.RPC
	replies  map[call]chan wire.Message
	round    uint64
}

// A call waits for a reply. Its id is the round of an AppendEntries, or a snapshot's last index.
type call struct {
	peer, reply string
	term, id    uint64
}

func newTransport(name string) *transport {
	_, addresses := raft.NewInmemTransport(raft.ServerAddress(name))
	return &transport{addresses, make(chan raft.RPC), map[call]chan wire.Message{}, 0}
}

func (t *transport) Consumer() <-chan raft.RPC { return t.requests }

func (t *transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// ---- the library calls another server

func (t *transport) RequestVote(peer raft.ServerID, _ raft.ServerAddress,
	args *raft.RequestVoteRequest, result *raft.RequestVoteResponse) error {
	reply, err := t.call(peer, "RequestVote", args.Term, 0, wire.Object{
		"candidate_id":   t.LocalAddr(),
		"last_log_index": args.LastLogIndex, "last_log_term": args.LastLogTerm,
	})
	result.Term, result.Granted = reply.Term, reply.VoteGranted
	return err
}

func (t *transport) AppendEntries(peer raft.ServerID, _ raft.ServerAddress,
	args *raft.AppendEntriesRequest, result *raft.AppendEntriesResponse) error {
	t.round++
	reply, err := t.call(peer, "AppendEntries", args.Term, t.round, wire.Object{
		"leader_id": t.LocalAddr(), "round": t.round, "leader_commit": args.LeaderCommitIndex,
		"prev_log_index": args.PrevLogEntry, "prev_log_term": args.PrevLogTerm,
		"entries": entriesOf(args.Entries),
	})
	result.Term, result.Success = reply.Term, reply.Success
	result.LastLog, result.NoRetryBackoff = args.PrevLogEntry, reply.ConflictIndex > 0
	if reply.ConflictIndex > 0 {
		result.LastLog = reply.ConflictIndex - 1
	}
	return err
}

func (t *transport) InstallSnapshot(peer raft.ServerID, _ raft.ServerAddress,
	args *raft.InstallSnapshotRequest, result *raft.InstallSnapshotResponse, data io.Reader) error {
	reply, err := t.call(peer, "InstallSnapshot", args.Term, args.LastLogIndex, wire.Object{
		"leader_id": t.LocalAddr(), "data": wire.Must(io.ReadAll(data)),
		"last_included_index": args.LastLogIndex, "last_included_term": args.LastLogTerm,
	})
	result.Term, result.Success = reply.Term, reply.LastIncludedIndex > 0
	return err
}

func (t *transport) call(peer raft.ServerID, kind string, term, id uint64,
	request wire.Object) (wire.Message, error) {
	key := call{string(peer), kind + "Reply", term, id}
	t.replies[key] = make(chan wire.Message, 1)
	defer delete(t.replies, key)
	request["type"], request["term"] = kind, term
	lockstep.Send(key.peer, request)
	select {
	case reply := <-t.replies[key]:
		return reply, nil
	case <-time.After(timeout):
		return wire.Message{}, errors.New("no reply")
	}
}

// deliver ends the call that a reply answers. A later term answers all calls of its kind.
func (t *transport) deliver(source string, reply wire.Message) {
	answeredCall := call{source, reply.Type, reply.Term, max(reply.Round, reply.LastIncludedIndex)}
	for key, channel := range t.replies {
		isRefused := key.peer == source && key.reply == reply.Type && key.term < reply.Term
		if (key == answeredCall || isRefused) && len(channel) == 0 {
			channel <- reply
		}
	}
}

// ---- another server calls the library

func (n *node) receive(source string, m wire.Message) {
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}
	me := lockstep.Start.ID
	reply := wire.Object{"type": m.Type + "Reply"}
	switch m.Type {
	case "RequestVote":
		result := n.ask(nil, &raft.RequestVoteRequest{
			RPCHeader: header, Term: m.Term, Candidate: []byte(source),
			LastLogIndex: m.LastLogIndex, LastLogTerm: m.LastLogTerm,
		}).(*raft.RequestVoteResponse)
		reply["term"], reply["voter_id"], reply["vote_granted"] = result.Term, me, result.Granted
	case "AppendEntries":
		result := n.ask(nil, &raft.AppendEntriesRequest{
			RPCHeader: header, Term: m.Term, Leader: []byte(source),
			PrevLogEntry: m.PrevLogIndex, PrevLogTerm: m.PrevLogTerm,
			Entries: logsOf(m.PrevLogIndex, m.Entries), LeaderCommitIndex: m.LeaderCommit,
		}).(*raft.AppendEntriesResponse)
		reply["term"], reply["follower_id"], reply["success"] = result.Term, me, result.Success
		if result.Success {
			reply["match_index"] = m.PrevLogIndex + uint64(len(m.Entries))
		} else if result.NoRetryBackoff {
			reply["conflict_index"] = result.LastLog + 1
		}
	case "InstallSnapshot":
		result := n.ask(m.Data, &raft.InstallSnapshotRequest{
			RPCHeader: header, Term: m.Term, Leader: []byte(source), SnapshotVersion: 1,
			LastLogIndex: m.LastIncludedIndex, LastLogTerm: m.LastIncludedTerm,
			Configuration: raft.EncodeConfiguration(n.members), ConfigurationIndex: 1,
			Size: int64(len(m.Data)),
		}).(*raft.InstallSnapshotResponse)
		reply["term"], reply["follower_id"], reply["last_included_index"] = result.Term, me, 0
		if result.Success {
			reply["last_included_index"] = m.LastIncludedIndex
			n.saveSnapshot(m.Snapshot)
		}
	default:
		n.transport.deliver(source, m)
		return
	}
	lockstep.Send(source, reply)
}

// ask passes a request to the library, and waits for its response. data is a snapshot's content.
func (n *node) ask(data []byte, request any) any {
	results := make(chan raft.RPCResponse, 1)
	n.transport.requests <- raft.RPC{Command: request, Reader: bytes.NewReader(data), RespChan: results}
	result := <-results
	return wire.Must(result.Response, result.Error)
}

func logsOf(prevIndex uint64, entries []wire.Entry) []*raft.Log {
	logs := make([]*raft.Log, len(entries))
	for i, entry := range entries {
		logs[i] = &raft.Log{Index: prevIndex + 1 + uint64(i), Term: entry.Term, Data: entry.Command}
		if string(entry.Command) == "null" {
			logs[i].Type = raft.LogNoop
		}
	}
	return logs
}

func entriesOf(logs []*raft.Log) []wire.Entry {
	entries := make([]wire.Entry, len(logs))
	for i, log := range logs {
		entries[i] = wire.Entry{Term: log.Term, Command: log.Data}
	}
	return entries
}
