package storage

import (
	"errors"
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/protocol/dirstate"
	"odradek/core/stats"
	"odradek/core/task"
)

// A directory is impaired while it is full or stalled. Shard 0 checks the journals of all shards
// periodically, decides which directories are stalled (stall.go), and passes the result to the
// other shards with the next check. A shard that does not respond, for example because it is stuck
// in a system call, counts as blocked.
//
// Unlike a deadline on each I/O operation, these checks add no timer or wrapper to the data path.
//
// A slow disk is not fully isolated: a connection's responses stay in order, and a follower fetches
// all partitions of one leader together until a directory counts as stalled.

const (
	// checksPerTimeoutMin and checkIntervalMax set the resolution of log.dir.stall.timeout.ms.
	checksPerTimeoutMin = 8
	checkIntervalMax    = time.Second
)

// stalls is the result of a check. Shards share it, so it is never modified.
type stalls struct {
	// dirs and shards mark the stalled directories and shards. dirs is indexed like Store.All. Both
	// are nil before the first stall.
	dirs, shards []bool
}

// progressWatch is the state of the checks, on shard 0.
type progressWatch struct {
	dirs, shards []stallDetector
	// samples aggregates the shards' samples of each directory since the last check.
	samples []sample
	// pendingFor counts, for each shard, the checks since checkShard sent it a request that is still
	// outstanding. It is 0 if there is no such request.
	pendingFor []int
}

// State returns why the directory is impaired. It is zero for a failed directory.
func (d *Dir) State() (state dirstate.State) {
	if d.failed != nil || d.Disk == nil {
		return 0
	}
	if d.Disk.Full() {
		state |= dirstate.Full
	}
	if stalled := d.store.stalls.dirs; stalled != nil && stalled[d.Index] {
		state |= dirstate.Stalled
	}
	return state
}

// IsStalled reports whether State includes dirstate.Stalled.
func (d *Dir) IsStalled() bool { return d.State()&dirstate.Stalled != 0 }

// IsBlocked reports whether this shard's I/O in the directory is overdue right now. A stalled
// directory that is not blocked makes slow progress.
func (d *Dir) IsBlocked() bool {
	return d.watch.waited >= d.store.StallChecks() && (d.Disk.Hung() || d.steps() == d.watch.steps)
}

func (d *Dir) isHealthy() bool { return d.failed == nil && d.State() == 0 }

// HasHealthyDir reports whether an entry of log.dirs is online and not impaired.
func (s *Store) HasHealthyDir() bool { return slices.ContainsFunc(s.Dirs, (*Dir).isHealthy) }

// IsShardBlocked reports whether a shard has stopped responding.
func (s *Store) IsShardBlocked(shard int) bool {
	return s.stalls.shards != nil && s.stalls.shards[shard]
}

// HasBlockedShard reports whether IsShardBlocked holds for any shard.
func (s *Store) HasBlockedShard() bool { return slices.Contains(s.stalls.shards, true) }

// ErrBlocked is returned by a wait for a directory that is blocked; see IsBlocked.
var ErrBlocked = errors.New("the log directory is stalled")

// Await calls wait, repeatedly if it returns task.ErrDeadline. It returns ErrBlocked once the
// directory is blocked, so that the caller can serve other directories.
func (d *Dir) Await(t *task.Task, wait func(deadline kafka.Instant) error) error {
	if len(d.store.Dirs) == 1 {
		return wait(kafka.Never)
	}
	for period := d.store.stallTimeout(); !d.IsBlocked(); period = d.store.checkInterval() {
		if err := wait(t.Now().Plus(period)); !errors.Is(err, task.ErrDeadline) {
			return err
		}
	}
	return ErrBlocked
}

func (s *Store) stallTimeout() time.Duration {
	return kafka.Milliseconds(s.Node.LogDirStallTimeoutMs)
}

func (s *Store) checkInterval() time.Duration {
	return min(s.stallTimeout()/checksPerTimeoutMin, checkIntervalMax)
}

// StallChecks returns log.dir.stall.timeout.ms as a number of checks.
func (s *Store) StallChecks() int {
	return max(checksPerTimeoutMin, int(s.stallTimeout()/checkIntervalMax))
}

