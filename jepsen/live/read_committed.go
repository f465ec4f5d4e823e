package live

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway/franz"
	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/jepsen/check/transactions"
)

// committedReader consumes a topic from offset 0 with read_committed and records what it reads.
type committedReader struct {
	process  int
	topic    *topic
	recorder *recorder
	client   *kgo.Client
	next     []kafka.Offset
	// foreign is target.foreign.
	foreign bool
}

func newCommittedReader(process int, t *topic, r *recorder,
	bootstrap target) (*committedReader, error) {
	starts := map[int32]kgo.Offset{}
	for p := range t.partitions {
		starts[p] = kgo.NewOffset().At(0)
	}
	client, err := newCommittedClient(t, starts, bootstrap)
	return &committedReader{process: process, topic: t, recorder: r, client: client,
		next: make([]kafka.Offset, t.partitions), foreign: bootstrap.foreign}, err
}

// newCommittedClient returns a read_committed consumer. It keeps transaction markers, so that the
// caller can track its position.
func newCommittedClient(t *topic, starts map[int32]kgo.Offset, bootstrap target) (*kgo.Client,
	error) {
	return kgo.NewClient(clientOptions(bootstrap, kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.KeepControlRecords(),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{t.name: starts}))...)
}

// run reads until ctx ends.
func (r *committedReader) run(ctx context.Context) {
	defer r.client.Close()
	for ctx.Err() == nil {
		fetches := r.client.PollFetches(ctx)
		if ctx.Err() != nil {
			return
		}
		fetches.EachPartition(func(p kgo.FetchTopicPartition) { r.record(p.FetchPartition) })
	}
}

func (r *committedReader) record(p kgo.FetchPartition) {
	from := r.next[p.Partition]
	transient := r.foreign && retriable(p.Err)
	if isBrokerError(p.Err) && !transient && !franz.IsHarmlessTruncation(p.Err, int64(from)) {
		r.recorder.addViolation(fmt.Sprintf(
			"a read_committed consumer of %s-%d received an unexpected error "+
				"at offset %d: %v",
			r.topic.name, p.Partition, from, p.Err))
	}
	if p.Err != nil || len(p.Records) == 0 {
		return
	}
	r.next[p.Partition] = kafka.Offset(p.Records[len(p.Records)-1].Offset) + 1
	r.recorder.readCommitted(r.process, transactions.Read{Partition: r.topic.partition(p.Partition),
		From: from, To: r.next[p.Partition], Records: committedRecords(p.Records)})
}

// committedRecords converts records for the checker, omitting transaction markers.
func committedRecords(all []*kgo.Record) []check.Record {
	var records []check.Record
	for _, r := range all {
		if !r.Attrs.IsControl() {
			records = append(records, check.Record{Offset: kafka.Offset(r.Offset), Hash: hashOf(r)})
		}
	}
	return records
}

// readCommitted reads the committed records of a partition into s and calls visit for each. It
// reads up to s.Stable. If a transaction is still open, there may be no readable record just below
// s.Stable, so the read also ends when a poll returns nothing within a short timeout.
func readCommitted(ctx context.Context, t *topic, bootstrap target, s *transactions.Scan,
	visit func(*kgo.Record)) error {
	number, wait := int32(s.Partition.Partition), stepTimeout
	if s.Stable < s.End {
		wait = 2 * requestTimeout
	}
	start := map[int32]kgo.Offset{number: kgo.NewOffset().At(0)}
	client, err := newCommittedClient(t, start, bootstrap)
	if err != nil {
		return err
	}
	defer client.Close()
	for next := kafka.Offset(0); next < s.Stable; {
		polling, cancel := context.WithTimeout(ctx, wait)
		fetches := client.PollFetches(polling)
		timedOut := polling.Err() != nil
		cancel()
		if timedOut && s.Stable < s.End {
			return nil
		}
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("read committed records of %s-%d at offset %d: %w", t.name, number, next, err)
		}
		fetches.EachPartition(func(p kgo.FetchTopicPartition) {
			s.Records = append(s.Records, committedRecords(p.Records)...)
		})
		fetches.EachRecord(func(r *kgo.Record) {
			next = kafka.Offset(r.Offset) + 1
			if !r.Attrs.IsControl() {
				visit(r)
			}
		})
	}
	return nil
}
