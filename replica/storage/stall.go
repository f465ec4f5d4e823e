package storage

import (
	"errors"

	"odradek/core/journal"
)

// Stalls are measured by counting periodic checks (see progress.go) rather than elapsed time, so
// that a pause of the whole process is not mistaken for a disk stall.

// sample is the result of one check of a directory or a shard.
type sample struct {
	// waited is the number of checks during which work was pending without progress. That work may
	// have completed by the time of this sample.
	waited int
	// advanced is set if I/O has completed since the previous check.
	advanced bool
}

// journalWatch follows the progress of one shard's journal in one directory.
type journalWatch struct {
	// steps and pending are from the previous check.
	steps   int64
	pending bool
	// waited counts the checks with pending work since the last progress. idle counts the checks
	// without pending work.
	waited, idle int
}

// check samples the directory on this shard, and starts watchFiles. If probeAfter > 0 and the
// journal has been idle for that many checks, it appends an empty entry as a probe.
func (d *Dir) check(probeAfter int) (result sample) {
	w, j := &d.watch, d.Journal
	if j == nil || d.failed != nil {
		return result
	}
	d.watchFiles()
	result = sample{waited: w.waited, advanced: d.steps() != w.steps}
	pending := j.Committed() < j.Appended() || errors.Is(j.Ready(0), journal.ErrCongested)
	w.steps, w.waited, w.idle = d.steps(), w.waited+1, w.idle+1
	if d.Disk.Hung() {
		result.advanced, pending = false, true
	}
	if result.advanced || !pending || !w.pending {
		w.waited = 0
	}
	if pending || result.advanced && probeAfter > 1 {
		w.idle = 0
	}
	if probeAfter > 0 && w.idle >= probeAfter {
		j.Append(journal.Entry{Kind: journal.Nothing})
		w.idle, pending = 0, true
	}
	w.pending, result.waited = pending, max(result.waited, w.waited)
	return result
}

// steps returns how many I/O operations this shard's journal has completed.
func (d *Dir) steps() int64 {
	stats := d.Journal.Stats()
	return stats.Commits + stats.Syncs
}

const (
	// promptChecksMin is the number of checks with timely progress that ends a stall. The number
	// doubles, up to promptChecksMax, each time that the stall returns soon afterwards (a relapse).
	promptChecksMin, promptChecksMax = 2, 64
	// relapseChecks is the number of checks after a stall during which a new stall counts as a
	// relapse.
	relapseChecks = 600
)

// stallDetector decides from samples whether a directory or shard is stalled. A stall begins when
// pending work has waited for the timeout, and ends only once work completes in less than half the
// timeout. This hysteresis keeps a disk whose latency is near the timeout from flapping.
type stallDetector struct {
	stalled bool
	// prompt counts the checks with timely progress. The stall ends when it reaches needed.
	prompt, needed int
	// probation is the number of remaining checks during which a new stall counts as a relapse.
	probation int
}

// observe processes the sample of a check, and reports whether stalled has changed. timeout is in
// checks.
func (d *stallDetector) observe(s sample, timeout int) (changed bool) {
	switch {
	case !d.stalled && s.waited < timeout:
		d.probation = max(0, d.probation-1)
		return false
	case !d.stalled:
		d.stalled, d.prompt, d.needed = true, 0, min(2*d.needed, promptChecksMax)
		if d.probation == 0 {
			d.needed = promptChecksMin
		}
		return true
	case 2*s.waited >= timeout:
		d.prompt = 0
	case s.advanced:
		d.prompt++
	}
	if d.prompt < d.needed {
		return false
	}
	d.stalled, d.probation = false, relapseChecks
	return true
}
