//go:build !portable

package netio

import (
	"syscall"
	"time"
	_ "unsafe" // for go:linkname
)

// The runtime's monitor thread takes the P (the Go scheduler's processor) from a goroutine that it
// finds in a regular system call and that has not been rescheduled for 10 ms. It then polls about
// 60 times in quick succession. A shard is never rescheduled, so with regular system calls the
// monitor would wake up more often than the shards do. A shard therefore sleeps in one of two ways:
//
//   - An idle shard releases its P at once, so that the monitor sleeps too.
//   - A busy shard keeps its P, with a raw system call. The monitor then polls only every 10 ms.
//     The signal that preempts a goroutine, as for a garbage collection, interrupts the sleep.
//
// Keeping the P needs spare ones for the rest of the process. Without them, a busy shard makes a
// regular system call.
const (
	// heldSleepMax limits a sleep that keeps the P, in case preemption signals are disabled.
	heldSleepMax = 100 * time.Millisecond
	// A shard earns one credit for each sleep, up to creditsMax, and loses one every creditTime. It is
	// busy while it has more than busyCredits, which a burst of work on an idle node does not earn.
	creditTime              = 5 * time.Millisecond
	busyCredits, creditsMax = 16, 64
)

// idleDetector predicts from recent sleeps whether a shard is idle.
type idleDetector struct {
	// paidUntil is when the credits run out.
	paidUntil time.Time
}

// beginSleep records a sleep and reports whether the shard is idle.
func (d *idleDetector) beginSleep(now time.Time) bool {
	left := min(max(d.paidUntil.Sub(now), 0)+creditTime, creditsMax*creditTime)
	d.paidUntil = now.Add(left)
	return left <= busyCredits*creditTime
}

// blockingSyscall is syscall.Syscall6, but releases the P before the call. Pointer arguments must
// refer to live heap memory.
//
//go:nosplit
//go:norace
func blockingSyscall(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, errno syscall.Errno) {
	entersyscallblock()
	r1, r2, errno = syscall.RawSyscall6(trap, a1, a2, a3, a4, a5, a6)
	exitsyscall()
	return r1, r2, errno
}

// The runtime keeps these two functions available to other packages: go.dev/issue/67401.

//go:linkname entersyscallblock runtime.entersyscallblock
func entersyscallblock()

//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()
