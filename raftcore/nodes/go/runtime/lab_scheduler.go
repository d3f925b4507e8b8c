// This file is added to Go's package runtime. The seed chooses which goroutine runs next, and which
// one is delayed. There is only one processor, so its run queue needs no atomic operations.
package runtime

const labDelayOneIn = 8

var (
	labMayDelay bool
	labDelayed  guintptr // at most one goroutine is delayed at a time
)

// LabAllowDelay sets whether a goroutine may be delayed, and returns the previous setting.
func LabAllowDelay(isAllowed bool) (wasAllowed bool) {
	wasAllowed, labMayDelay = labMayDelay, isAllowed
	return wasAllowed
}

// LabHasDelayed reports whether a goroutine waits for LabResume.
func LabHasDelayed() bool { return labDelayed != 0 }

// LabResume makes the delayed goroutine runnable. There must be one.
func LabResume() {
	goready(labDelayed.ptr(), 0)
	labDelayed = 0
}

// labDelay sometimes blocks a goroutine that another has just started or woken, and reports whether
// it did. One that a timer wakes is never delayed, since that would slow down loops that count ticks.
func labDelay(gp *g) bool {
	isEligible := labMayDelay && labDelayed == 0 && labIsOfNode(gp) && labIsOfNode(getg().m.curg)
	if !isEligible || labRand()%labDelayOneIn != 0 {
		return false
	}
	gp.waitreason = waitReasonSleep
	casgstatus(gp, _Grunnable, _Gwaiting)
	labDelayed.set(gp)
	return true
}

// labChoose moves a random one of the node's goroutines to the head of the run queue. The runtime's
// own goroutines depend on the real time, so they keep their places and draw no random numbers.
func labChoose(pp *p) {
	const size = uint32(len(pp.runq))
	head := &pp.runq[pp.runqhead%size]
	if pp.runqhead == pp.runqtail || !labIsOfNode(head.ptr()) {
		return
	}
	chosen, count := head, uint64(1)
	for i := pp.runqhead + 1; i != pp.runqtail; i++ {
		if other := &pp.runq[i%size]; labIsOfNode(other.ptr()) {
			count++
			if labRand()%count == 0 {
				chosen = other
			}
		}
	}
	*head, *chosen = *chosen, *head
}

// labIsOfNode is false for the goroutines of the runtime, and for the one that drives the steps.
func labIsOfNode(gp *g) bool {
	return gp != nil && gp.bubble != nil && gp != gp.bubble.root && gp != gp.bubble.main
}
