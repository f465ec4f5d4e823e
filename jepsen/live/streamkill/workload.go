package streamkill

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/netio/wait"
)

const (
	customers, shops = 100, 12
	// disorderMillisMax is how far an order's event time may lag behind the time it is sent. The lag
	// makes some orders arrive after their window has closed.
	disorderMillisMax = 300
)

func newClient(brokers []string) (*kgo.Client, error) {
	return kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(pollInterval), kgo.AlwaysRetryEOF(), kgo.UnknownTopicRetries(-1),
		kgo.RetryBackoffFn(func(int) time.Duration { return pollInterval }),
		kgo.RequestTimeoutOverhead(2*time.Second), kgo.ProduceRequestTimeout(2*time.Second),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(pollInterval),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(),
		kgo.FetchMaxWait(250*time.Millisecond))
}

func (r *run) createTopics(ctx context.Context) error {
	replicas := int16(min(len(r.Bootstrap), 3))
	for _, topic := range []string{ordersTopic, paymentsTopic, resultsTopic} {
		err := await(ctx, func() error {
			_, err := kadm.NewClient(r.client).CreateTopic(ctx, partitions, replicas, nil, topic)
			if errors.Is(err, kerr.TopicAlreadyExists) {
				return nil
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("create topic %s: %w", topic, err)
		}
	}
	return nil
}

// produce sends orders and payments until ctx ends, and returns the number of orders.
func (r *run) produce(ctx context.Context) (count int) {
	for began := time.Now(); wait.Sleep(ctx, pollInterval); {
		for float64(count) < time.Since(began).Seconds()*float64(r.Rate) && ctx.Err() == nil {
			count++
			o := order{id: count, customer: rand.N(customers), shop: rand.N(shops),
				placedAt: time.Now().UnixMilli() - rand.Int64N(disorderMillisMax)}
			if o.id%5 != 0 {
				o.paidAt = o.placedAt + rand.Int64N(joinWindow.Milliseconds()*5/4)
			}
			r.model.add(o)
			r.send(&kgo.Record{Topic: ordersTopic, Partition: o.partition(), Key: fmt.Append(nil, o.shop),
				Value: fmt.Append(nil, o.id, o.customer), Timestamp: time.UnixMilli(o.placedAt)})
			if o.paidAt != 0 {
				r.send(&kgo.Record{Topic: paymentsTopic, Partition: rand.Int32N(partitions),
					Value: fmt.Append(nil, o.id), Timestamp: time.UnixMilli(o.paidAt)})
			}
		}
	}
	return count
}

func (r *run) send(record *kgo.Record) {
	r.client.Produce(r.ctx, record, func(_ *kgo.Record, err error) {
		if err != nil {
			r.fail(fmt.Errorf("produce to %s: %w", record.Topic, err))
		}
	})
}

// consume checks committed results until ctx ends.
func (r *run) consume(ctx context.Context) {
	r.client.AddConsumeTopics(resultsTopic)
	for ctx.Err() == nil {
		r.client.PollFetches(ctx).EachRecord(func(record *kgo.Record) {
			if !record.Attrs.IsControl() {
				if err := r.model.check(string(record.Key), string(record.Value)); err != nil {
					r.fail(fmt.Errorf("%s-%d at offset %d: %w",
						resultsTopic, record.Partition, record.Offset, err))
				}
			}
			r.positions[record.Partition].Store(record.Offset + 1)
		})
	}
}

// readToEnd fails unless consume has reached the high watermarks.
func (r *run) readToEnd() error {
	ends, err := kadm.NewClient(r.client).ListEndOffsets(r.ctx, resultsTopic)
	if err = errors.Join(err, ends.Error()); err != nil {
		return err
	}
	for p, end := range ends[resultsTopic] {
		if position := r.positions[p].Load(); position < end.Offset {
			return fmt.Errorf("%s-%d is readable to offset %d of %d", resultsTopic, p, position, end.Offset)
		}
	}
	return nil
}