// WatchProgress runs the checks on shard 0 until the node stops. It calls checked after each.
func (s *Store) WatchProgress(t *task.Task, checked func()) {
	dirs, shards := len(s.All), s.World.Shards.Count()
	w := &progressWatch{dirs: make([]stallDetector, dirs), samples: make([]sample, dirs),
		shards: make([]stallDetector, shards), pendingFor: make([]int, shards)}
	for t.Sleep(s.checkInterval()); !s.Stopping; t.Sleep(s.checkInterval()) {
		for i, d := range s.All {
			w.add(i, d.check(d.probeAfter()))
		}
		s.decide(w)
		for shard := 1; shard < shards; shard++ {
			if w.pendingFor[shard]++; w.pendingFor[shard] == 1 {
				s.World.Loop.Spawn("check a shard", func(t *task.Task) { s.checkShard(t, w, shard) })
			}
		}
		checked()
	}
}

// probeAfter returns the number of checks for which the directory's journal may be idle before
// shard 0 probes it with an empty entry, or 0 for never. A directory that is not stalled is probed
// only in a cluster, where another node can take over.
//
// An idle directory gets one probe per timeout, so detecting its stall can take two timeouts.
func (d *Dir) probeAfter() int {
	switch {
	case d.IsStalled():
		return 1
	case d.store.Node.Cluster != nil:
		return d.store.StallChecks()
	}
	return 0
}

func (w *progressWatch) add(dir int, s sample) {
	sum := &w.samples[dir]
	sum.waited, sum.advanced = max(sum.waited, s.waited), sum.advanced || s.advanced
}

// checkShard passes the last result to another shard, and collects its samples.
func (s *Store) checkShard(t *task.Task, w *progressWatch, shard int) {
	result, samples := s.stalls, make([]sample, len(s.All))
	s.shards.On(t, shard, "check the log directories", func(_ *task.Task, other *Store) {
		if other.stalls = result; other.Stopping {
			return
		}
		for i, d := range other.All {
			samples[i] = d.check(0)
		}
	})
	for i := range samples {
		w.add(i, samples[i])
	}
	w.pendingFor[shard] = 0
}

// decide updates s.stalls from the samples, and logs the changes.
func (s *Store) decide(w *progressWatch) {
	changed, log := false, s.World.Log
	for i, d := range s.All {
		if !w.dirs[i].observe(w.samples[i], s.StallChecks()) {
			continue
		}
		changed = true
		s.World.Trace.Event("log directory stalled", d.Path, stats.One(w.dirs[i].stalled), 0)
		if w.dirs[i].stalled {
			log.Error("a log directory is stalled", "directory", d.Path, "timeout", s.stallTimeout(),
				"disk_full", d.State()&dirstate.Full != 0,
				"remedy", "check the device and its free space; the node resumes when I/O completes")
		} else {
			log.Info("a log directory is no longer stalled", "directory", d.Path)
		}
	}
	clear(w.samples)
	for shard, age := range w.pendingFor {
		if w.shards[shard].observe(sample{waited: age, advanced: age == 0}, s.StallChecks()) {
			changed = true
			s.World.Trace.Event("shard blocked", "", int64(shard), stats.One(w.shards[shard].stalled))
		}
	}
	if changed {
		s.stalls = stalls{dirs: verdicts(w.dirs), shards: verdicts(w.shards)}
	}
}

func verdicts(detectors []stallDetector) (stalled []bool) {
	for _, d := range detectors {
		stalled = append(stalled, d.stalled)
	}
	return stalled
}

// HeartbeatReport describes the impaired directories to the controller.
func (s *Store) HeartbeatReport() (report dirstate.Report) {
	var least dirstate.State
	for _, d := range s.Dirs {
		state := d.State()
		if report.Add(string(d.ID[:]), state); state != 0 && (least == 0 || state < least) {
			least = state
		}
	}
	if !s.HasHealthyDir() {
		report.Add(dirstate.AllDirs, least)
	}
	report.Add(dirstate.MetadataDir, s.Metadata.State())
	return report
}
