// This program makes hashicorp/raft a node of the lab (docs/your_raft/reference/implementations.md).
//
// The library decides everything. This file has the steps, the disk and the state machine, and
// transport.go turns the library's calls into the messages of the paper.
package main

import (
	"io"
	"reflect"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"lab/lockstep"
	"lab/wire"
)

// timeout is the library's default election timeout. The node's clock is sped up so that this
// equals the lab's shortest election timeout.
const timeout = time.Second

var roles = map[raft.RaftState]string{
	raft.Follower: "follower", raft.Candidate: "candidate", raft.Leader: "leader",
}

type node struct {
	raft      *raft.Raft
	members   raft.Configuration
	transport *transport
	snapshots *raft.InmemSnapshotStore
	disk      disk
	machine   machine

	snapshotIndex, lastApplied uint64
}

func main() {
	rate := float64(timeout.Milliseconds()) / lockstep.Start.Config.ElectionTimeoutMs[0]
	lockstep.Run(&node{}, rate)
}

func (n *node) Handle(in wire.Input) {
	switch in.Type {
	case "start":
		n.load(in)
		n.raft = wire.Must(raft.NewRaft(
			settings(in), &n.machine, n.disk, n.disk, n.snapshots, n.transport))
	case "message":
		n.receive(in.Source, in.Message)
	case "command":
		n.raft.Apply(in.Command, 0)
	case "snapshot":
		// The library takes a snapshot only up to the last command that it has applied.
		if in.Snapshot.LastIncludedIndex == n.machine.lastIndex {
			n.machine.offered = in.Snapshot.Data
			wire.Check(n.raft.Snapshot().Error())
			n.saveSnapshot(in.Snapshot)
		}
	}
}

func settings(in wire.Input) *raft.Config {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(in.ID)
	config.LeaderLeaseTimeout = timeout
	heartbeat := in.Config.HeartbeatMs / in.Config.ElectionTimeoutMs[0]
	config.CommitTimeout = time.Duration(heartbeat * float64(timeout))
	config.TrailingLogs = 0                        // the lab's disk has no entries before a snapshot
	config.SnapshotInterval = 100 * 24 * time.Hour // only the lab's store triggers snapshots
	noTime := "raft"                               // a format without digits
	config.Logger = hclog.New(&hclog.LoggerOptions{Level: hclog.Warn, TimeFormat: noTime})
	return config
}

// load gives the library what was saved. The members are in its snapshot, even in an empty one up
// to index 0, so that they take no index in the log.
func (n *node) load(in wire.Input) {
	names := append(in.Peers, in.ID)
	slices.Sort(names)
	for _, name := range names {
		server := raft.Server{ID: raft.ServerID(name), Address: raft.ServerAddress(name)}
		n.members.Servers = append(n.members.Servers, server)
	}
	n.transport = newTransport(in.ID)
	n.snapshots = raft.NewInmemSnapshotStore()
	store := raft.NewInmemStore()
	n.disk = disk{store}
	var snapshot wire.Snapshot
	if in.Saved.Snapshot != nil {
		snapshot = *in.Saved.Snapshot
	}
	index, term := snapshot.LastIncludedIndex, snapshot.LastIncludedTerm
	n.snapshotIndex, n.lastApplied = index, index
	sink := wire.Must(n.snapshots.Create(1, index, term, n.members, 1, n.transport))
	wire.Must(sink.Write(snapshot.Data))
	wire.Check(store.StoreLogs(logsOf(index, in.Saved.Entries)))
	wire.Check(store.SetUint64([]byte("CurrentTerm"), in.Saved.CurrentTerm))
	if in.Saved.VotedFor != "" {
		wire.Check(store.SetUint64([]byte("LastVoteTerm"), in.Saved.CurrentTerm))
		wire.Check(store.Set([]byte("LastVoteCand"), []byte(in.Saved.VotedFor)))
	}
}

// saveSnapshot saves a snapshot that the library has taken or installed. Like the library's file
// store, the disk keeps the one with the highest index.
func (n *node) saveSnapshot(snapshot wire.Snapshot) {
	if index := snapshot.LastIncludedIndex; index >= n.snapshotIndex {
		n.snapshotIndex = index
		n.lastApplied = max(n.lastApplied, index)
		laterEntries := n.disk.entries(index+1, n.raft.LastIndex())
		lockstep.Save(wire.Object{"type": "snapshot", "snapshot": snapshot, "entries": laterEntries})
	}
}

func (n *node) Report() any {
	term, vote := n.disk.termAndVote()
	// The library hides no-ops from the state machine, so read the applied entries from the log.
	for _, entry := range n.disk.entries(n.lastApplied+1, n.raft.AppliedIndex()) {
		n.lastApplied++
		lockstep.Apply(wire.Object{"index": n.lastApplied, "entry": entry})
	}
	return wire.State{
		Role:         roles[n.raft.State()],
		CurrentTerm:  term,
		VotedFor:     vote,
		LeaderID:     string(n.raft.Leader()),
		CommitIndex:  reflect.ValueOf(n.raft).Elem().FieldByName("commitIndex").Uint(),
		LastLogIndex: n.raft.LastIndex(),
	}
}

// A disk is the library's store, which also passes each write on to the lab's disk. Deletions are
// not passed on, since the library deletes entries only to replace or compact them.
type disk struct{ *raft.InmemStore }

func (d disk) StoreLogs(logs []*raft.Log) error {
	first := logs[0].Index
	lockstep.Save(wire.Object{"type": "entries", "first_index": first, "entries": entriesOf(logs)})
	return d.InmemStore.StoreLogs(logs)
}

// SetUint64 saves a new term at once, since a crash must not leave its entries without it.
func (d disk) SetUint64(key []byte, value uint64) error {
	if string(key) == "CurrentTerm" {
		defer d.saveTermAndVote()
	}
	return d.InmemStore.SetUint64(key, value)
}

// Set completes a vote: the library writes its term first, and then its candidate.
func (d disk) Set(key, value []byte) error {
	defer d.saveTermAndVote()
	return d.InmemStore.Set(key, value)
}

func (d disk) saveTermAndVote() {
	term, vote := d.termAndVote()
	lockstep.Save(wire.Object{"type": "term_and_vote", "current_term": term, "voted_for": vote})
}

func (d disk) entries(first, last uint64) []wire.Entry {
	var logs []*raft.Log
	for index := first; index <= last; index++ {
		logs = append(logs, &raft.Log{})
		wire.Check(d.GetLog(index, logs[len(logs)-1]))
	}
	return entriesOf(logs)
}

func (d disk) termAndVote() (uint64, string) {
	term := wire.Must(d.GetUint64([]byte("CurrentTerm")))
	vote, err := d.Get([]byte("LastVoteCand"))
	if err != nil || wire.Must(d.GetUint64([]byte("LastVoteTerm"))) != term {
		return term, ""
	}
	return term, string(vote)
}

// A machine stands in for the lab's store. As a snapshot, it writes the data that the store offered.
type machine struct {
	lastIndex uint64
	offered   []byte
}

func (m *machine) Apply(log *raft.Log) any             { m.lastIndex = log.Index; return nil }
func (m *machine) Restore(io.ReadCloser) error         { m.lastIndex = 0; return nil }
func (m *machine) Snapshot() (raft.FSMSnapshot, error) { return m, nil }
func (m *machine) Release()                            {}

func (m *machine) Persist(sink raft.SnapshotSink) error {
	_, err := sink.Write(m.offered)
	return err
}
