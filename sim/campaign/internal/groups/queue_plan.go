package groups

import (
	"fmt"
	"math"
	"slices"
	"time"

	"odradek/core/metadata/config"
	"odradek/jepsen/check/queues"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
)

const (
	// One out of mixedOneIn eligible runs of the Mixed workload has share groups.
	mixedOneIn = 6
	// lockMin is the shortest lock duration that a broker allows.
	lockMin        = time.Second
	sessionTimeout = 1200 * time.Millisecond
	// deadLetterRetention is longer than any clock jump, so dead letters with correct timestamps
	// never expire. A dead letter wrongly stamped with the monotonic clock looks older than this
	// retention and expires, which exposes the bug.
	deadLetterRetention = 20 * 365 * 24 * time.Hour
)

// DrawQueues decides whether a run has share groups, and adds their node settings. It excludes runs
// that may lose acknowledged writes, and runs with a client that expects to know all groups.
func DrawQueues(s *shape.Shape) {
	draw := chance.New(s.Seed, "share groups")
	eligible := s.IsMixed() && !s.MayLoseRecords() && !s.BitRot && !s.LosesJournal &&
		s.Takeover == 0 && s.ModelClients == 0 && s.GroupFuzzers == 0 && !s.RandomSettings
	if s.Workload != shape.Queues && !(eligible && draw.OneIn(s.Odds(mixedOneIn))) {
		return
	}
	if s.ShareGroups = 1; !s.IsMixed() && draw.OneIn(3) {
		s.ShareGroups = 2
	}
	s.Settings = append(s.Settings,
		shape.Entry("group.share.min.record.lock.duration.ms", lockMin),
		shape.Entry("group.share.min.session.timeout.ms", 1),
		shape.Entry("group.share.min.heartbeat.interval.ms", 1),
		shape.Entry(config.ShareSessionTimeoutMs, sessionTimeout),
		shape.Entry(config.ShareHeartbeatIntervalMs, sessionTimeout/6),
		shape.Entry(config.ShareTopicPartitions, 1+draw.Below(3)),
		shape.Entry(config.ShareTopicCompressionCodec, oneOf(&draw, 0, 0, 0, 2)))
}

// groupPlan is the configuration of a share group and its workers.
type groupPlan struct {
	queues.Settings
	id            string
	workers       int
	fromLatest    bool
	copiesRecords bool
	// lifetimes are the group's durations and limits, as far as they are set.
	lifetimes []config.Entry
	// fetchBytes is the byte limit of all fetches.
	fetchBytes int32
	// abandons lets workers close a connection while a request is in flight. An abandoned fetch may
	// increase a record's delivery count without any worker seeing the delivery, which weakens the
	// check for skipped records.
	abandons bool
}

func drawGroup(s *shape.Shape, draw *chance.Stream, index int) groupPlan {
	p := groupPlan{id: fmt.Sprintf(oneOf(draw, "queue-%d", "queue:%d", ":a:queue:%d:"), index+1),
		workers: 2 + int(draw.Below(2)), fromLatest: draw.OneIn(3), copiesRecords: !draw.OneIn(3),
		fetchBytes: oneOf[int32](draw, 1, 500, 1<<20, math.MaxInt32),
		abandons:   draw.OneIn(3)}
	p.lifetimes = shape.DrawOwnLifetimes(draw, config.GroupShareRecordLockDurationMs,
		config.GroupShareDeliveryCountLimit, config.GroupShareRecordLocks, config.GroupShareBackoffMs,
		config.GroupShareBackoffMaxMs)
	p.Settings = queues.Settings{
		Lock:          s.Lifetime(config.GroupShareRecordLockDurationMs, p.lifetimes...),
		DeliveryLimit: int16(s.Number(config.GroupShareDeliveryCountLimit, p.lifetimes...)),
		Backoff:       s.Lifetime(config.GroupShareBackoffMs, p.lifetimes...),
		BackoffMax:    s.Lifetime(config.GroupShareBackoffMaxMs, p.lifetimes...),
		Multiplier:    1 + int(draw.Below(3)),
		ReadCommitted: draw.OneIn(2),
		DeadLetters:   !draw.OneIn(3),
	}
	return p
}

func (p *groupPlan) settings() []config.Entry {
	all := append(slices.Clone(p.lifetimes),
		shape.Entry(config.GroupShareBackoffMultiplier, p.Multiplier))
	if !p.fromLatest {
		all = append(all, shape.Entry(config.GroupShareAutoOffsetReset, "earliest"))
	}
	if p.ReadCommitted {
		all = append(all, shape.Entry(config.GroupShareIsolationLevel, "read_committed"))
	}
	if p.DeadLetters {
		all = append(all, shape.Entry(config.GroupDeadLetterTopic, deadLetterTopic),
			shape.Entry(config.GroupDeadLetterCopyRecord, p.copiesRecords))
	}
	return all
}

// drawTopics chooses the source topic and the dead-letter topic.
func drawTopics(draw *chance.Stream, compacted bool) (jobs, deadLetters shape.Topic) {
	anyTime := shape.Entry("message.timestamp.after.max.ms", int64(math.MaxInt64))
	jobs = shape.Topic{Name: jobsTopic, Partitions: 1 + int32(draw.Below(3)), Compacted: compacted,
		Settings: append(shape.DrawSegments(draw), anyTime, shape.Entry(config.RetentionMs, -1))}
	if jobs.Compacted {
		jobs.Settings = append(jobs.Settings, shape.Entry(config.CleanupPolicy, "compact,delete"),
			shape.Entry(config.MinCleanableDirtyRatio, 0),
			shape.Entry(config.DeleteRetentionMs, shape.Forever))
	}
	return jobs, shape.Topic{Name: deadLetterTopic, Partitions: 1 + int32(draw.Below(2)),
		Settings: []config.Entry{anyTime, shape.Entry(config.DeadLetterEnable, true),
			shape.Entry(config.RetentionMs, deadLetterRetention),
			shape.Entry("max.message.bytes", oneOf(draw, 700, 8000))}}
}

func oneOf[T any](draw *chance.Stream, choices ...T) T {
	return choices[draw.Below(uint64(len(choices)))]
}
