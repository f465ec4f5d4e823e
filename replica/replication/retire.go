package replication

import (
	"errors"
	"math"
	"time"

	"odradek/controller"
	"odradek/controller/healer"
	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica/partitions"
	"odradek/replica/salvage"
	"odradek/replica/storage"
)

// A replica that a reassignment has removed may have records that an unclean election has lost, or
// the last intact copy of a batch. Unless the metadata rules that out (partitions.DropReassigned),
// its log becomes a stray, with a marker that lets the next startup continue. One task retires it:
//
//  1. Wait until the partition has a leader and a complete ISR.
//  2. If only one replica remains, read its log, at the healer's rate. Two or more are not read,
//     because the scrub finds a corrupt one and the others repair it.
//  3. Compare the stray's last leader epoch and end offset with the leader's.
//  4. Delete the stray, except for the records that the leader lacks.

const (
	// isrPollInterval is how often a stray checks whether the ISR is complete.
	isrPollInterval = time.Second
	// tailOffsetsMax limits what keepTail copies.
	tailOffsetsMax = 100_000
	// tailBackoffMax is the longest wait before a failed copy is retried.
	tailBackoffMax = 5 * time.Minute
	// afterAll is above every offset of a log.
	afterAll kafka.Offset = math.MaxInt64
)

// retirement is the state of the task that retires a stray.
type retirement struct {
	storage.Stray
	manager *Manager
	// forks is Manager.forks at a time when the metadata accounted for the partition.
	forks int
	// known is the stray's extent if its high watermark is reliable. Otherwise it is nil, and every
	// record counts as committed.
	known *extent
	// lostFrom is the first offset that a leader has lacked, or afterAll. It never rises, or lost
	// records would count as covered once retention has passed them.
	lostFrom kafka.Offset
}

// NoteFork is called when the shard has switched to the metadata of a recovered quorum, which may
// lack topics that were never deleted.
func (m *Manager) NoteFork() { m.forks++ }

// RetireUnassigned retires the strays that startup has found or set aside. Call it on shard 0.
func (m *Manager) RetireUnassigned() {
	for _, stray := range m.store.TakeUnassigned() {
		m.retire(stray, nil)
	}
}

// RetireReassigned implements partitions.Observer.Reassigned.
func (m *Manager) RetireReassigned(hosted *partitions.Hosted, stray storage.Stray,
	handedOver bool) {
	var known *extent
	wasOnline := errors.Is(hosted.Log.Failed(), log.ErrClosed)
	if handedOver && wasOnline {
		// A busy leader leaves uncommitted records behind, which are no loss.
		p := partition{Hosted: hosted}
		known = new(p.openExtent(p.HighWatermark()))
	}
	m.retire(stray, known)
}

func (m *Manager) retire(stray storage.Stray, known *extent) {
	r := &retirement{Stray: stray, manager: m, forks: m.forks, known: known, lostFrom: afterAll}
	m.World.Loop.Spawn("retire a replica", r.run)
}

// run returns when the stray is deleted, or is left to the operator or the next startup.
func (r *retirement) run(t *task.Task) {
	m := r.manager
	backoff := repairPauseMax
	for !r.isInterrupted() {
		p := m.Image.Partition(r.Partition)
		switch {
		case r.Dir.IsUnresponsive():
			t.Sleep(isrPollInterval)
		case p == nil && m.forks != r.forks:
			r.WarnUnknown()
			return
		case p == nil: // the topic was deleted
			r.remove(t)
			return
		case p.Leader == kafka.NoBroker || len(p.ISR) < len(p.Replicas):
			t.Sleep(isrPollInterval)
		case r.verify(t, p):
			err := r.discard(t)
			if err == nil {
				return
			}
			m.World.Log.Warn("cannot save the records of a reassigned replica that the leader lacks; "+
				"keeping its whole log", "directory", r.Path(), "error", err,
				"remedy", "free disk space for the next attempt, or "+storage.StrayRemedy)
			t.Sleep(backoff)
			backoff = min(2*backoff, tailBackoffMax)
		}
	}
}

