// This program runs a solution of MIT's Raft lab as a node. It plays the service on top of the
// Raft, and uses only the course's interface. mit.py puts the student's package at mit/raft.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"reflect"
	"slices"
	"strings"
	"time"

	"lab/lockstep"
	"lab/wire"
	"mit/figure2"
	"mit/labrpc"
	raft "mit/raft"
	"mit/tester1"
)

const (
	// A solution has fixed timeouts of about this length. Its clock is sped up so that this equals
	// the lab's shortest election timeout.
	usualTimeoutMs = 450
	idleInterval   = 10 * time.Millisecond
	// Short enough for heartbeats every 100 ms with election timeouts from 150 ms.
	goroutineDelay = 5 * time.Millisecond
)

type courseRaft interface {
	Start(command any) (int, int, bool)
	GetState() (int, bool)
}

// Whether a Raft has these two methods depends on the year of the course.
type (
	compacting interface{ Snapshot(int, []byte) }
	installing interface{ CondInstallSnapshot(int, int, []byte) bool }
)

type service struct {
	raft          courseRaft       // nil until Make has returned
	startIndexes  map[string][]int // Start's results for each command, which a client may repeat
	snapshotIndex uint64
	term          int
	leads         bool
	watchdog      *watchdog // runs while GetState has not returned
	reader
}

func main() {
	log.SetFlags(0) // the lab shows the time
	lockstep.IdleInterval = idleInterval
	lockstep.Delay = goroutineDelay
	lockstep.Run(&service{startIndexes: map[string][]int{}}, usualTimeoutMs/lockstep.Start.Config.ElectionTimeoutMs[0])
}

func (s *service) Handle(in wire.Input) {
	switch in.Type {
	case "start":
		s.start(in)
	case "message":
		labrpc.Receive(in.Source, in.Message.Label, in.Message.Body)
	case "command":
		command := string(in.Command)
		if index, _, leads := s.raft.Start(command); leads {
			s.startIndexes[command] = append(s.startIndexes[command], index)
		}
	case "snapshot":
		s.offers <- in.Snapshot
	}
}

// start calls Make by reflection, since its types differ between the years of the course.
func (s *service) start(in wire.Input) {
	s.term = int(in.Saved.CurrentTerm) // until GetState can be called, since Make may wait
	servers := append(in.Peers, in.ID)
	slices.Sort(servers)
	var peers []*labrpc.ClientEnd
	for _, server := range servers {
		peers = append(peers, &labrpc.ClientEnd{Server: server})
	}
	if saved := in.Saved.Bytes.Snapshot; len(saved) > 0 {
		s.load(saved, "the persister")
	}
	of := reflect.ValueOf
	applyCh := reflect.MakeChan(reflect.ChanOf(reflect.BothDir, reflect.TypeOf(raft.Make).In(3).Elem()), 0)
	s.offers = make(chan wire.Snapshot)
	defer s.watch("Make").Stop()
	arguments := []reflect.Value{of(peers), of(slices.Index(servers, in.ID)), of(&tester.Persister{}), applyCh}
	s.raft = of(raft.Make).Call(arguments)[0].Interface().(courseRaft)
	labrpc.Service = s.raft
	go s.read(applyCh)
}

func (s *service) apply(message reflect.Value) {
	if !message.FieldByName("CommandValid").IsValid() {
		panic("ApplyMsg has no field CommandValid; the lab supports the course from 2018 on")
	}
	if field[bool](message, "SnapshotValid") {
		data, index := field[[]byte](message, "Snapshot"), field[int](message, "SnapshotIndex")
		rf, mustAsk := s.raft.(installing)
		if mustAsk && !rf.CondInstallSnapshot(field[int](message, "SnapshotTerm"), index, data) {
			return
		}
		s.load(data, "applyCh")
		if s.snapshotIndex != uint64(index) {
			panic(fmt.Sprintf("applyCh has SnapshotIndex %d with the snapshot of index %d", index, s.snapshotIndex))
		}
	} else if field[bool](message, "CommandValid") {
		index, command := field[int](message, "CommandIndex"), field[string](message, "Command")
		if startIndexes := s.startIndexes[command]; startIndexes != nil && !slices.Contains(startIndexes, index) {
			panic(fmt.Sprintf("applyCh has a command at index %d, for which Start returned %d", index, startIndexes[0]))
		}
		if strings.HasPrefix(command, "[") {
			lockstep.Apply(wire.Object{"index": index, "command": json.RawMessage(command)})
		} else if index != 0 { // the course lets a Raft apply the placeholder before its log
			lockstep.Apply(wire.Object{"index": index, "command": nil})
		}
	}
}

// field returns a field of an ApplyMsg, or the zero value if it has none of that name and type.
func field[T any](message reflect.Value, name string) (value T) {
	if structField := message.FieldByName(name); structField.IsValid() {
		value, _ = structField.Interface().(T)
	}
	return value
}

func (s *service) load(data []byte, source string) {
	var snapshot wire.Snapshot
	if json.Unmarshal(data, &snapshot) != nil {
		panic(fmt.Sprintf("%s has a snapshot of %d bytes that was never given to Snapshot", source, len(data)))
	}
	s.snapshotIndex = snapshot.LastIncludedIndex
	lockstep.Apply(wire.Object{"snapshot": snapshot})
}

// Report repeats the last answer of GetState while a goroutine keeps the Raft's lock.
func (s *service) Report() any {
	s.askState()
	if s.watchdog != nil && lockstep.HasDelayed() { // the delayed goroutine may have the lock
		lockstep.EndDelay()
		s.askState()
	}
	return wire.Object{"current_term": s.term, "leads": s.leads, "mit": figure2.Report(s.watchdog != nil, s.stall())}
}

// askState calls GetState, unless an earlier call has not returned.
func (s *service) askState() {
	if s.raft != nil && s.watchdog == nil {
		s.watchdog = s.watch("GetState")
		go func() {
			s.term, s.leads = s.raft.GetState()
			s.watchdog.Stop()
			s.watchdog = nil
		}()
		lockstep.Wait()
		if s.watchdog != nil {
			s.shortenPause()
		}
	}
}
