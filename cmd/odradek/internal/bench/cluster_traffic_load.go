package bench

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The client settings of odradek produce and odradek consume.
const (
	trafficLinger          = 5 * time.Millisecond
	trafficBatchBytes      = 1_000_000
	trafficBufferedBytes   = 64 << 20
	trafficBufferedRecords = 1 << 19
	trafficPartitionBytes  = 4 << 20
	trafficFetchBytes      = 32 << 20
)

// slabRecords is how many records the producer allocates and sends between two reads of the clock.
const slabRecords = 1024

// trafficLoad is the load of one row on one cluster. Each turn has new clients, whose connections
// therefore never span a pause.
type trafficLoad struct {
	row         trafficRow
	cluster     *localCluster
	events      *events
	credentials *credentials

	// written counts all records of the topic, and ends has its high watermarks as of verify.
	written int64
	ends    []int64
	// backlog is what a consumerOnly row reads, and backlogStarts are its first offsets.
	backlog       tally
	backlogStarts []int64
	// suite is the cipher suite of the clients' last handshake.
	suite atomic.Uint32
}

// prepare creates the topic and the files of each partition, and writes the backlog if the row
// needs one, for at most a length of time. The figures exclude this work.
func (l *trafficLoad) prepare(ctx context.Context, length time.Duration) error {
	c, t := l.cluster, l.row.topic()
	if err := c.createLarge(ctx, t, l.row.configs); err != nil {
		return err
	}
	if err := c.supervise(ctx, "write to each partition of "+t.name, 0, l.touch); err != nil {
		return err
	}
	if err := l.verify(ctx); err != nil || l.row.clients != consumerOnly {
		return err
	}
	l.backlogStarts = l.ends
	err := c.supervise(ctx, "write to "+t.name, length, func(ctx context.Context) (err error) {
		l.backlog, err = l.produce(ctx, length, eventCount)
		return err
	})
	if err != nil {
		return err
	}
	return l.verify(ctx)
}

// verify updates l.ends, and fails unless the topic has as many records as were written.
func (l *trafficLoad) verify(ctx context.Context) (err error) {
	t := l.row.topic()
	if l.ends, err = l.cluster.highWatermarks(ctx, t); err != nil {
		return err
	}
	if stored := sum(l.ends); stored != l.written {
		return fmt.Errorf("%s has %d records, but %d were acknowledged", t.name, stored, l.written)
	}
	return nil
}

// run applies the load for at least a length of time, and returns the records that it moved. Call
// verify between two runs.
func (l *trafficLoad) run(ctx context.Context, length time.Duration) (moved tally, _ error) {
	work := func(ctx context.Context) (err error) {
		switch l.row.clients {
		case producerOnly:
			moved, err = l.produce(ctx, length, math.MaxInt64)
		case consumerOnly:
			moved, err = l.reread(ctx, length)
		case producerAndConsumer:
			moved, err = l.produceAndTail(ctx, length)
		}
		return err
	}
	err := l.cluster.supervise(ctx, "run the load of "+l.row.name, length, work)
	return moved, err
}

func (l *trafficLoad) newClient(options ...kgo.Opt) (*kgo.Client, error) {
	options = append(options, kgo.DisableClientMetrics())
	if !l.row.tls {
		return l.cluster.newClient(options...)
	}
	var seeds []string
	for _, node := range l.cluster.nodes {
		seeds = append(seeds, node.Self.TLS)
	}
	config := l.credentials.clientConfig(func(suite uint16) { l.suite.Store(uint32(suite)) })
	return kgo.NewClient(append(options, kgo.SeedBrokers(seeds...), kgo.DialTLSConfig(config))...)
}

func (l *trafficLoad) newProducer(partitioner kgo.Partitioner) (*kgo.Client, error) {
	return l.newClient(
		kgo.DefaultProduceTopic(l.row.topic().name),
		kgo.RecordPartitioner(partitioner),
		kgo.ProducerBatchCompression(l.row.compression()),
		kgo.ProducerLinger(trafficLinger),
		kgo.ProducerBatchMaxBytes(cmp.Or(l.row.batchBytes, trafficBatchBytes)),
		kgo.MaxBufferedBytes(trafficBufferedBytes),
		kgo.MaxBufferedRecords(trafficBufferedRecords),
	)
}

