package disk

import (
	"runtime"

	"odradek/sim/fault"
	"odradek/sim/trace"
)

// An error rate per operation almost always hits the few calls that run constantly. To test the
// error handling of every call instead, fault.DiskErrorAtCallSite gives each call site the same few
// opportunities to fail, however often it runs.

// callSite identifies a disk operation by the innermost frames of its stack. Sites are only
// compared for equality, so their addresses do not affect a run. A build that inlines differently
// has other sites, however, and may run a seed differently.
type callSite [12]uintptr

// lastCandidate is the last call of a site that may fail.
const lastCandidate = 64

// FailAtCallSites makes the disk subject to fault.DiskErrorAtCallSite.
func (d *Disk) FailAtCallSites() {
	if d.callSites == nil && d.plan.On(fault.DiskErrorAtCallSite) {
		d.callSites = map[callSite]int{}
	}
}

// failsAtCallSite decides whether the current operation fails. Each site fails at most once.
func (d *Disk) failsAtCallSite(subject string) (value uint64, err error) {
	if d.callSites == nil {
		return 0, nil
	}
	var site callSite
	runtime.Callers(3, site[:])
	d.callSites[site]++
	if n := d.callSites[site]; n != 1 && n != 2 && n != 8 && n != lastCandidate {
		return 0, nil
	}
	value, fails := d.plan.Draw(fault.DiskErrorAtCallSite, d.node)
	if !fails {
		return 0, nil
	}
	d.callSites[site] = lastCandidate
	d.plan.Fired(fault.DiskErrorAtCallSite)
	d.scheduler.Trace.Alarm(trace.Note{At: d.scheduler.Now(), Who: d.name,
		Kind: fault.DiskErrorAtCallSite.String(), Subject: subject})
	return value, d.injectedError()
}
