package task

import (
	"slices"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/ledger"
	"odradek/connect/internal/offsets"
)

// These bound a transaction's memory use. The last batch may exceed the record limit.
const (
	transactionRecordsMax = 200_000
	transactionBatchesMax = 5_000
)

// transaction tracks the batches that a source has sent since its last commit.
type transaction struct {
	batches                   int
	polled, records, rejected int64
	topics                    map[string]topicUse
	written                   map[string]ledger.Written
	tried                     []string // see sourceBatch.tried

	offsets     []sourceRecord  // the latest offset of each source partition
	offsetIndex map[string]int  // index in offsets, by record key
	notes       []offsets.Write // see sourceBatch.notes

	// Only for a connect.CommitObserver.
	observed []connect.Commit
	runs     []run
}

// run is a sequence of consecutive records from one batch that go to the same partition.
type run struct {
	to      gateway.TopicPartition
	count   int
	targets []int64 // the run's part of Commit.Targets; nil if a transform rerouted the records
}

func (t *transaction) full() bool {
	return t.polled >= transactionRecordsMax || t.batches >= transactionBatchesMax
}

func (t *transaction) add(b *sourceBatch) {
	if t.batches++; t.batches == 1 {
		t.offsetIndex, t.topics = map[string]int{}, map[string]topicUse{}
		t.written = map[string]ledger.Written{}
	}
	t.polled += int64(b.polled)
	t.records += int64(len(b.records))
	t.rejected += int64(len(b.rejected))
	t.tried = append(t.tried, b.tried...)
	t.notes = append(t.notes, b.notes...)
	for _, topic := range b.topics {
		written := t.written[topic.name]
		written.Add(topic.written)
		t.written[topic.name] = written
		if topic.largest.size > t.topics[topic.name].largest.size {
			t.topics[topic.name] = topic
		}
	}
	for _, o := range b.offsets {
		if i, exists := t.offsetIndex[string(o.Key)]; exists {
			t.offsets[i] = o
		} else {
			t.offsetIndex[string(o.Key)], t.offsets = len(t.offsets), append(t.offsets, o)
		}
	}
	if b.observed {
		t.observe(b)
	}
}

func (t *transaction) observe(b *sourceBatch) {
	targets := slices.Repeat([]int64{connect.NoOffset}, b.polled)
	t.observed = append(t.observed, connect.Commit{Offsets: b.sourceOffsets, Targets: targets})
	for records := b.records; len(records) > 0; {
		first, n := &records[0], 1
		for n < len(records) && records[n].to == first.to && records[n].index == first.index+n &&
			records[n].rerouted == first.rerouted {
			n++
		}
		next := run{to: first.to, count: n}
		if !first.rerouted {
			next.targets = targets[first.index:][:n]
		}
		t.runs, records = append(t.runs, next), records[n:]
	}
}

// commits returns a Commit for each observed batch, with Targets filled in from the offset ranges
// that the producer wrote.
func (t *transaction) commits(result gateway.CommitResult) []connect.Commit {
	written := map[gateway.TopicPartition][]gateway.Range{}
	for _, r := range result.Ranges {
		written[r.TopicPartition] = append(written[r.TopicPartition], r)
	}
	for _, r := range t.runs {
		ranges := written[r.to]
		for i := range r.count {
			if r.targets != nil {
				r.targets[i] = ranges[0].Start
			}
			if ranges[0].Start++; ranges[0].Start == ranges[0].End {
				ranges = ranges[1:]
			}
		}
		written[r.to] = ranges
	}
	return t.observed
}
