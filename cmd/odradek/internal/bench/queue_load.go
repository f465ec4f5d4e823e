package bench

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/rawconn"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/netio/wait"
)

const (
	// queueFetchWait is the default fetch.max.wait.ms of the Java client.
	queueFetchWait = 500 * time.Millisecond
	// queueTimeout limits the wait for assignments, and for the last records of the steady phase.
	queueTimeout = time.Minute
	// queueIdleTimeout is the idle timeout of the workers' connections. It is long enough to keep
	// their share sessions open while the backlog is written.
	queueIdleTimeout = 10 * time.Minute
	// memoryPoll is the interval between samples of the broker's memory.
	memoryPoll = 100 * time.Millisecond
)

// queueLoad is the producer and the workers of one queue.
type queueLoad struct {
	*queueBench
	producer  *kgo.Client
	consumers []*shareConsumer
	// epoch is the reference time: each record holds its send time as a duration since epoch.
	epoch time.Time
	// produced counts the records sent so far, plus those that the current phase will send.
	produced int64
	accepted atomic.Int64
	// failure is the first error of a produce, a fetch or an acknowledgement.
	failure atomic.Pointer[error]
}

// shareConsumer is one worker: a member of the share group with its own client.
type shareConsumer struct {
	*kgo.Client
	// lockLost is set if the acquisition locks of the current poll's records expired before they were
	// accepted. That happens to a fetch that completes between phases, if filling the backlog takes
	// longer than the lock duration.
	lockLost atomic.Bool
}

func (l *queueLoad) fail(op string, err error) {
	if err != nil {
		l.failure.CompareAndSwap(nil, new(clierr.Wrap(op, err)))
	}
}

// join creates the workers and waits until each has its final assignment.
func (l *queueLoad) join(ctx context.Context, group string, workers int) (err error) {
	for range workers {
		consumer := &shareConsumer{}
		// Disable prefetching (ShareMaxRecordsStrict), so that an acknowledgement never queues behind a
		// fetch that is waiting for records.
		consumer.Client, err = l.connection.NewClient(ctx,
			kgo.ShareGroup(group), kgo.ConsumeTopics(queueTopic),
			kgo.ShareMaxRecords(int32(l.batch)), kgo.ShareMaxRecordsStrict(),
			kgo.FetchMaxWait(queueFetchWait), kgo.ConnIdleTimeout(queueIdleTimeout),
			kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
				switch code, _ := errors.AsType[*kerr.Error](results.Error()); code {
				case kerr.InvalidRecordState, kerr.ShareSessionNotFound, kerr.InvalidShareSessionEpoch:
					consumer.lockLost.Store(true)
				default:
					l.fail("acknowledge", results.Error())
				}
			}))
		if err != nil {
			return err
		}
		l.consumers = append(l.consumers, consumer)
	}
	for began := time.Now(); time.Since(began) < queueTimeout; time.Sleep(leaderPoll) {
		groups, err := kadm.NewClient(l.producer).DescribeShareGroups(ctx, group)
		g := groups[group]
		waiting := func(m kadm.ShareGroupMember) bool {
			return m.MemberEpoch != g.GroupEpoch || len(m.Assignment) == 0
		}
		if err != nil || len(g.Members) == workers && !slices.ContainsFunc(g.Members, waiting) {
			return clierr.Wrap("describe group "+group, err)
		}
	}
	return fmt.Errorf("not all workers received an assignment within %v; check group.share.max.size",
		queueTimeout)
}

func (l *queueLoad) close() {
	var closing sync.WaitGroup
	for _, consumer := range l.consumers {
		closing.Go(consumer.Close)
	}
	closing.Wait()
}

