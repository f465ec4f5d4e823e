package replication

import (
	"errors"
	"fmt"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica/salvage"
)

// A replica discards committed records only after it has read the same offsets from the leader,
// which verifies them as it responds. A leader with a corrupt log thereby detects the corruption,
// and repairs it from the waiting replica. Records that the leader does not have are set aside
// rather than discarded. These rules apply in three cases:
//
//	fetcher_discard.go    a follower has to restart its log, or to truncate committed records
//	repair_replicate.go   a replica cannot be repaired in place
//	retire.go             a reassignment has removed a replica; only a sole remaining one is read

// extent is the part of a local log that must not be lost.
type extent struct {
	// committed is the end of the records that may be committed, and epoch the leader epoch of the
	// last of them. end is the end of the log.
	committed, end kafka.Offset
	epoch          kafka.LeaderEpoch
	// unknown is set if the extent cannot be read from the files.
	unknown bool
}

// extent returns the extent of the replica's log.
func (p *partition) extent(t *task.Task) extent {
	if p.Log.Failed() != nil {
		return extentOf(t, salvage.Files{Disk: p.Dir.Disk, Dir: p.Log.Dir()})
	}
	return p.openExtent(p.HighWatermark())
}

func (p *partition) openExtent(committed kafka.Offset) extent {
	if committed <= p.Log.LocalStartOffset() {
		committed = 0
	}
	return extent{committed: committed, end: p.Log.LogEndOffset(), epoch: p.Log.EpochAt(committed - 1)}
}

// extentOf returns the extent of a log that has no high watermark.
func extentOf(t *task.Task, files salvage.Files) extent {
	end, epoch, err := files.End(t)
	return extent{committed: end, end: end, epoch: epoch, unknown: err != nil}
}

// replacement is the progress of verifying the leader's log, which is to replace local records. It
// is kept across attempts.
type replacement struct {
	// first is the lowest offset to verify.
	first kafka.Offset
	// blockedAt is where the leader's log could not be read in the last attempt.
	blockedAt kafka.Offset
	// common is the offset up to which verify has found the same records in both logs, or 0.
	common kafka.Offset
	// pace, if set, is called with the size of each response.
	pace func(t *task.Task, bytes int)
}

// probe checks that the leader can read the offset at which the last attempt failed, so that a
// corrupt log is not read in full again and again. It returns the start and end offsets of the
// leader's log.
func (r *replacement) probe(t *task.Task, leader repairSource) (start, end kafka.Offset,
	err error) {
	if start, err = leader.logStart(t); err != nil {
		return 0, 0, err
	}
	if _, end, err = leader.epochEnd(t, leader.epoch); err != nil {
		return 0, 0, err
	}
	if at := max(start, r.first, r.blockedAt); at < end {
		_, _, err = leader.fetchFromLog(t, at, 1)
	}
	return start, end, err
}

// verify reads the leader's log below limit, and fails if any of it is corrupt. It reports whether
// the leader has, or has deleted, every committed record of the local log.
func (r *replacement) verify(t *task.Task, leader repairSource, local extent, limit kafka.Offset,
	ended func() bool) (covered bool, err error) {
	start, end, err := r.probe(t, leader)
	if errors.Is(err, kafka.ErrTopicAuthorizationFailed) {
		return false, nil // a Kafka leader requires the READ ACL, which this broker may lack
	} else if err != nil {
		return false, err
	}
	offset := max(start, r.first)
	for offset < min(end, limit) {
		r.blockedAt = offset
		batches, highWatermark, err := leader.fetchFromLog(t, offset, repairStepBytes)
		if ended() {
			return false, errEnded
		} else if err != nil {
			return false, err
		} else if len(batches) == 0 && offset < highWatermark {
			return false, fmt.Errorf("no records at offset %d", offset)
		} else if len(batches) == 0 {
			break // the leader may return only committed records
		}
		offset = batches[len(batches)-1].NextOffset()
		if r.pace != nil {
			r.pace(t, sizeOf(batches))
		}
	}
	if local.unknown || local.committed <= start {
		return !local.unknown, nil
	}
	epoch, end, err := leader.epochEnd(t, local.epoch)
	r.common = 0
	if epoch == local.epoch {
		r.common = min(end, offset)
	}
	return r.common >= local.committed, err
}

func sizeOf(batches []batch.Batch) (bytes int) {
	for _, b := range batches {
		bytes += len(b)
	}
	return bytes
}

var (
	errEnded    = errors.New("the replica has changed")
	errNoLeader = errors.New("the partition has no leader")
)

// awaitReplacement retries attempt until it succeeds or ended returns true, and reports whether it
// succeeded. Each attempt counts against limit. attrs identify the replica in log messages.
func (m *Manager) awaitReplacement(t *task.Task, limit *task.Semaphore, attrs []any,
	remedy string, ended func() bool, attempt func(*task.Task) error) bool {
	m.repairs.Unverified++
	defer func() { m.repairs.Unverified-- }()
	remindAt := t.Now().Plus(repairPauseMax)
	for pause := repairPauseMin; !ended(); pause = min(2*pause, repairPauseMax) {
		err := withPermit(t, limit, func() error {
			if ended() {
				return errEnded
			}
			return attempt(t)
		})
		if err == nil || ended() {
			return !ended()
		}
		m.World.Trace.Sometimes("a replica is kept because the leader's log is unverified", true)
		if t.Now() >= remindAt {
			remindAt = t.Now().Plus(repairReminder)
			m.World.Log.Error("keeping a log until its replacement is verified",
				append(attrs, "error", err, "remedy", remedy)...)
		}
		for until := t.Now().Plus(pause); t.Now() < until && !ended(); {
			t.Sleep(min(pause, endedPollInterval))
		}
	}
	return false
}

// endedPollInterval is the longest that a waiting verification takes to notice a new leader.
const endedPollInterval = 200 * time.Millisecond

// withLeader calls fn with a connection to the partition's leader.
func (m *Manager) withLeader(id kafka.TopicPartition, fn func(repairSource) error) error {
	p := m.Image.Partition(id)
	if p == nil {
		return errEnded
	}
	leader, ok := m.source(id, p.Leader)
	if !ok {
		return errNoLeader
	}
	defer leader.Close()
	if err := fn(leader); err != nil {
		return fmt.Errorf("verify the log of leader %d: %w", p.Leader, err)
	}
	return nil
}

// withPermit calls attempt while it holds a permit. The permits bound a shard's concurrent
// attempts, and so their memory and connections.
func withPermit(t *task.Task, limit *task.Semaphore, attempt func() error) error {
	limit.Acquire(t, "other repairs")
	defer limit.Release()
	return attempt()
}
