// Records where each mutex was taken, since a stack trace shows only who waits for it.
// go_program.py adds the calls to package sync.
package runtime

import "unsafe"

// A labClaim is a goroutine's call of Lock or RLock. It lasts until the mutex is unlocked.
type labClaim struct {
	mutex     any
	goroutine *g
	id        uint64 // of the goroutine; Go reuses the g of one that has ended
	isGranted bool
	callers   [8]uintptr
}

var labClaims []labClaim

// LabLocking is called before a goroutine takes a mutex or waits for it.
//
//go:noinline
func LabLocking(mutex any) {
	if me := getg(); me.bubble != nil {
		claim := labClaim{mutex: mutex, goroutine: me, id: me.goid}
		fpTracebackPCs(unsafe.Pointer(getfp()), claim.callers[:]) // much faster than Callers
		labClaims = append(labClaims, claim)
	}
}

// LabLocked is called when the goroutine has got that mutex.
func LabLocked() {
	for i := len(labClaims) - 1; i >= 0; i-- {
		if labClaims[i].id == getg().goid {
			labClaims[i].isGranted = true
			return
		}
	}
}

// LabUnlocking ends the goroutine's own claim, or else another's, since any goroutine may unlock.
func LabUnlocking(mutex any) {
	found := -1
	for i := range labClaims {
		claim := &labClaims[i]
		if claim.isGranted && claim.mutex == mutex && (found < 0 || claim.id == getg().goid) {
			found = i
		}
	}
	if found >= 0 {
		labClaims = append(labClaims[:found], labClaims[found+1:]...)
	}
}

// A LabHolder is a goroutine that has taken a mutex and not unlocked it.
type LabHolder struct {
	LockedAt   []uintptr
	WaitsAt    []uintptr // nil if the goroutine has ended
	WaitReason string
}

// LabHolders returns the holders of the mutexes for which some goroutine waits.
func LabHolders() (holders []LabHolder) {
	for _, claim := range labClaims {
		if !claim.isGranted || !labIsAwaited(claim.mutex) {
			continue
		}
		holder := LabHolder{LockedAt: append([]uintptr{}, claim.callers[:]...)}
		if other := claim.goroutine; other.goid == claim.id && readgstatus(other) != _Gdead {
			stack := make([]uintptr, 32)
			holder.WaitsAt = stack[:gcallers(other, 0, stack)]
			holder.WaitReason = other.waitreason.String()
		}
		holders = append(holders, holder)
	}
	return holders
}

func labIsAwaited(mutex any) bool {
	for _, claim := range labClaims {
		if !claim.isGranted && claim.mutex == mutex {
			return true
		}
	}
	return false
}
