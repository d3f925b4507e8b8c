package main

import (
	"fmt"
	"path"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"
)

const (
	stalledAfter  = 150 * time.Millisecond // the paper's shortest election timeout
	deadlockAfter = 10 * time.Second
)

var standIns = []string{"mit/figure2", "mit/labgob", "mit/labrpc", "mit/node", "mit/tester1"}

// A watchdog notices when a call of one of the Raft's methods does not return.
type watchdog struct {
	timer     *time.Timer
	isStalled bool
	isStopped bool // the timer's goroutine may have been started already
}

func (w *watchdog) Stop() {
	w.isStopped = true
	w.timer.Stop()
}

// watch reports a deadlock in a call of this method, unless the watchdog is stopped.
func (s *service) watch(method string) *watchdog {
	w := &watchdog{}
	w.timer = time.AfterFunc(stalledAfter, func() {
		if w.isStopped {
			return
		}
		if w.isStalled {
			s.reportDeadlock(method)
		}
		w.isStalled = true
		w.timer.Reset(deadlockAfter - stalledAfter)
	})
	return w
}

// stall says who has the lock if GetState has waited long for it, and is "" otherwise.
func (s *service) stall() string {
	if s.watchdog == nil || !s.watchdog.isStalled {
		return ""
	}
	holders, _ := describeHolders()
	if holders == "" {
		return ""
	}
	holders = strings.ReplaceAll(holders, " at raft/", " at ") // the student's folder may be raft1
	return fmt.Sprintf("has not returned from GetState for at least %v on its clock%s", stalledAfter, holders)
}

func (s *service) reportDeadlock(method string) {
	if s.isInSnapshot {
		method = "Snapshot"
	}
	problem := fmt.Sprintf("deadlock: %s has not returned for %v", method, deadlockAfter)
	holders, isLeaked := describeHolders()
	if !isLeaked { // if a lock was leaked, the stacks of the waiting goroutines do not help
		debug.SetTraceback("all")
		if method != "GetState" {
			problem += ", and the service does not read applyCh until it does"
		}
	}
	panic(problem + holders)
}

// describeHolders returns sentences to append, one for each lock that goroutines wait for.
// isLeaked is true if a holder has ended.
func describeHolders() (sentences string, isLeaked bool) {
	for _, holder := range runtime.LabHolders() {
		state := "has ended without unlocking it"
		if holder.WaitsAt == nil {
			isLeaked = true
		} else {
			state = fmt.Sprintf("still holds it while it waits (%s) %s", waitReason(holder), place(holder.WaitsAt))
		}
		sentence := fmt.Sprintf(". A goroutine took a lock %s, and %s", place(holder.LockedAt), state)
		if !strings.Contains(sentences, sentence) {
			sentences += sentence
		}
	}
	return sentences, isLeaked
}

func waitReason(holder runtime.LabHolder) string {
	for _, frame := range framesOf(holder.WaitsAt) {
		if frame.Function == "mit/labrpc.(*ClientEnd).Call" {
			return "Call"
		}
	}
	return strings.TrimSuffix(holder.WaitReason, " (durable)")
}

// place names the two innermost calls in the student's code.
func place(stack []uintptr) string {
	var calls []string
	for _, frame := range framesOf(stack) {
		file, isInModule := strings.CutPrefix(frame.File, "mit/")
		if isInModule && !slices.Contains(standIns, path.Dir(frame.File)) {
			_, function, _ := strings.Cut(frame.Function, ".")
			if receiverEnd := strings.LastIndex(function, ")."); receiverEnd >= 0 {
				function = function[receiverEnd+2:]
			}
			calls = append(calls, fmt.Sprintf("%s at %s:%d", function, file, frame.Line))
		}
	}
	if calls == nil {
		return "at an unknown line"
	}
	return "in " + strings.Join(calls[:min(len(calls), 2)], ", called from ")
}

func framesOf(stack []uintptr) (stackFrames []runtime.Frame) {
	frames := runtime.CallersFrames(stack)
	for {
		frame, hasMore := frames.Next()
		if !strings.Contains(frame.Function, ".gowrap") { // the compiler adds these for go statements
			stackFrames = append(stackFrames, frame)
		}
		if !hasMore {
			return stackFrames
		}
	}
}
