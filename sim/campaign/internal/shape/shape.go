package shape

import (
	"fmt"
	"slices"
	"time"

	"odradek/core/journal"
	"odradek/core/metadata/config"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// Shape is the configuration of a run, derived from its seed.
type Shape struct {
	// Durability is the zero value for a single node.
	Durability Durability

	Seed uint64
	// Workload is one of the names in workload.go.
	Workload string
	// Variant is the selected workload if it is a variant of Workload; see variant.go.
	Variant string
	// Scenario is the name of the run's scripted scenario, or "".
	Scenario string
	// Nodes is the broker count, and Shards the initial shard count of each.
	Nodes, Shards int
	// DynamicQuorum is set if only the first node starts as a voter.
	DynamicQuorum bool
	Journal       journal.Options
	// SegmentsOpen limits the segments that a shard keeps open; 0 means no limit.
	SegmentsOpen int
	// Settings apply to every broker.
	Settings []config.Entry
	// Fixed are the settings that the user has chosen; see fixed.go.
	Fixed []config.Entry
	// BackgroundFlush selects flush.policy=background, which acknowledges writes from the page cache.
	// Power losses and writeback errors are then excluded from the faults. The power may still fail
	// once after the fault phase; see scenarios/power_loss.go.
	BackgroundFlush bool
	// BitRot enables bit flips on disk. Losses are then legal if the broker reports them.
	BitRot bool
	// BitRotAtRest is a random number that selects a bit to flip while the broker is idle; 0 means no
	// flip.
	BitRotAtRest uint64
	// Disabled are the kinds of faults that the run's configuration excludes.
	Disabled fault.Set
	// NoBitFlips is set if the run's configuration excludes fault.DiskBitRot.
	NoBitFlips bool
	// LosesJournal removes the journals before the final restart. After a clean shutdown there are no
	// journals to remove, so the run instead modifies the directory as if Apache Kafka had run on it;
	// see storage/takeover_round_trip.go.
	LosesJournal bool
	// FaultDuration is the length of the fault phase.
	FaultDuration time.Duration
	// ThinkTime is how long a client pauses between two operations.
	ThinkTime                                                            time.Duration
	IdempotentProducers, PlainProducers, Consumers, Admins, FrameFuzzers int
	Probers, ModelClients, FakePeers, GroupFuzzers                       int
	TxnProducers, Transformers                                           int
	Topics                                                               []Topic
	Shutdown                                                             Shutdown
	// ModelRecordsOnly limits the model client to record and producer APIs, so that logs grow.
	ModelRecordsOnly bool
	// LongValues enables large, highly compressible values.
	LongValues bool
	// Compacts is set if the run has compacted topics.
	Compacts bool
	// PowerLossAfterStop cuts the power right after a clean shutdown, which must lose nothing under
	// any flush.policy.
	PowerLossAfterStop bool
	MessageBytesMax    int
	// RandomSettings enables the settings of random_settings.go.
	RandomSettings bool
	// Groups is nil if there are none.
	Groups *Groups
	// Takeover is the seed for generating an Apache Kafka log directory, from which the broker starts;
	// 0 means no such directory.
	Takeover uint64
	Traits   Traits
	Roles    Roles
	// ClassicOnly disables the consumer protocol.
	ClassicOnly bool
	// HasFollower adds a standalone log that is appended to and truncated like a follower's; see
	// storage/truncation_follower.go.
	HasFollower bool
	// ShareGroups is the number of share groups. QueueNotes describes them for a failure report.
	ShareGroups int
	QueueNotes  string
	// Streams is nil if there is no streams group.
	Streams *Streams
	// Tiering is nil if the nodes have no object store.
	Tiering *Tiering
	// Healer is nil except in the workload Healing.
	Healer *Healer
}

// Topic is an initial topic.
type Topic struct {
	Name       string
	Partitions int32
	Settings   []config.Entry
	Retention  bool
	Compacted  bool
}

// Shutdown is how the broker stops before the final scan.
type Shutdown uint8

// The kinds of shutdown.
const (
	CleanShutdown Shutdown = iota
	Kill
	PowerLoss
	shutdownKinds
)

// Fault returns the kind of fault that the shutdown counts as.
func (s Shutdown) Fault() fault.Kind {
	return [...]fault.Kind{fault.NodeTerminate, fault.NodeKill, fault.NodePowerLoss}[s]
}

// faultTimeMax bounds the fault phase: minutes of busy clients take gigabytes of history.
const faultTimeMax = 30 * time.Second

// Draw chooses the shape of a run.
func Draw(seed uint64, workload string, fixed ...config.Entry) *Shape {
	draw := chance.New(seed, "campaign")
	s := &Shape{Seed: seed, Workload: workload, Nodes: 1, Shards: 1 + int(draw.Below(4))}
	s.Fixed = fixed
	s.drawVariant()
	workload = s.Workload
	s.BackgroundFlush = s.IsMixed() && s.Variant != IOErrors && draw.OneIn(5)
	s.BitRot = s.IsMixed() && !s.BackgroundFlush && draw.OneIn(8)
	s.BackgroundFlush = s.flushesInBackground(s.BackgroundFlush)
	s.BitRot = s.BitRot && !s.BackgroundFlush
	s.FaultDuration = min(2*time.Second+draw.Tail(2*time.Second), faultTimeMax)
	s.ThinkTime = 2*time.Millisecond + draw.Tail(8*time.Millisecond)
	s.IdempotentProducers, s.PlainProducers = int(draw.Below(3)), int(draw.Below(3))
	if s.IdempotentProducers+s.PlainProducers == 0 {
		s.IdempotentProducers = 1
	}
	s.Consumers = 1 + int(draw.Below(3))
	s.Admins, s.FrameFuzzers = 1, int(draw.Below(2))
	s.Shutdown = Shutdown(draw.Below(uint64(shutdownKinds)))
	more := draw.Fork("more")
	s.PowerLossAfterStop = more.OneIn(2)
	if probing := draw.Fork("prober"); probing.OneIn(8) {
		s.Probers = 1
	}
	if examining := draw.Fork("examiner"); !s.BackgroundFlush && !s.BitRot &&
		s.Variant == "" && (examining.OneIn(3) || workload == Model) {
		s.ModelClients, s.ModelRecordsOnly = 1, examining.OneIn(2)
	}
	long := draw.Fork("long values")
	s.LongValues = long.OneIn(6)
	// Journal files are small, so a run recycles them many times. They may be so small that the
	// entries describing each log's state fill the journal even without any batches.
	s.Journal.FileBytes = int64(32<<10) << draw.Below(6)
	s.Journal.FilesMax = 3 + int(draw.Below(4))
	if opens := draw.Fork("open segments"); opens.OneIn(2) {
		s.SegmentsOpen = 1 + int(opens.Below(8))
	}
	s.MessageBytesMax = int(s.Journal.FileBytes / 4)
	if s.BitRot && draw.OneIn(2) {
		s.BitRotAtRest = draw.Uint64()
	}
	s.LosesJournal = !s.BitRot && !s.MayLoseRecords() && draw.OneIn(6)
	if !s.IsMixed() {
		s.reduceClients()
	}
	compacting := draw.Fork("compaction")
	compacted := s.drawCompaction(&compacting)
	s.Settings = append(s.drawSettings(&draw), s.Settings...)
	s.drawTopics(&draw)
	s.Topics = append(s.Topics, compacted...)
	if !s.IsMixed() && !slices.Contains([]string{Disks, Replication, Failover}, workload) {
		return s
	}
	if s.drawGroups(draw.Fork("groups")); s.Groups != nil {
		s.Settings = append(s.Settings, s.Groups.settings...)
	}
	if !s.IsMixed() {
		return s
	}
	s.drawTakeover(draw.Fork("takeover"))
	following := draw.Fork("following")
	s.HasFollower = !s.BitRot && s.ModelClients == 0 && following.OneIn(s.Odds(followerOneIn))
	if other := draw.Fork("any settings"); s.Takeover == 0 && other.OneIn(randomSettingsOneIn) {
		s.RandomSettings = true
		s.addRandomSettings(&other)
	}
	return s
}

func (s *Shape) drawSettings(draw *chance.Stream) []config.Entry {
	policy := config.FlushDurable
	if s.BackgroundFlush {
		policy = config.FlushBackground
	}
	return []config.Entry{
		{Name: config.FlushPolicy, Value: policy},
		{Name: config.AutoCreateTopicsEnable, Value: "false"},
		{Name: "message.max.bytes", Value: fmt.Sprint(s.MessageBytesMax)},
		// Compact the coordinators' topics early, so that coordinators load compacted logs.
		{Name: "log.cleaner.min.cleanable.ratio", Value: []string{"0", "0.01", "0.5"}[draw.Below(3)]},
	}
}

func (s *Shape) drawTopics(draw *chance.Stream) {
	for i := range 1 + draw.Below(3) {
		t := Topic{Name: fmt.Sprintf("stable-%d", i), Partitions: 1 + int32(draw.Below(4))}
		t.Settings = append(DrawSegments(draw),
			DrawOwnLifetimes(draw, TimestampAfterMax, TimestampBeforeMax)...)
		if i > 0 && draw.OneIn(3) {
			t.Retention = true
			t.Settings = append(t.Settings,
				DrawOwnLifetimes(draw, config.RetentionBytes, config.RetentionMs)...)
		} else {
			t.Settings = append(t.Settings, config.Entry{Name: config.RetentionMs, Value: "-1"})
		}
		if draw.OneIn(6) {
			t.Settings = append(t.Settings, Entry(config.CompressionType, codecName(draw)))
		}
		if draw.OneIn(6) {
			t.Settings = append(t.Settings, Entry("message.timestamp.type", config.LogAppendTime))
		}
		s.Topics = append(s.Topics, t)
	}
}

func codecName(draw *chance.Stream) string {
	return []string{"gzip", "snappy", "lz4", "zstd", "uncompressed"}[draw.Below(5)]
}

// DrawSegments returns topic settings that, in most runs, roll segments often because of a full
// index or their age.
func DrawSegments(draw *chance.Stream) []config.Entry {
	list := DrawOwnLifetimes(draw, config.SegmentMs, segmentJitterMs)
	if !draw.OneIn(4) {
		list = append(list,
			config.Entry{Name: "index.interval.bytes", Value: fmt.Sprint(draw.Below(1024))},
			config.Entry{Name: config.SegmentIndexBytes, Value: fmt.Sprint(16 << draw.Below(5))})
	}
	return list
}

// MayLoseRecords reports whether the final shutdown may lose acknowledged records.
func (s *Shape) MayLoseRecords() bool { return s.BackgroundFlush && s.Shutdown == PowerLoss }

// One run in followerOneIn has a standalone follower log.
const followerOneIn = 20
