package main

import (
	"math"
	"math/rand"
	"reflect"

	"go.etcd.io/etcd/raft"
	"lab/wire"
)

// never is an election timeout that etcd neither draws nor reaches.
const never = math.MaxInt

// A clock turns the lab's timers into etcd's ticks of 1 ms.
//
// A step for each tick would be slow. So the ticks that only advance a counter are run at the next
// input, and one timer is set for the next tick that has an effect.
type clock struct {
	raft     *raft.RawNode
	settings *raft.Config
	random   *rand.Rand
	rangeMs  [2]float64

	// Pointers to etcd's private counters. Its API can neither read them nor seed its timeouts.
	electionElapsed, heartbeatElapsed, drawnTimeout *int

	timeoutMs float64 // the election timeout, in place of the one that etcd has drawn
	running   string  // the name of the running timer, or "" after it has expired
	setAtMs   float64 // when that timer was set
	ticks     int     // the ticks since then
	due       int     // the tick at which the timer expires
}

func newClock(rawNode *raft.RawNode, settings *raft.Config, in wire.Input) *clock {
	private := func(name string) *int {
		field := reflect.ValueOf(rawNode).Elem().FieldByName("raft").Elem().FieldByName(name)
		return (*int)(field.Addr().UnsafePointer())
	}
	return &clock{
		raft:             rawNode,
		settings:         settings,
		random:           rand.New(rand.NewSource(in.Seed)),
		rangeMs:          in.Config.ElectionTimeoutMs,
		electionElapsed:  private("electionElapsed"),
		heartbeatElapsed: private("heartbeatElapsed"),
		drawnTimeout:     private("randomizedElectionTimeout"),
	}
}

// catchUp ticks for the time that has passed, but leaves the last tick to the timer.
// It rounds up, so electionElapsed is 0 only at the moment at which etcd resets it.
func (c *clock) catchUp(nowMs float64) {
	c.tickTo(int(math.Min(math.Ceil(nowMs-c.setAtMs), float64(c.due-1))))
}

func (c *clock) tickTo(count int) {
	for ; c.ticks < count; c.ticks++ {
		c.raft.Tick()
	}
}

func (c *clock) fire(name string) {
	c.running = ""
	if name == "heartbeat" {
		c.tickTo(c.due)
		return
	}
	*c.electionElapsed = 0 // these two lines are what etcd's own tick does at a timeout
	wire.Check(c.raft.Campaign())
}

// timers returns the changes of the lab's timers after a step.
func (c *clock) timers(nowMs float64) []wire.Timer {
	if *c.drawnTimeout != never {
		*c.drawnTimeout = never
		// The conversion forbids a fused multiply-add, whose result differs between processors.
		c.timeoutMs = c.rangeMs[0] + float64(c.random.Float64()*(c.rangeMs[1]-c.rangeMs[0]))
	}
	leads := c.raft.BasicStatus().RaftState == raft.StateLeader
	switch {
	case leads && c.running != "heartbeat":
		due := c.settings.HeartbeatTick - *c.heartbeatElapsed
		toQuorumCheck := c.settings.ElectionTick - *c.electionElapsed
		if c.settings.CheckQuorum && toQuorumCheck < due {
			due = toQuorumCheck
		}
		return c.set(wire.Timer{Name: "heartbeat", AfterMs: float64(due)}, nowMs, due)
	case !leads && *c.electionElapsed == 0:
		return c.set(wire.Timer{Name: "election", AfterMs: c.timeoutMs}, nowMs, int(c.timeoutMs)+2)
	}
	return nil
}

// set starts this timer, and stops the other one.
func (c *clock) set(timer wire.Timer, nowMs float64, due int) []wire.Timer {
	changes := []wire.Timer{timer}
	if c.running != "" && c.running != timer.Name {
		changes = append(changes, wire.Timer{Name: c.running})
	}
	c.running = timer.Name
	c.setAtMs = nowMs
	c.ticks = 0
	c.due = due
	return changes
}
