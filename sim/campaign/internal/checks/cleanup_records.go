package checks

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/internal/testing/exempt"
	"odradek/internal/testing/logaudit"
	"odradek/replica"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/disk"
)

// surveyReplicas finds records and producer state that the node's replicas should have removed.
func (s *survey) surveyReplicas() {
	for _, shard := range s.shards {
		for id, r := range shard.Replicas() {
			if r.Log.Failed() != nil {
				continue
			}
			if leader := s.leaderOf(id, r.Topic); leader != nil &&
				r.Log.LogStartOffset() < leader.Log.FlushedStartOffset() {
				s.add(ruleRecords, "offset %d of %s, which the leader has deleted",
					r.Log.LogStartOffset(), r.Log.Dir())
			}
			if s.stage >= abandoned {
				s.surveyProducers(r)
			}
			if s.stage == expired && s.needsCompaction(r) {
				s.add(ruleRecords, "records in %s that are due for compaction", r.Log.Dir())
			}
		}
	}
}

// needsCompaction reports whether a log is due, by its own account or by the keys in its files.
func (s *survey) needsCompaction(r *replica.Replica) bool {
	if r.Log.Dirt(s.Wall(), r.LastStableOffset()).Due() {
		return true
	}
	settings := s.view.TopicConfig(r.Topic)
	if !settings.CleanupCompact || r.Log.HasOffloaded() || r.Log.Uncleanable() != nil {
		return false
	}
	var files logaudit.Files
	return files.Read(s.DiskOf(r.Log.Dir()), r.Log) &&
		files.NeedsCompaction(r.LastStableOffset(), &settings, s.Wall())
}

// leaderOf returns a partition's leader, or nil.
func (s *survey) leaderOf(id kafka.TopicPartition, topic string) *replica.Replica {
	if p := s.image.Partition(id); p != nil && s.Run.Cluster.Node(p.Leader) != nil {
		if r := s.Run.Cluster.Node(p.Leader).Replica(topic, id.Partition); r != nil && r.Leads() {
			return r
		}
	}
	return nil
}

func (s *survey) surveyProducers(r *replica.Replica) {
	for _, p := range r.Log.Producers() {
		switch open := p.TransactionStart != kafka.NoOffset; {
		case !open && s.hasExpired(p.LastTimestamp):
			s.add(ruleRecords, "the state of the expired producer %d in %s", p.ID, r.Log.Dir())
		case open:
			s.add(ruleTransactions, "an open transaction of producer %d at offset %d of %s", p.ID,
				p.TransactionStart, r.Log.Dir())
			s.allow(&hangingTransaction, mayHang(s.Run.Shape, p.ID))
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

// hasExpired reports whether state that was last used at the given time must be gone. Clients can
// choose times that are arbitrarily far in the future.
func (s *survey) hasExpired(used kafka.Timestamp) bool {
	return s.stage == expired && used < s.Wall()-kafka.Timestamp(lifetimeMax.Milliseconds())
}

// checksRetention reports whether the retention check, which removes segments, runs twice in the
// time for which a leftover may remain.
func (s *survey) checksRetention() bool {
	return s.Run.Lifetime(config.RetentionCheckMs) <= time.Second
}

// surveyRetention checks a leader's oldest segment against retention.ms and retention.bytes.
func (s *survey) surveyRetention(d *disk.Disk, r *replica.Replica) {
	if !r.Leads() || r.HighWatermark() < r.Log.LogEndOffset() || !s.checksRetention() ||
		r.Log.HasOffloaded() { // see storage/tiered_convergence.go
		return
	}
	settings := s.view.TopicConfig(r.Topic)
	live := liveSegments(d.Names(r.Log.Dir()), r.Log.LogStartOffset())
	if !settings.CleanupDelete || settings.RetentionMs < 0 && settings.RetentionBytes < 0 ||
		len(live) == 0 {
		return
	}
	name := fmt.Sprintf("%s/%020d.log", r.Log.Dir(), live[0])
	contents, _ := d.Contents(name)
	if len(contents) == 0 {
		return
	}
	if settings.RetentionBytes >= 0 &&
		r.Log.SizeBytes()-int64(len(contents)) >= settings.RetentionBytes {
		s.add(ruleRecords, "the segment %s, which exceeds retention.bytes", name)
		s.allow(&harness.RottenPartition, s.Run.HasRotted(r.Log.Dir()))
	}
	if newest := maxTimestamp(contents); settings.RetentionMs >= 0 && newest >= 0 &&
		int64(s.Wall()-newest) > settings.RetentionMs {
		s.add(ruleRecords, "the segment %s of %d bytes, which exceeds retention.ms", name, len(contents))
		s.allow(&harness.RottenPartition, s.Run.HasRotted(r.Log.Dir()))
	}
}

// maxTimestamp returns the latest timestamp in a segment, or NoTimestamp if it is unknown.
func maxTimestamp(contents []byte) kafka.Timestamp {
	newest := kafka.NoTimestamp
	for len(contents) > 0 {
		b, rest, err := batch.Next(contents)
		if err != nil {
			return kafka.NoTimestamp
		}
		if contents = rest; b.RecordCount() > 0 { // an emptied batch keeps its old timestamp
			newest = max(newest, b.MaxTimestamp())
		}
	}
	return newest
}
