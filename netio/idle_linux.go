//go:build !portable

package netio

import (
	"syscall"
	"time"
	_ "unsafe" // for go:linkname
)

// A thread keeps its P (the Go scheduler's processor) for the first 10 ms of a regular system call,
// and the runtime's monitor thread polls about 60 times before it takes the P back. On an idle
// node, that polling costs more than the broker's own work. A shard that is mostly asleep therefore
// releases its P at once. A busy shard does not, because reacquiring the P also wakes the monitor.
const (
	// If two consecutive sleeps begin at least idleGap apart, the shard counts as idle for the next
	// idleSleeps sleeps.
	idleGap    = 10 * time.Millisecond
	idleSleeps = 16
)

// idleDetector predicts from recent sleeps whether a shard is idle.
type idleDetector struct {
	last time.Time
	left int
}

// beginSleep records a sleep and reports whether the shard is idle.
func (d *idleDetector) beginSleep(now time.Time) bool {
	d.left = max(d.left-1, 0)
	if now.Sub(d.last) >= idleGap {
		d.left = idleSleeps
	}
	d.last = now
	return d.left > 0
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
