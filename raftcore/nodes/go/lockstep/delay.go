package lockstep

import (
	"runtime"
	"time"

	"lab/wire"
)

// Delay is how long a goroutine sometimes waits after another has started or woken it, so that
// messages and timers can overtake it. With 0, each step runs all goroutines until they block.
var Delay time.Duration

var delayTimer *time.Timer // nil unless a goroutine is delayed

// HasDelayed reports whether a goroutine is delayed, so that the node has work left.
func HasDelayed() bool { return runtime.LabHasDelayed() }

// WithoutDelay calls f, and delays no goroutine that f starts or wakes. f must not block.
func WithoutDelay(f func()) {
	wasAllowed := runtime.LabAllowDelay(false)
	f()
	runtime.LabAllowDelay(wasAllowed)
}

// EndDelay runs the delayed goroutine now, if there is one. A Node may call it only in Report.
func EndDelay() {
	if HasDelayed() {
		delayTimer.Stop()
		resume()
		Wait()
	}
}

// allowsDelay is false for the inputs whose whole effect the lab expects in the same step.
func allowsDelay(in wire.Input) bool {
	return Delay > 0 && (in.Type == "message" || in.Type == "command" || in.Name == "clock")
}

func startDelayTimer() {
	if HasDelayed() && delayTimer == nil {
		delayTimer = time.AfterFunc(Delay, resume)
	}
}

func resume() {
	delayTimer = nil
	runtime.LabResume()
}
