package main

import (
	"encoding/json"
	"math/rand"
	"reflect"
	"time"

	"lab/lockstep"
	"lab/wire"
)

const (
	shortPause   = 15 * time.Millisecond // lets the store offer a snapshot between two entries
	longestPause = time.Second           // lets a leader's snapshot arrive between two entries
	shortShare   = 0.15                  // the share of reads that a short pause follows
	longShare    = 0.15                  // the share of reads that a long pause may follow
)

// A reader is the state of the goroutine that reads applyCh and calls Snapshot, as in the course.
type reader struct {
	offers       chan wire.Snapshot // from the lab's store
	pause        *time.Timer        // nil unless the goroutine is pausing
	isInSnapshot bool
}

func (s *service) read(applyCh reflect.Value) {
	random := rand.New(rand.NewSource(lockstep.Start.Seed))
	for {
		message, isOpen := s.receive(applyCh)
		if !isOpen {
			return
		}
		s.apply(message)
		if length := s.pauseLength(random); length > 0 {
			s.pause = time.NewTimer(length)
			s.receive(reflect.ValueOf(s.pause.C))
			s.pause = nil
		}
	}
}

// receive waits for the channel, and meanwhile gives the store's snapshots to the Raft.
func (s *service) receive(channel reflect.Value) (reflect.Value, bool) {
	cases := []reflect.SelectCase{
		{Dir: reflect.SelectRecv, Chan: channel},
		{Dir: reflect.SelectRecv, Chan: reflect.ValueOf(s.offers)},
	}
	for {
		chosen, value, isOpen := reflect.Select(cases)
		if chosen == 0 {
			return value, isOpen
		}
		s.compact(value.Interface().(wire.Snapshot))
	}
}

func (s *service) compact(snapshot wire.Snapshot) {
	if rf, ok := s.raft.(compacting); ok && snapshot.LastIncludedIndex > s.snapshotIndex {
		defer s.watch("Snapshot").Stop()
		s.snapshotIndex, s.isInSnapshot = snapshot.LastIncludedIndex, true
		rf.Snapshot(int(s.snapshotIndex), wire.Must(json.Marshal(snapshot)))
		s.isInSnapshot = false
	}
}

// pauseLength draws how long to pause after a read. It is 0 before the first snapshot, since the
// course's service is fast without snapshots. A leader pauses only briefly, or its clients would
// repeat their commands.
func (s *service) pauseLength(random *rand.Rand) time.Duration {
	switch draw := random.Float64(); {
	case s.snapshotIndex == 0 || draw > shortShare+longShare:
		return 0
	case draw < shortShare || s.leads || s.watchdog != nil:
		return shortPause
	}
	return time.Duration(random.Int63n(int64(longestPause)))
}

// shortenPause ends the pause soon. A Raft that sends on applyCh with its lock held would otherwise
// miss its heartbeats.
func (r *reader) shortenPause() {
	if r.pause != nil {
		r.pause.Reset(shortPause)
	}
}
