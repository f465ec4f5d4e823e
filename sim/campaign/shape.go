package campaign

import (
	"fmt"
	"math"
	"time"

	"odradek/core/journal"
	"odradek/core/metadata/config"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// shape is what a run is made of, but for what happens in it: the seed decides.
type shape struct {
	// durability is the zero value for a single node.
	durability durability

	seed uint64
	// workload is one of Workloads.
	workload string
	// nodes is how many brokers there are, shards how many each begins with.
	nodes, shards int
	// joins: the brokers are not voters from the beginning, but for the first.
	joins   bool
	journal journal.Options
	// segmentsOpen is how many segments a shard keeps open; 0 is any number.
	segmentsOpen int
	// settings are those of every broker.
	settings []config.Entry
	// background is flush.policy=background: the page cache is enough, so power
	// losses and failing write-behind are left out of the faults. The power may fail
	// once, when the faults are over; see life.go.
	background bool
	// bitRot: bits flip on the disk. Then losses are legal where they are told.
	bitRot bool
	// bitRotAtRest picks a bit that flips while nobody does anything, 0 for none.
	bitRotAtRest uint64
	// noFlips is set if the run's configuration excludes fault.DiskBitRot.
	noFlips bool
	// losesJournal: somebody removes the broker's journals before the last start. After a clean
	// stop there are none, and Apache Kafka has had the directory.
	losesJournal bool
	// lasts is how long the faults go on.
	lasts time.Duration
	// think is how long a client pauses between two operations.
	think                                          time.Duration
	idempotent, plain, consumers, admins, hostiles int
	probers, examiners, strangers, joiners         int
	transactors, transformers                      int
	topics                                         []topicShape
	ending                                         ending
	// examinesRecords: the examiner asks about records and producers alone, so that logs grow.
	examinesRecords bool
	// longValues: some batches hold far more than they take.
	longValues bool
	// tombstonesStay: no compacted topic drops a tombstone, unless it is written over.
	tombstonesStay bool
	// cleaner are the node's settings of a run with compacted topics.
	cleaner []config.Entry
	// cutsAfterStop: the power fails right after a stop in good order, which loses
	// nothing whatever the flush.policy.
	cutsAfterStop   bool
	messageBytesMax int
	// anySettings: nodes and topics have settings of which nobody has thought in particular.
	anySettings bool
	// groups is nil if there are none.
	groups *groupsShape
	// takeover draws what Apache Kafka has left in the log directory, 0 for nothing.
	takeover uint64
	traits   traits
	roles    roles
	// classicOnly: the brokers do not have the consumer protocol.
	classicOnly bool
	// followed: there is a follower, which has nothing to do with the brokers.
	followed bool
}

// topicShape is a topic that is there from the beginning.
type topicShape struct {
	name       string
	partitions int32
	settings   []config.Entry
	retention  bool
	compacted  bool
}

// ending is how the broker goes down before the last look.
type ending uint8

const (
	endsWithStop ending = iota
	endsWithKill
	endsWithPowerLoss
	endings
)

func (e ending) String() string { return [...]string{"stop", "kill", "power loss"}[e] }

// lastsMax bounds the fault phase: minutes of busy clients take gigabytes of history.
const lastsMax = 30 * time.Second

// drawShape decides what a run is made of.
func drawShape(seed uint64, workload string) *shape {
	draw := chance.New(seed, "campaign")
	s := &shape{seed: seed, workload: workload, nodes: 1, shards: 1 + int(draw.Below(4))}
	s.background = s.mixed() && draw.OneIn(5)
	s.bitRot = s.mixed() && !s.background && draw.OneIn(8)
	s.lasts = min(2*time.Second+draw.Tail(2*time.Second), lastsMax)
	s.think = 2*time.Millisecond + draw.Tail(8*time.Millisecond)
	s.idempotent, s.plain = int(draw.Below(3)), int(draw.Below(3))
	if s.idempotent+s.plain == 0 {
		s.idempotent = 1
	}
	s.consumers = 1 + int(draw.Below(3))
	s.admins, s.hostiles = 1, int(draw.Below(2))
	s.ending = ending(draw.Below(uint64(endings)))
	more := draw.Fork("more")
	s.cutsAfterStop = more.OneIn(2)
	if probing := draw.Fork("prober"); probing.OneIn(8) {
		s.probers = 1
	}
	if examining := draw.Fork("examiner"); len(examined()) > 0 && !s.background && !s.bitRot &&
		(examining.OneIn(3) || workload == Model) {
		s.examiners, s.examinesRecords = 1, examining.OneIn(2)
	}
	long := draw.Fork("long values")
	s.longValues = long.OneIn(6)
	// The files of the journal are so small that a run recycles them many times, and
	// that the States of the logs may fill them all.
	s.journal.FileBytes = int64(32<<10) << draw.Below(6)
	s.journal.FilesMax = 3 + int(draw.Below(4))
	if opens := draw.Fork("open segments"); opens.OneIn(2) {
		s.segmentsOpen = 1 + int(opens.Below(8))
	}
	s.messageBytesMax = int(s.journal.FileBytes / 4)
	if s.bitRot && draw.OneIn(2) {
		s.bitRotAtRest = draw.Uint64()
	}
	s.losesJournal = !s.bitRot && !s.forgets() && draw.OneIn(6)
	if !s.mixed() {
		s.thinOut()
	}
	compacting := draw.Fork("compaction")
	compacted := s.drawCompaction(&compacting)
	s.settings = append(s.drawSettings(&draw), s.cleaner...)
	s.drawTopics(&draw)
	s.topics = append(s.topics, compacted...)
	if !s.mixed() {
		return s
	}
	if s.drawGroups(draw.Fork("groups")); s.groups != nil {
		s.settings = append(s.settings, s.groups.settings...)
	}
	s.drawTakeover(draw.Fork("takeover"))
	following := draw.Fork("following")
	s.followed = !s.bitRot && s.examiners == 0 && following.OneIn(followerOneIn)
	if other := draw.Fork("any settings"); s.takeover == 0 && other.OneIn(anySettingsOneIn) {
		s.anySettings = true
		s.drawAnySettings(&other)
	}
	return s
}

// String tells a shape in a few lines, for who reads a failure.
func (s *shape) String() string {
	text := fmt.Sprintf("brokers: %d, of %d shards; %d idempotent and %d plain producers, "+
		"%d consumers, %d hostile clients, %d probers, %d examiners; journal of %d files of %d bytes",
		s.nodes, s.shards, s.idempotent, s.plain, s.consumers, s.hostiles, s.probers, s.examiners,
		s.journal.FilesMax, s.journal.FileBytes)
	text += s.roles.tell(s.nodes) + s.durability.String()
	if s.background {
		text += "; flush.policy=background"
	}
	if s.bitRot {
		text += "; bit rot"
	}
	if s.losesJournal {
		text += "; before the last start the journals are removed, or Kafka has the directory"
	}
	if s.takeover != 0 {
		text += "; in the beginning Kafka has had the directory"
	}
	if s.traits.secured {
		text += "; secured"
	}
	if s.followed {
		text += "; a follower"
	}
	if s.transactors > 0 {
		text += fmt.Sprintf("; %d clients with transactions", s.transactors+s.transformers)
	}
	for _, t := range s.topics {
		text += fmt.Sprintf("\n%s: %d partitions", t.name, t.partitions)
		for _, entry := range t.settings {
			text += " " + entry.Name + "=" + entry.Value
		}
	}
	if s.groups != nil {
		text += s.groups.String()
	}
	return text
}

// faults are those of the allowed kinds that a run of this shape may have.
func (s *shape) faults(allowed fault.Set) fault.Set {
	allowed = s.durability.faults(allowed)
	if s.background {
		allowed = allowed.Without(fault.NodePowerLoss, fault.NodeOutage, fault.NodeCrashInIO,
			fault.NodeCrashInRecovery, fault.NodeCrashAtPlace, fault.NodeChase, fault.DiskSyncError,
			fault.DiskWritebackError, fault.DiskThroughError, fault.DiskSyncDirError,
			fault.DiskStartError, fault.DiskErrorAtPlace, fault.NodeLostAtWrite)
	}
	if s.nodes < 2 {
		allowed = allowed.Without(fault.NetworkPartition, fault.NodeRollingRestart)
	}
	if s.bitRot {
		return allowed
	}
	if s.examiners > 0 {
		allowed = faultsOfExaminers(allowed).Without(fault.DiskDirectoryError, fault.DiskStartError,
			fault.DiskErrorAtPlace)
	}
	return allowed.Without(fault.DiskBitRot)
}

func (s *shape) drawSettings(draw *chance.Stream) []config.Entry {
	policy := config.FlushDurable
	if s.background {
		policy = config.FlushBackground
	}
	settings := []config.Entry{
		{Name: config.FlushPolicy, Value: policy},
		{Name: config.AutoCreateTopicsEnable, Value: "false"},
		// Clocks jump by days; what a producer is remembered by must outlast that.
		{Name: config.ProducerIDExpirationMs, Value: "2147483647"},
		{Name: config.RetentionCheckMs, Value: fmt.Sprint(100 + draw.Below(900))},
		{Name: config.MetadataSnapshotBytes, Value: fmt.Sprint(2000 << draw.Below(6))},
		{Name: config.FetchSessionCacheSlots, Value: fmt.Sprint(draw.Below(5))},
		{Name: "message.max.bytes", Value: fmt.Sprint(s.messageBytesMax)},
		{Name: "log.segment.delete.delay.ms", Value: fmt.Sprint(draw.Below(1000))},
	}
	if !draw.OneIn(4) {
		// A broker whose clock has jumped back takes a client's present for a far
		// future.
		settings = append(settings, config.Entry{Name: "log.message.timestamp.after.max.ms",
			Value: fmt.Sprint(int64(math.MaxInt64))})
	}
	if draw.OneIn(4) {
		settings = append(settings, config.Entry{Name: config.FetchMaxBytes, Value: "4096"})
	}
	return settings
}

func (s *shape) drawTopics(draw *chance.Stream) {
	for i := range 1 + draw.Below(3) {
		t := topicShape{name: fmt.Sprintf("stable-%d", i), partitions: 1 + int32(draw.Below(4))}
		t.settings = drawSegments(draw)
		if i > 0 && draw.OneIn(3) {
			t.retention = true
			bytes := 1000 << draw.Below(8)
			if none := draw.ForkNumber("keeps nothing", i); none.OneIn(4) {
				bytes = 0
			}
			t.settings = append(t.settings,
				config.Entry{Name: config.RetentionBytes, Value: fmt.Sprint(bytes)},
				config.Entry{Name: config.RetentionMs, Value: fmt.Sprint(500 + draw.Below(5000))})
		} else {
			t.settings = append(t.settings, config.Entry{Name: config.RetentionMs, Value: "-1"})
		}
		if draw.OneIn(6) {
			t.settings = append(t.settings,
				config.Entry{Name: config.CompressionType, Value: codecName(draw)})
		}
		if draw.OneIn(6) {
			t.settings = append(t.settings,
				config.Entry{Name: "message.timestamp.type", Value: config.LogAppendTime})
		}
		s.topics = append(s.topics, t)
	}
}

func codecName(draw *chance.Stream) string {
	return []string{"gzip", "snappy", "lz4", "zstd", "uncompressed"}[draw.Below(5)]
}

// drawSegments has segments roll often in most runs: by a full index or by time.
func drawSegments(draw *chance.Stream) []config.Entry {
	var list []config.Entry
	if !draw.OneIn(4) {
		list = append(list,
			config.Entry{Name: "index.interval.bytes", Value: fmt.Sprint(draw.Below(1024))},
			config.Entry{Name: config.SegmentIndexBytes, Value: fmt.Sprint(16 << draw.Below(5))})
	}
	if draw.OneIn(3) {
		list = append(list,
			config.Entry{Name: config.SegmentMs, Value: fmt.Sprint(100 + draw.Below(2000))})
	}
	return list
}
