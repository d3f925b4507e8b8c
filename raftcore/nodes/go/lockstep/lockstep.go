// Package lockstep makes a Raft with goroutines and timers a node of the lab.
//
// One goroutine runs at a time, until it blocks, and the seed chooses the next. A step ends when all
// are blocked or delayed, and the clock moves only between steps.
// This needs the changes that go_program.py makes to Go's runtime.
package lockstep

import (
	"os"
	"runtime"
	"runtime/debug"
	"time"

	"lab/wire"
)

// A Node connects one Raft to the lab. Goroutines are never preempted, so it needs no locks.
type Node interface {
	// Handle gets each input except for timers, in a new goroutine. It may block.
	Handle(in wire.Input)
	// Report returns the state at the end of a step. It must not block, except in Wait.
	Report() any
}

const (
	stepsPerCollection = 500
	longestJump        = time.Minute
	shortestSleep      = 100 * time.Microsecond // while the node catches up
	// In nanoseconds. As on a real clock, three sleeps of 50 ms take more than 150 ms.
	oversleep = 1
)

// Start is the first input.
var Start wire.Input

// IdleInterval makes polling cheap. After a timer without any output, the next timer's step is at
// least this much later. The timers in between run in that step, each at its own time.
var IdleInterval time.Duration

var (
	out      wire.Output // the output of this step so far
	now      int64       // the node's clock, in nanoseconds like the next three
	origin   int64       // the node's time when the lab's clock shows 0
	deadline int64       // when the lab's timer expires; 0 if it is not set
	idleEnd  int64       // the end of the latest IdleInterval
)

// This runs before the Raft's package variables are set, which may use the time as a seed.
func init() {
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(-1)        // a collection within a step would reorder the goroutines
	debug.SetMemoryLimit(1 << 30) // but an endless loop must not fill the memory with garbage
	os.Stdout = os.Stderr         // the real standard output is reserved for the protocol
	time.Local = time.UTC
	Start = wire.Read()
	// With equal clocks, servers that use the time as a seed would draw equal timeouts.
	offset := time.Duration(Start.Seed%86_400)*time.Second + time.Duration(Start.Seed%1e9)
	origin = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC).Add(offset).UnixNano()
	runtime.LabStart(uint64(Start.Seed), origin)
}

// Run answers the lab until its input ends. The node's clock is rate times as fast as the lab's.
func Run(node Node, rate float64) {
	nsPerMs := rate * 1e6
	runtime.LabRun(func() {
		for in, count := Start, 1; ; in, count = wire.Read(), count+1 {
			// The runtime's own goroutines run first. If they stayed in its global queue, they would
			// change the order of the node's goroutines that yield.
			runtime.Gosched()
			elapsed := int64(in.NowMs * nsPerMs)
			runtime.LabAllowDelay(allowsDelay(in))
			advance(origin+elapsed, in.Name == "clock")
			step(node, in)
			out.State = node.Report()
			if in.Name == "clock" && len(out.Send)+len(out.Save)+len(out.Apply) == 0 {
				idleEnd = now + int64(IdleInterval)
			}
			setTimer(max(now, origin+elapsed), nsPerMs)
			wire.Write(out)
			out = wire.Output{}
			if count%stepsPerCollection == 0 {
				runtime.GC()
			}
		}
	})
}

// advance moves the node's clock to the lab's. Postponed timers run only in a timer's step.
func advance(labNow int64, isTimer bool) {
	next := runtime.LabDeadline()
	if isTimer {
		for earliest := now; next != 0 && max(next, now) < deadline; next = runtime.LabDeadline() {
			now = min(max(next+oversleep, earliest), deadline)
			earliest = now + int64(shortestSleep)
			Wait()
		}
		now, deadline = max(now, deadline+oversleep), 0 // rounding must not leave the clock short of it
	} else if labNow < deadline {
		labNow = min(labNow, next-1)
	}
	now = max(now, labNow)
}

func step(node Node, in wire.Input) {
	Wait()
	isHandling := false
	if in.Name == "election" {
		timeOut()
	} else if in.Type != "timer" {
		isHandling = true
		go func() {
			node.Handle(in)
			isHandling = false
		}()
		Wait()
	}
	runtime.LabAllowDelay(false)
	if isHandling { // the checks of steps need a request and its reply in the same step
		EndDelay()
	}
}

// timeOut forces an election. It can't tell which timer starts one, so it skips time until the
// node sends a message.
func timeOut() {
	EndDelay()
	sendCount := len(out.Send)
	for end := now + int64(longestJump); len(out.Send) == sendCount; Wait() {
		next := runtime.LabDeadline()
		if next == 0 || next > end {
			break
		}
		next += oversleep
		origin, now = origin+next-now, next
	}
	deadline = -1 // the lab's timer is wrong now, whatever the next deadline is
}

// setTimer asks the lab for a step when the first of the node's timers runs out.
func setTimer(labNow int64, nsPerMs float64) {
	next := runtime.LabDeadline()
	if next != 0 {
		next = max(next, idleEnd)
	}
	if next != deadline {
		deadline = next
		out.Timers = []wire.Timer{{Name: "clock", AfterMs: float64(max(next-labNow, 0)) / nsPerMs}}
	}
}

// Wait returns when all other goroutines are blocked or delayed. A Node may call it only in Report.
func Wait() {
	runtime.LabWait(now)
	startDelayTimer()
}

// Send adds a message to the output of this step.
func Send(target string, message any) {
	out.Send = append(out.Send, wire.Object{"target": target, "message": message})
}

// Save adds a write to the output of this step.
func Save(record wire.Object) { out.Save = append(out.Save, record) }

// Apply adds something for the store to the output of this step.
func Apply(record wire.Object) { out.Apply = append(out.Apply, record) }
