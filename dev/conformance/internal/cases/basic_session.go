package cases

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/suite"
)

const (
	// sessionPartitions is the number of partitions in the fetch session. Only one of them at a time
	// receives a record, and the broker must omit the others from its incremental Fetch response.
	sessionPartitions = 40
	sessionRecords    = 200
)

// sessionCases test incremental fetch sessions with one consumer of many partitions.
func sessionCases() []suite.Case {
	return []suite.Case{
		{Name: "session/franz-go", Run: func(ctx context.Context, s *suite.Suite) error {
			return produceAndTail(ctx, s, func(int) error { return nil })
		}},
		{Name: "session/franz-go-restart", Run: func(ctx context.Context, s *suite.Suite) error {
			if s.Broker == nil {
				return suite.ErrExternal
			}
			return produceAndTail(ctx, s, func(i int) error {
				if i != sessionRecords/2 {
					return nil
				}
				s.Broker.Kill()
				return s.Broker.Start(ctx)
			})
		}},
	}
}

// produceAndTail writes one record at a time to a random partition. A consumer that tails all
// partitions must receive each record once, in order. It calls before(i) ahead of writing record i.
func produceAndTail(ctx context.Context, s *suite.Suite, before func(i int) error) error {
	topic, err := s.CreateTopic(ctx, sessionPartitions)
	if err != nil {
		return err
	}
	starts := map[int32]kgo.Offset{}
	for p := range int32(sessionPartitions) {
		starts[p] = kgo.NewOffset().At(0)
	}
	// Shorten the metadata and fetch waits. With the defaults, the client waits several seconds to
	// refresh its metadata after a broker restart, and several more before it fetches the partitions
	// again.
	client, err := s.Franz().Open(kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.MetadataMinAge(50*time.Millisecond), kgo.FetchMaxWait(200*time.Millisecond),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: starts}))
	if err != nil {
		return err
	}
	defer client.Close()
	random := rand.New(rand.NewPCG(5, 6))
	written := make([]int64, sessionPartitions)
	for i := range sessionRecords {
		if err := before(i); err != nil {
			return err
		}
		to := random.Int32N(sessionPartitions)
		record := &kgo.Record{Topic: topic, Partition: to, Value: fmt.Append(nil, i)}
		if err := client.ProduceSync(ctx, record).FirstErr(); err != nil {
			return fmt.Errorf("record %d: %w", i, err)
		}
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("read record %d: %w", i, err)
		}
		records := fetches.Records()
		if len(records) != 1 || records[0].Partition != to || records[0].Offset != written[to] ||
			string(records[0].Value) != string(record.Value) {
			return fmt.Errorf("record %d went to partition %d, offset %d; what was read: %d records, %v",
				i, to, written[to], len(records), records)
		}
		written[to]++
	}
	return nil
}
