package cases

import (
	"bytes"
	"context"
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
)

// memoryGrowthMax limits the growth of the broker's memory. It is well above what the broker may
// buffer, and far below the sizes that the hostile clients request.
const memoryGrowthMax = 384 << 20

// bystander is a well-behaved client that runs alongside the hostile ones.
type bystander struct {
	topic        string
	client       *kgo.Client
	broker       *server.Broker // nil for an external broker
	initialBytes int64          // the broker's resident memory
	peakBytes    int64
	count        int64
}

func newBystander(ctx context.Context, s *suite.Suite) (*bystander, error) {
	topic, err := s.CreateTopic(ctx, 1)
	if err != nil {
		return nil, err
	}
	// Disable retries, so that the case fails if the broker closes this client's connection.
	client, err := s.Franz().Open(kgo.RecordRetries(0), kgo.DisableIdempotentWrite(),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(0)}}))
	if err != nil {
		return nil, err
	}
	b := &bystander{topic: topic, client: client, broker: s.Broker}
	if err := b.check(ctx); err != nil {
		client.Close()
		return nil, err
	}
	if b.initialBytes, err = b.broker.ResidentBytes(); err != nil {
		client.Close()
		return nil, err
	}
	return b, nil
}

// check writes a record, reads it back, requests metadata and checks the broker's memory.
func (b *bystander) check(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, suite.ResponseTimeout)
	defer cancel()
	value := strconv.AppendInt(nil, b.count, 10)
	record := &kgo.Record{Topic: b.topic, Value: value}
	if err := b.client.ProduceSync(ctx, record).FirstErr(); err != nil {
		return fmt.Errorf("well-behaved client: produce: %w", err)
	}
	b.count++
	fetches := b.client.PollFetches(ctx)
	if err := fetches.Err(); err != nil {
		return fmt.Errorf("well-behaved client: consume: %w", err)
	}
	if records := fetches.Records(); len(records) != 1 || !bytes.Equal(records[0].Value, value) {
		return fmt.Errorf("well-behaved client: got %d records, want the one it wrote", len(records))
	}
	if _, err := kadm.NewClient(b.client).ListTopics(ctx, b.topic); err != nil {
		return fmt.Errorf("well-behaved client: request: %w", err)
	}
	now, err := b.broker.ResidentBytes()
	b.peakBytes = max(b.peakBytes, now)
	if grown := now - b.initialBytes; err == nil && b.initialBytes > 0 && grown > memoryGrowthMax {
		err = fmt.Errorf("the broker's memory grew by %d MiB", grown>>20)
	}
	return err
}
