package groups

import (
	"fmt"
	"math"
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
		setting("group.share.min.record.lock.duration.ms", lockMin),
		setting("group.share.min.session.timeout.ms", 1),
		setting("group.share.min.heartbeat.interval.ms", 1),
		setting(config.ShareSessionTimeoutMs, sessionTimeout),
		setting(config.ShareHeartbeatIntervalMs, sessionTimeout/6),
		setting(config.ShareAssignmentIntervalMs, oneOf(&draw, 0, 50)),
		setting(config.ShareTopicPartitions, 1+draw.Below(3)),
		setting(config.ShareTopicCompressionCodec, oneOf(&draw, 0, 0, 0, 2)),
		setting(config.ShareUpdatesPerSnapshot, oneOf(&draw, 0, 2, 10, 500)),
		setting(config.SharePruneIntervalMs, oneOf(&draw, 200, 1000, 300_000)),
		setting(config.ShareColdSnapshotIntervalMs, oneOf(&draw, 1500, 300_000)),
		setting(config.ShareWriteTimeoutMs, oneOf(&draw, 300, 5000)))
}

// groupPlan is the configuration of a share group and its workers.
type groupPlan struct {
	queues.Settings
	id            string
	workers       int
	fromLatest    bool
	copiesRecords bool
	recordLocks   int
	// fetchBytes is the byte limit of all fetches.
	fetchBytes int32
	// abandons lets workers close a connection while a request is in flight. An abandoned fetch may
	// increase a record's delivery count without any worker seeing the delivery, which weakens the
	// check for skipped records.
	abandons bool
}

func drawGroup(draw *chance.Stream, index int) groupPlan {
	p := groupPlan{id: fmt.Sprintf(oneOf(draw, "queue-%d", "queue:%d", ":a:queue:%d:"), index+1),
		workers: 2 + int(draw.Below(2)), fromLatest: draw.OneIn(3), copiesRecords: !draw.OneIn(3),
		recordLocks: oneOf(draw, 100, 2000), fetchBytes: oneOf[int32](draw, 1, 500, 1<<20,
			math.MaxInt32),
		abandons: draw.OneIn(3)}
	p.Settings = queues.Settings{Lock: oneOf(draw, lockMin, lockMin, 3*lockMin), Multiplier: 2,
		DeliveryLimit: oneOf[int16](draw, 2, 3, 5, 10), ReadCommitted: draw.OneIn(2),
		DeadLetters: !draw.OneIn(3)}
	if draw.OneIn(2) {
		p.Backoff = time.Duration(10+draw.Below(100)) * time.Millisecond
		p.BackoffMax, p.Multiplier = 5*p.Backoff, 1+int(draw.Below(3))
	}
	return p
}

func (p *groupPlan) settings() []config.Entry {
	all := []config.Entry{setting(config.GroupShareRecordLockDurationMs, p.Lock),
		setting(config.GroupShareDeliveryCountLimit, p.DeliveryLimit),
		setting(config.GroupShareRecordLocks, p.recordLocks)}
	if !p.fromLatest {
		all = append(all, setting(config.GroupShareAutoOffsetReset, "earliest"))
	}
	if p.ReadCommitted {
		all = append(all, setting(config.GroupShareIsolationLevel, "read_committed"))
	}
	if p.Backoff > 0 {
		all = append(all, setting(config.GroupShareBackoffMs, p.Backoff),
			setting(config.GroupShareBackoffMaxMs, p.BackoffMax),
			setting(config.GroupShareBackoffMultiplier, p.Multiplier))
	}
	if p.DeadLetters {
		all = append(all, setting(config.GroupDeadLetterTopic, deadLetterTopic),
			setting(config.GroupDeadLetterCopyRecord, p.copiesRecords))
	}
	return all
}

// drawTopics chooses the source topic and the dead-letter topic.
func drawTopics(draw *chance.Stream, compacted bool) (jobs, deadLetters shape.Topic) {
	anyTime := setting("message.timestamp.after.max.ms", int64(math.MaxInt64))
	jobs = shape.Topic{Name: jobsTopic, Partitions: 1 + int32(draw.Below(3)), Compacted: compacted,
		Settings: append(shape.DrawSegments(draw), anyTime, setting(config.RetentionMs, -1))}
	if jobs.Compacted {
		jobs.Settings = append(jobs.Settings, setting(config.CleanupPolicy, "compact,delete"),
			setting(config.MinCleanableDirtyRatio, 0), setting(config.DeleteRetentionMs, shape.Forever))
	}
	return jobs, shape.Topic{Name: deadLetterTopic, Partitions: 1 + int32(draw.Below(2)),
		Settings: []config.Entry{anyTime, setting(config.DeadLetterEnable, true),
			setting(config.RetentionMs, deadLetterRetention),
			setting("max.message.bytes", oneOf(draw, 700, 8000))}}
}

// setting formats a configuration entry. A duration is given in milliseconds.
func setting(name string, value any) config.Entry {
	if d, ok := value.(time.Duration); ok {
		value = d.Milliseconds()
	}
	return config.Entry{Name: name, Value: fmt.Sprint(value)}
}

func oneOf[T any](draw *chance.Stream, choices ...T) T {
	return choices[draw.Below(uint64(len(choices)))]
}