// touch writes one record to each partition.
func (l *trafficLoad) touch(ctx context.Context) error {
	client, err := l.newProducer(kgo.ManualPartitioner())
	if err != nil {
		return err
	}
	defer client.Close()
	var failure firstFailure
	for partition := range int32(l.row.partitions) {
		key, value, _ := l.events.at(l.written)
		client.Produce(ctx, &kgo.Record{Key: key, Value: value, Partition: partition}, failure.onResult)
		l.written++
	}
	return cmp.Or(client.Flush(ctx), failure.err())
}

// produce sends events as fast as possible, for a length of time or until it has sent about
// recordsMax. It returns when all are acknowledged.
func (l *trafficLoad) produce(ctx context.Context, length time.Duration,
	recordsMax int64) (sent tally, _ error) {
	client, err := l.newProducer(kgo.StickyKeyPartitioner(nil))
	if err != nil {
		return sent, err
	}
	defer client.Close()
	var failure firstFailure
	onResult := failure.onResult
	for end := time.Now().Add(length); ctx.Err() == nil && failure.err() == nil; {
		slab := make([]kgo.Record, slabRecords)
		for i := range slab {
			key, value, hash := l.events.at(l.written)
			slab[i].Key, slab[i].Value = key, value
			client.Produce(ctx, &slab[i], onResult)
			sent.add(key, value, hash)
			l.written++
		}
		if sent.records >= recordsMax || time.Now().After(end) {
			break
		}
	}
	return sent, cmp.Or(client.Flush(ctx), failure.err(), ctx.Err())
}

// produceAndTail produces while a consumer follows, and returns when that has read all records.
func (l *trafficLoad) produceAndTail(ctx context.Context, length time.Duration) (tally, error) {
	consumer, err := l.newConsumer(l.ends)
	if err != nil {
		return tally{}, err
	}
	defer consumer.Close()
	// The consumer runs until the producer has finished, and then knows how many records to expect.
	tailing, stopTailing := context.WithCancel(ctx)
	defer stopTailing()
	var read tally
	tailed := make(chan error, 1)
	go func() { tailed <- pollRecords(tailing, consumer, &read, math.MaxInt64) }()
	sent, err := l.produce(ctx, length, math.MaxInt64)
	stopTailing()
	if tailErr := <-tailed; tailErr != context.Canceled {
		err = cmp.Or(err, tailErr)
	}
	if err == nil {
		err = pollRecords(ctx, consumer, &read, sent.records)
	}
	return sent, cmp.Or(err, read.check(sent))
}

// reread reads the whole backlog, each time with a new consumer, until a length of time has passed.
func (l *trafficLoad) reread(ctx context.Context, length time.Duration) (total tally, _ error) {
	for end := time.Now().Add(length); total.records == 0 || time.Now().Before(end); {
		consumer, err := l.newConsumer(l.backlogStarts)
		if err != nil {
			return total, err
		}
		var read tally
		err = pollRecords(ctx, consumer, &read, l.backlog.records)
		consumer.Close()
		if err = cmp.Or(err, read.check(l.backlog)); err != nil {
			return total, err
		}
		total.records += read.records
		total.bytes += read.bytes
	}
	return total, nil
}

// newConsumer returns a consumer without a group that starts at the given offset of each partition.
func (l *trafficLoad) newConsumer(starts []int64) (*kgo.Client, error) {
	offsets := map[int32]kgo.Offset{}
	for partition, start := range starts {
		offsets[int32(partition)] = kgo.NewOffset().At(start)
	}
	return l.newClient(
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{l.row.topic().name: offsets}),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.FetchMaxPartitionBytes(trafficPartitionBytes),
		kgo.FetchMaxBytes(trafficFetchBytes),
	)
}

// pollRecords adds records to read until that has at least the wanted number.
func pollRecords(ctx context.Context, consumer *kgo.Client, read *tally, wanted int64) error {
	for read.records < wanted {
		fetches := consumer.PollFetches(ctx)
		fetches.EachRecord(func(r *kgo.Record) { read.add(r.Key, r.Value, hashRecord(r.Key, r.Value)) })
		if err := fetches.Err(); err != nil {
			return err
		}
	}
	return nil
}
