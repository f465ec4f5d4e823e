package checks

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/replica"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/exempt"
	"odradek/sim/internal/disturbance"
	"odradek/sim/logaudit"
)

// logFacts caches what the surveys have read from the files of a replica.
type logFacts struct {
	// oldest describes the oldest segment, while the log has the range oldestOf.
	oldest   segmentFacts
	oldestOf logRange
	// idleAt is the log's range at the last survey, and keysOf that at the last comparison of keys.
	idleAt, keysOf logRange
	repeatsKeys    bool
}

// logRange changes when the segments of a log change.
type logRange struct {
	start, compacted, end kafka.Offset
	// size is set only where it matters.
	size int64
}

// segmentFacts describes a segment file. newest is NoTimestamp if it is unknown.
type segmentFacts struct {
	name   string
	size   int64
	newest kafka.Timestamp
}

func (r *hostedReplica) facts() *logFacts {
	if r.node.logs[r.Replica] == nil {
		r.node.logs[r.Replica] = &logFacts{}
	}
	return r.node.logs[r.Replica]
}

// readOldest reads the segment that contains the log start offset.
func (r *hostedReplica) readOldest() segmentFacts {
	d := r.node.DiskOf(r.Log.Dir())
	live := liveSegments(d.Names(r.Log.Dir()), r.Log.LogStartOffset())
	if len(live) == 0 {
		return segmentFacts{}
	}
	name := fmt.Sprintf("%s/%020d.log", r.Log.Dir(), live[0])
	contents, _ := d.Contents(name)
	return segmentFacts{name, int64(len(contents)), maxTimestamp(contents)}
}

// maxTimestamp returns the latest timestamp in a segment, or NoTimestamp if it is unknown.
func maxTimestamp(contents []byte) kafka.Timestamp {
	newest := kafka.NoTimestamp
	for len(contents) > 0 {
		b, rest, err := batch.Next(contents)
		if err != nil {
			return kafka.NoTimestamp
		}
		if b.RecordCount() > 0 { // an emptied batch keeps its old timestamp
			newest = max(newest, b.MaxTimestamp())
		}
		contents = rest
	}
	return newest
}

// findRetention checks a leader's oldest segment. A follower deletes its last segment once the
// leader has deleted the records. Tiered logs have their own rules.
func findRetention(s *survey, r *hostedReplica) {
	n, l, settings := r.node, r.Log, r.node.topic(r.Topic)
	if r.Role() == replica.Offline || l.HasOffloaded() || l.SizeBytes() == 0 {
		return
	}
	owe := func(lost time.Duration, name, why string) {
		s.owe(n, n.duration(config.RetentionCheckMs), lost+s.together(n)+s.intact(n, r.Partition),
			"keeps %s, which %s", name, why)
	}
	current := logRange{start: l.LogStartOffset(), compacted: l.CompactedEndOffset(),
		end: l.ClosedEndAfter(l.LogStartOffset())}
	if settings.CleanupCompact {
		current.size = l.SizeBytes()
	}
	if current.end <= current.start {
		current.end = l.LogEndOffset()
		if len(l.Unwritten()) > 0 {
			return
		}
	}
	isDeleted := !r.Leads() && current.start == l.LogEndOffset()
	if (!r.Leads() && !isDeleted) || current.end > r.HighWatermark() || !settings.CleanupDelete ||
		(settings.RetentionMs < 0 && settings.RetentionBytes < 0) {
		return
	}
	facts := r.facts()
	if facts.oldestOf != current {
		facts.oldestOf = current
		facts.oldest = r.readOldest()
	}
	switch oldest := facts.oldest; {
	case oldest.size == 0:
	case settings.RetentionBytes >= 0 && l.SizeBytes()-oldest.size >= settings.RetentionBytes:
		owe(0, oldest.name, "exceeds retention.bytes")
	case settings.RetentionMs >= 0 && oldest.newest >= 0 &&
		int64(n.Wall()-oldest.newest) > settings.RetentionMs:
		owe(s.trustedClock(n, timerOf(settings.RetentionMs)), oldest.name, "exceeds retention.ms")
	}
}

// findCompaction finds a log that is due by its own account or, once it is idle, by its keys.
func findCompaction(s *survey, r *hostedReplica) {
	n, l, settings := r.node, r.Log, r.node.topic(r.Topic)
	if !settings.CleanupCompact || r.Role() == replica.Offline || s.run.Shape.Tiering != nil ||
		l.Uncleanable() != nil {
		return
	}
	facts := r.facts()
	current := logRange{l.LogStartOffset(), l.CompactedEndOffset(), l.LogEndOffset(), l.SizeBytes()}
	stable := l.LogEndOffset()
	if r.Leads() {
		stable = r.LastStableOffset()
	} else if r.HighWatermark() < stable || l.OpenTransactions() > 0 {
		return // reading a follower's last stable offset would change its state
	}
	if facts.idleAt == current && facts.keysOf != current {
		var files logaudit.Files
		if files.Read(n.DiskOf(l.Dir()), l) {
			facts.keysOf = current
			facts.repeatsKeys = files.NeedsCompaction(stable, settings, n.Wall())
		}
	}
	facts.idleAt = current
	if (facts.keysOf == current && facts.repeatsKeys) || l.Dirt(n.Wall(), stable).Due() {
		// After a read error, the cleaner skips a log for 10 minutes.
		mayClean := !n.Had(disturbance.DiskError, n.Booted())
		timer := n.duration(config.CleanerBackoffMs) + s.cleaningTime(n)
		s.owe(n, timer, s.together(n)+s.intact(n, r.Partition)+
			s.trustedClock(n, timerOf(settings.MinCompactionLagMs))+unless(mayClean && !n.isCompacting()),
			"has not compacted %s, of %d bytes, beyond offset %d", l.Dir(), l.SizeBytes(),
			current.compacted)
	}
}

