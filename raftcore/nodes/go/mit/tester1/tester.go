// Package tester stands in for what a Raft uses of the course's tester: the disk, and annotations.
package tester

import (
	"bytes"

	"lab/lockstep"
	"lab/wire"
	"mit/figure2"
)

// A Persister is the server's disk in the lab.
type Persister struct{}

var disk = lockstep.Start.Saved.Bytes

// Save replaces both parts, so a nil snapshot deletes the saved one, as in the course.
func (*Persister) Save(state, snapshot []byte) {
	disk.State = append([]byte{}, state...)
	record := wire.Object{"type": "bytes", "state": disk.State}
	if !bytes.Equal(snapshot, disk.Snapshot) {
		disk.Snapshot = append([]byte{}, snapshot...)
		record["snapshot"] = disk.Snapshot
	}
	figure2.Saved(disk.State, disk.Snapshot)
	lockstep.Save(record)
}

func (p *Persister) SaveStateAndSnapshot(state, snapshot []byte) { p.Save(state, snapshot) }
func (p *Persister) SaveRaftState(state []byte)                  { p.Save(state, disk.Snapshot) }
func (*Persister) ReadRaftState() []byte                         { return bytes.Clone(disk.State) }
func (*Persister) ReadSnapshot() []byte                          { return bytes.Clone(disk.Snapshot) }
func (*Persister) RaftStateSize() int                            { return len(disk.State) }
func (*Persister) SnapshotSize() int                             { return len(disk.Snapshot) }