func (r *retirement) isInterrupted() bool { return r.manager.Stopping || r.Dir.Failed() != nil }

// verify compares the stray with the log of p's leader, and updates lostFrom. It retries after
// errors, and returns false if the partition changes first.
func (r *retirement) verify(t *task.Task, p *image.Partition) bool {
	m := r.manager
	assert.That(len(p.ISR) >= len(p.Replicas), "a stray is compared only with a complete ISR")
	ended := func() bool {
		now := m.Image.Partition(r.Partition)
		return r.isInterrupted() || r.Dir.IsUnresponsive() || now == nil ||
			now.PartitionEpoch != p.PartitionEpoch || now.LeaderEpoch != p.LeaderEpoch
	}
	check := replacement{first: afterAll} // reads no records
	limit := &m.verifications
	if len(p.ISR) < 2 {
		check = replacement{pace: m.paceVerification}
		limit = &m.pacedVerifications
	}
	attempt := func(t *task.Task) error {
		local := r.extent(t)
		return m.withLeader(r.Partition, func(leader repairSource) error {
			covered, err := check.verify(t, leader, local, local.end, ended)
			if err == nil && !covered && !ended() {
				r.lostFrom = min(r.lostFrom, check.common)
			}
			return err
		})
	}
	return m.awaitReplacement(t, limit, []any{"directory", r.Path()}, "if the leader is corrupt, "+
		"assign the partition to this broker again, which repairs it from this directory", ended, attempt)
}

func (r *retirement) extent(t *task.Task) extent {
	if r.known != nil {
		return *r.known
	}
	return extentOf(t, salvage.Files{Disk: r.Dir.Disk, Dir: r.Name})
}

// discard deletes a verified stray. It keeps the records from lostFrom on.
func (r *retirement) discard(t *task.Task) error {
	m := r.manager
	if r.lostFrom == afterAll {
		r.remove(t)
		return nil
	}
	topic := m.Image.TopicByID(r.Partition.Topic).Name
	return withPermit(t, &m.verifications, func() error {
		if r.isInterrupted() {
			return nil
		}
		if r.lostFrom > 0 && r.extent(t).end-r.lostFrom <= tailOffsetsMax {
			return r.keepTail(t, topic)
		}
		m.World.Log.Warn("keeping a reassigned replica with records that the leader lacks",
			"directory", r.Path(), "remedy", storage.StrayRemedy)
		return r.Keep(t)
	})
}

// keepTail replaces the stray by one with only the records that the leader lacks. A leader that
// crashes often has a few, which should not keep its whole log on the disk.
func (r *retirement) keepTail(t *task.Task, topic string) error {
	name, err := r.Dir.CopyAside(t, r.Name, topic, r.Partition, r.lostFrom)
	if errors.Is(err, env.ErrIO) {
		r.Dir.Fail(err)
	}
	if err != nil {
		return errors.Join(err, r.Keep(t)) // the next startup would not know lostFrom
	}
	r.manager.World.Log.Warn("keeping the last records of a reassigned replica, which the leader "+
		"lacks", "directory", r.Dir.PathOf(name), "offset", r.lostFrom, "remedy", storage.StrayRemedy)
	r.remove(t)
	return nil
}

func (r *retirement) remove(t *task.Task) {
	r.manager.World.Log.Info("deleting the log of a reassigned replica", "directory", r.Path())
	if err := r.Dir.RemoveStray(t, r.Name); errors.Is(err, env.ErrIO) {
		r.Dir.Fail(err)
	}
}

// paceVerification waits until the reads of all shards together are within the healer's rate.
func (m *Manager) paceVerification(t *task.Task, bytes int) {
	rate := healer.SettingsOf(controller.ViewOf(m.Context)).BytesPerSecond
	cost := time.Duration(bytes) * time.Second / time.Duration(rate)
	m.shards.On(t, 0, "pace a verification", func(t *task.Task, first *Manager) {
		first.pacedUntil = max(first.pacedUntil, t.Now()).Plus(cost)
		t.SleepUntil(first.pacedUntil)
	})
}