// steady produces at --rate for the given duration, without waiting for responses. It returns when
// the workers have accepted all the records.
func (l *queueLoad) steady(ctx context.Context, duration time.Duration) (*queuePhase, error) {
	count := max(1, int(duration.Seconds()*float64(l.rate)))
	l.produced += int64(count)
	var sender sync.WaitGroup
	defer sender.Wait()
	sender.Go(func() { // exits after duration
		began := time.Now()
		for i := 0; i < count && ctx.Err() == nil; i++ {
			time.Sleep(time.Duration(i)*time.Second/time.Duration(l.rate) - time.Since(began))
			value := make([]byte, jobBytes)
			binary.BigEndian.PutUint64(value, uint64(time.Since(l.epoch)))
			record := &kgo.Record{Topic: queueTopic, Partition: int32(i % l.partitions), Value: value}
			l.producer.Produce(ctx, record, func(_ *kgo.Record, err error) { l.fail("produce", err) })
		}
	})
	phase := &queuePhase{timed: true}
	err := l.consume(ctx, phase, duration+queueTimeout)
	if err == nil && phase.records != int64(count) {
		err = fmt.Errorf("the workers accepted %d of %d records; lower --rate", phase.records, count)
	}
	return phase, err
}

// fill raises the backlog to at least the given number of records.
func (l *queueLoad) fill(ctx context.Context, leaders []string, backlog int64) error {
	round := int64(l.batch * len(leaders))
	batches := max(0, backlog-(l.produced-l.accepted.Load())+round-1) / round
	l.produced += batches * round
	builder := batch.NewBuilder()
	for range l.batch {
		builder.Append(kafka.Timestamp(time.Now().UnixMilli()), nil, make([]byte, jobBytes))
	}
	records := builder.Build()
	for partition, leader := range leaders {
		conn, err := l.connection.Dial(ctx, leader)
		if err != nil {
			return err
		}
		pipeline := rawconn.NewPipeline(conn, fillInFlight)
		request := produceRequest(queueTopic, int32(partition), records)
		for range batches {
			if err := pipeline.Send(request, func(frame []byte) error {
				_, err := decodeProduce(frame)
				return err
			}); err != nil {
				return err
			}
		}
		if err := pipeline.Close(); err != nil {
			return err
		}
	}
	return nil
}

func (l *queueLoad) drain(ctx context.Context) (*queuePhase, error) {
	phase := &queuePhase{}
	return phase, l.consume(ctx, phase, l.time)
}

// consume runs the workers until the queue is empty, for at most limit.
func (l *queueLoad) consume(ctx context.Context, phase *queuePhase, limit time.Duration) error {
	var err error
	phase.broker, err = startMeter(l.pid)
	l.fail("--pid", err)
	accepted, began := l.accepted.Load(), time.Now()
	polling, stop := context.WithTimeout(ctx, limit)
	defer stop()
	var workers sync.WaitGroup
	for _, consumer := range l.consumers {
		workers.Go(func() { // exits on stop
			defer stop()
			for polling.Err() == nil && l.failure.Load() == nil && l.accepted.Load() < l.produced {
				l.accept(ctx, consumer, consumer.PollFetches(polling), phase)
			}
		})
	}
	for wait.Sleep(polling, memoryPoll) {
		l.fail("--pid", phase.broker.sample())
	}
	workers.Wait()
	phase.records, phase.elapsed = l.accepted.Load()-accepted, time.Since(began)
	l.fail("--pid", phase.broker.sample())
	if failure := l.failure.Load(); failure != nil {
		return *failure
	}
	return ctx.Err()
}

// accept accepts the records of a poll and waits for the confirmation.
func (l *queueLoad) accept(
	ctx context.Context, consumer *shareConsumer, fetches kgo.Fetches, phase *queuePhase,
) {
	delivered := time.Since(l.epoch)
	if err := fetches.Err(); !errors.Is(err, context.Canceled) &&
		!errors.Is(err, context.DeadlineExceeded) {
		l.fail("fetch", err)
	}
	consumer.MarkAcks(kgo.AckAccept)
	l.fail("acknowledge", consumer.FlushAcks(ctx))
	if consumer.lockLost.Swap(false) {
		return // the records are counted when they are redelivered
	}
	confirmed := time.Since(l.epoch)
	l.accepted.Add(int64(fetches.NumRecords()))
	if !phase.timed {
		return
	}
	phase.mutex.Lock()
	defer phase.mutex.Unlock()
	fetches.EachRecord(func(record *kgo.Record) {
		if len(record.Value) == jobBytes {
			sent := time.Duration(binary.BigEndian.Uint64(record.Value))
			phase.delivered = append(phase.delivered, delivered-sent)
			phase.confirmed = append(phase.confirmed, confirmed-sent)
		}
	})
}
