// This program makes etcd's Raft library a node of the lab (docs/your_raft/reference/implementations.md).
//
// The library decides everything. This file has the steps and the disk, clock.go the timers, and
// messages.go translates between etcd's messages and those of the paper.
package main

import (
	"log"
	"math"
	"runtime"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
	"go.etcd.io/etcd/raft/tracker"
	"lab/wire"
)

// The lab shows a server that asks for pre-votes as a follower.
var roles = map[raft.StateType]string{
	raft.StateFollower:     "follower",
	raft.StatePreCandidate: "follower",
	raft.StateCandidate:    "candidate",
	raft.StateLeader:       "leader",
}

// A storage is etcd's copy of the disk. The members are fixed, so no entry names them.
type storage struct {
	*raft.MemoryStorage
	hardState pb.HardState
	members   pb.ConfState
}

func (s *storage) InitialState() (pb.HardState, pb.ConfState, error) {
	return s.hardState, s.members, nil
}

type node struct {
	raft  *raft.RawNode
	disk  *storage
	clock *clock
}

func main() {
	runtime.GOMAXPROCS(1) // further threads would only spin between the steps
	log.SetFlags(0)
	defer func() {
		if problem := recover(); problem != nil {
			log.Fatal("panic: ", problem) // a stack has addresses, which differ in each run
		}
	}()
	in := wire.Read()
	for n := start(in); ; in = wire.Read() {
		wire.Write(n.step(in))
	}
}

func start(in wire.Input) *node {
	disk := &storage{
		MemoryStorage: raft.NewMemoryStorage(),
		hardState:     pb.HardState{Term: in.Saved.CurrentTerm, Vote: idOf(in.Saved.VotedFor)},
	}
	for _, name := range append(in.Peers, in.ID) {
		disk.members.Voters = append(disk.members.Voters, idOf(name))
	}
	if snapshot := in.Saved.Snapshot; snapshot != nil {
		wire.Check(disk.ApplySnapshot(snapshotForEtcd(*snapshot, disk.members)))
		disk.hardState.Commit = snapshot.LastIncludedIndex // the lab saves no commit index
	}
	wire.Check(disk.Append(entriesForEtcd(disk.hardState.Commit, in.Saved.Entries)))
	settings := &raft.Config{
		ID:              idOf(in.ID),
		ElectionTick:    int(math.Ceil(in.Config.ElectionTimeoutMs[0])),
		HeartbeatTick:   int(in.Config.HeartbeatMs),
		PreVote:         in.Config.PreVote,
		CheckQuorum:     in.Config.CheckQuorum,
		Storage:         disk,
		MaxSizePerMsg:   1 << 20, // these two limits are those of the etcd server
		MaxInflightMsgs: 512,
		Logger:          &raft.DefaultLogger{Logger: log.Default()},
	}
	rawNode := wire.Must(raft.NewRawNode(settings))
	return &node{rawNode, disk, newClock(rawNode, settings, in)}
}

func (n *node) step(in wire.Input) (out wire.Output) {
	n.clock.catchUp(in.NowMs)
	switch in.Type {
	case "message":
		wire.Check(n.raft.Step(messageForEtcd(in.Message, idOf(in.Source), n.disk.members)))
	case "timer":
		n.clock.fire(in.Name)
	case "command":
		wire.Check(n.raft.Propose(in.Command))
	case "snapshot":
		out.Save = append(out.Save, n.compact(in.Snapshot))
	}
	for n.raft.HasReady() {
		n.handle(n.raft.Ready(), in.Message, &out)
	}
	out.State = n.report()
	out.Timers = n.clock.timers(in.NowMs)
	return out
}

// handle saves, sends and applies what etcd asks for. The request is the message of this step.
func (n *node) handle(ready raft.Ready, request wire.Message, out *wire.Output) {
	current, previous := ready.HardState, n.disk.hardState
	if !raft.IsEmptyHardState(current) && (current.Term != previous.Term || current.Vote != previous.Vote) {
		n.disk.hardState = current
		out.Save = append(out.Save, wire.Object{
			"type": "term_and_vote", "current_term": current.Term, "voted_for": nameOf(current.Vote),
		})
	}
	if !raft.IsEmptySnap(ready.Snapshot) {
		wire.Check(n.disk.ApplySnapshot(ready.Snapshot))
		out.Save = append(out.Save, wire.Object{
			"type": "snapshot", "snapshot": snapshotOfEtcd(ready.Snapshot), "entries": []wire.Entry{},
		})
	}
	if entries := ready.Entries; len(entries) > 0 {
		wire.Check(n.disk.Append(entries))
		out.Save = append(out.Save, wire.Object{
			"type": "entries", "first_index": entries[0].Index, "entries": entriesOfEtcd(entries),
		})
	}
	for _, message := range ready.Messages {
		translation := n.messageOfEtcd(message, request)
		out.Send = append(out.Send, wire.Object{"target": nameOf(message.To), "message": translation})
		if message.Type == pb.MsgSnap {
			// Without this report, etcd would wait for ever if the snapshot is lost.
			n.raft.ReportSnapshot(message.To, raft.SnapshotFinish)
		}
	}
	for _, entry := range ready.CommittedEntries {
		out.Apply = append(out.Apply, wire.Object{"index": entry.Index, "entry": entryOfEtcd(entry)})
	}
	n.raft.Advance(ready)
}

// compact replaces the beginning of the log by the store's snapshot, and returns what to save.
func (n *node) compact(snapshot wire.Snapshot) wire.Object {
	index := snapshot.LastIncludedIndex
	wire.Must(n.disk.CreateSnapshot(index, &n.disk.members, snapshot.Data))
	wire.Check(n.disk.Compact(index))
	var laterEntries []pb.Entry
	if last := wire.Must(n.disk.LastIndex()); last > index {
		laterEntries = wire.Must(n.disk.Entries(index+1, last+1, math.MaxUint64))
	}
	return wire.Object{"type": "snapshot", "snapshot": snapshot, "entries": entriesOfEtcd(laterEntries)}
}

func (n *node) report() wire.State {
	status := n.raft.BasicStatus()
	state := wire.State{
		Role:         roles[status.RaftState],
		CurrentTerm:  status.Term,
		VotedFor:     nameOf(status.Vote),
		LeaderID:     nameOf(status.Lead),
		CommitIndex:  status.Commit,
		LastLogIndex: wire.Must(n.disk.LastIndex()),
	}
	if status.RaftState == raft.StateLeader {
		state.NextIndex, state.MatchIndex = map[string]uint64{}, map[string]uint64{}
		n.raft.WithProgress(func(id uint64, _ raft.ProgressType, progress tracker.Progress) {
			if id != status.ID {
				state.NextIndex[nameOf(id)], state.MatchIndex[nameOf(id)] = progress.Next, progress.Match
			}
		})
	}
	return state
}
