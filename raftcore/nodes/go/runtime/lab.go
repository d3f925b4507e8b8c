// This file is added to Go's package runtime. go_program.py has the lines that call it.
package runtime

var (
	labState uint64 // of the random numbers
	labEpoch int64  // the time outside the bubble, which package variables are initialized with
)

// LabStart seeds the order of goroutines, maps, select and equal timers, and math/rand.
// It stops the time.
func LabStart(seed uint64, now int64) { labState, labEpoch = seed, now }

// LabRun runs f in a synctest bubble, whose goroutines have a fake clock.
func LabRun(f func()) { synctestRun(f) }

// LabWait sets the bubble's clock, and returns when all its other goroutines are blocked.
func LabWait(now int64) {
	getg().bubble.now = now
	getg().m.p.ptr().schedtick = 1 // it decides when a goroutine that has yielded goes on
	synctestWait()
}

// LabDeadline is the time at which the bubble's next timer runs out, or 0 if there is none.
func LabDeadline() int64 {
	bubble := getg().bubble
	bubble.timers.lock()
	bubble.timers.adjust(bubble.now, true) // drops those that were stopped
	bubble.timers.unlock()
	return bubble.timers.wakeTime()
}

// labIsSeeded is false for the runtime's own work, which depends on the real time.
//
//go:nosplit
func labIsSeeded() bool { return getg().bubble != nil || getg().goid == 1 }

// labRand is SplitMix64.
//
//go:nosplit
func labRand() uint64 {
	labState += 0x9e3779b97f4a7c15
	x := (labState ^ labState>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