// cleaningTime returns how long the throttle may delay a pass over all of a node's logs. A pass
// reads a log twice and writes it once, and one shard may have only its share of the rate.
func (s *survey) cleaningTime(n *surveyedNode) time.Duration {
	if !n.Run.Shape.IsShort(config.CleanerIOBytesPerSecond) {
		return 0
	}
	var bytes int64
	for _, r := range s.replicas {
		if r.node == n {
			bytes += 3 * r.Log.SizeBytes()
		}
	}
	perShard := n.Run.Shape.Number(config.CleanerIOBytesPerSecond) / int64(len(n.Shards()))
	return time.Duration(bytes) * time.Second / time.Duration(max(perShard, 1))
}

// isCompacting reports whether a cleaner is in a pass. As in Kafka, dirtier logs go first for as
// long as there are any.
func (n *surveyedNode) isCompacting() bool {
	return slices.ContainsFunc(n.Stories(), func(story string) bool {
		return strings.Contains(story, ": cleaner,") && !strings.HasSuffix(story, "a sleep")
	})
}

func findExpiredProducers(s *survey, r *hostedReplica) {
	n, lifetime := r.node, r.node.number(config.ProducerIDExpirationMs)
	if r.Log.ProducerBytes() == 0 || r.Role() == replica.Offline {
		return
	}
	for _, p := range r.Log.Producers() {
		if p.TransactionStart == kafka.NoOffset && int64(n.Wall()-p.LastTimestamp) > lifetime {
			s.owe(n, n.duration(config.RetentionCheckMs),
				s.together(n)+s.trustedClock(n, timerOf(lifetime)),
				"keeps the expired producer %d of offset %d in %s", p.ID, p.LastOffset, r.Log.Dir())
		}
	}
}

// Exemption from CL-Transactions: An open transaction that no coordinator knows may remain. It can
// come from an Apache Kafka directory, from transaction.partition.verification.enable=false, or
// from a power loss with flush.policy=background.
var hangingTransaction = exempt.New("hanging-transaction")

// mayHang reports whether no coordinator may know a producer's open transaction, so that only an
// operator can abort it.
func mayHang(s *shape.Shape, id kafka.ProducerID) bool {
	// Without verification, a broker appends a transactional batch outside a transaction.
	unverified := slices.ContainsFunc(s.Settings, func(e config.Entry) bool {
		isFalse := strings.EqualFold(strings.TrimSpace(e.Value), "false")
		return e.Name == config.TransactionVerification && isFalse
	})
	fromKafka := s.Takeover != 0 && id >= shape.TakeoverProducersMin
	return unverified || fromKafka || s.MayLoseRecords()
}

var (
	// Limit of CL-Rolls: A log may postpone a roll for lack of memory, or if it has many segments.
	rollsRule = derivedRule{"CL-Rolls",
		"A batch that exceeds its segment's segment.ms or segment.bytes starts a new segment."}
	// Rule CL-NotEarly: Compaction skips the records within min.compaction.lag.ms.
	earlyRule = derivedRule{"CL-NotEarly", "Nothing expires before its time."}
)

// timersChecked is the state of a log when checkTimers last read it.
type timersChecked struct {
	at             kafka.Instant
	metadata       *image.Image
	epoch          kafka.LeaderEpoch
	compacted, end kafka.Offset
}

// checkTimers checks the rolls and compactions since the previous call, unless the log's settings
// or role may have changed. These actions leave no debt, because their time is in the files.
func (s *shard) checkTimers(l *watchedLog) {
	was := l.timers
	l.timers = timersChecked{s.Run.World.Now(), s.view.Image, l.Epoch(), l.Log.CompactedEndOffset(),
		l.Log.LogEndOffset()}
	if was.metadata == nil || !was.metadata.SharesSettings(s.view.Image) || was.epoch != l.Epoch() {
		return
	}
	settings := s.settings(l.Topic)
	if s.Run.StateLimitedUntil == 0 && s.Run.Shape.MemoryBytes() == 0 {
		s.report(rollsRule, l.Log.Dir(), l.files.CheckRolls(was.end, l.timers.compacted, settings))
	}
	isWrong := func(n *harness.Node) bool { return n.HadClockError(was.at.Plus(-probation)) }
	if l.Leads() && l.timers.compacted > was.compacted && !s.Had(disturbance.ClockJump, was.at) &&
		!s.Run.Cluster.Any(isWrong) {
		s.report(earlyRule, l.Log.Dir(), l.files.CheckCompactionLag(was.compacted, l.timers.compacted,
			s.Wall(), settings.MinCompactionLagMs))
	}
}
