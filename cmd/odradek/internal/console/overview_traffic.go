package console

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/core/base/units"
)

// busiestMax is the length of the list of busiest topics.
const busiestMax = 5

// samples has an entry for each partition of the topics that are not internal.
type samples map[admin.PartitionID]*sample

// sample is one reading of a leader's log. Its time is zero if the leader did not respond.
type sample struct {
	source     sampleSource
	at         time.Time
	end, bytes int64
	// recordBytes is the average record size when the log last grew.
	recordBytes float64
}

// sampleSource identifies the log that a sample was read from. Two samples are comparable only if
// their sources are equal, because replicas differ in size, and the high watermark jumps when a
// dead follower leaves the ISR.
type sampleSource struct {
	topic               kadm.TopicID
	leader, leaderEpoch int32
	isrSize             int
}

func samplesOf(h *admin.Health) samples {
	all := make(samples, h.Partitions)
	for _, t := range h.Metadata.Topics {
		if t.IsInternal {
			continue
		}
		for _, p := range t.Partitions {
			id := admin.PartitionID{Topic: t.Topic, Partition: p.Partition}
			s := &sample{source: sampleSource{t.ID, p.Leader, p.LeaderEpoch, len(p.ISR)}}
			if b := h.Brokers[p.Leader]; b != nil {
				if log, ok := b.Logs[id]; ok && log.End >= 0 {
					s.at, s.end, s.bytes = b.Sampled, log.End, log.TotalBytes()
				}
			}
			all[id] = s
		}
	}
	return all
}

// rate is a throughput per second. -1 means unknown.
type rate struct {
	Topic          string
	Records, Bytes float64
}

// traffic is the write throughput between two snapshots.
type traffic struct {
	rate
	Busiest []rate
	// Skipped counts the partitions without two comparable samples.
	Skipped int
}

func unmeasuredTraffic() traffic { return traffic{rate: rate{Records: -1, Bytes: -1}} }

// measureTraffic computes the throughput from two samples of each partition. It skips a partition
// that was created, was deleted or changed its leader, which would cause a spike. It sets
// recordBytes in current.
func measureTraffic(previous, current samples) traffic {
	t, topics := unmeasuredTraffic(), map[string]*rate{}
	for id, now := range current {
		then := previous[id]
		if then == nil || then.at.IsZero() || !now.at.After(then.at) ||
			then.source != now.source || now.end < then.end {
			t.Skipped++
			continue
		}
		r := now.since(then)
		if t.add(r); r.Records > 0 {
			topics[id.Topic] = cmp.Or(topics[id.Topic], &rate{Topic: id.Topic, Bytes: -1})
			topics[id.Topic].add(r)
		}
	}
	for _, r := range topics {
		t.Busiest = append(t.Busiest, *r)
	}
	slices.SortFunc(t.Busiest, func(a, b rate) int {
		return cmp.Or(cmp.Compare(b.Records, a.Records), cmp.Compare(a.Topic, b.Topic))
	})
	t.Busiest = t.Busiest[:min(len(t.Busiest), busiestMax)]
	return t
}

func (s *sample) since(then *sample) rate {
	seconds := s.at.Sub(then.at).Seconds()
	records, growth := float64(s.end-then.end), float64(s.bytes-then.bytes)
	switch s.recordBytes = then.recordBytes; {
	case s.bytes < 0 || then.bytes < 0:
		return rate{Records: records / seconds, Bytes: -1}
	// Retention or compaction shrank the log, so estimate the bytes written from the record count.
	case growth < 0:
		growth = records * s.recordBytes
	case records > 0:
		s.recordBytes = growth / records
	}
	return rate{Records: records / seconds, Bytes: growth / seconds}
}

func (r *rate) add(other rate) {
	r.Records = max(r.Records, 0) + other.Records
	if other.Bytes >= 0 {
		r.Bytes = max(r.Bytes, 0) + other.Bytes
	}
}

// RecordsText formats Records, with a fraction only if it is small.
func (r rate) RecordsText() string {
	if r.Records < 10 {
		return strconv.FormatFloat(r.Records, 'g', 2, 64)
	}
	return units.Count(int64(math.Round(r.Records)))
}

// WholeBytes rounds Bytes.
func (r rate) WholeBytes() int64 { return int64(math.Round(r.Bytes)) }
