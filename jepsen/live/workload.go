package live

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/netio/wait"
)

const (
	// burstRecordsMax limits a producer's in-flight records. It allows a few batches, so that a kill
	// interrupts batches at different stages of being written.
	burstRecordsMax = 64
	// valueBytesMax limits the random part of a record's value, so that batches range from a few bytes
	// to several disk blocks.
	valueBytesMax = 2000
	// retryBackoff is short so that requests reach a broker while it is still starting.
	retryBackoff = 10 * time.Millisecond
	// requestTimeout is short because a paused broker keeps its connections open after losing
	// leadership, so a client moves to the new leader only after a timeout.
	requestTimeout = time.Second
	// plainSendsMax is how many times a non-idempotent producer may send a record. Even with retries
	// disabled, franz-go resends a request that it wrote to a dead connection.
	plainSendsMax = 2
	// dialTimeout is franz-go's default.
	dialTimeout = 10 * time.Second
	// lifetimePacesMax limits how many bursts or transactions a rate-limited client (see target.pace)
	// runs before it is replaced.
	lifetimePacesMax = 60
)

// topic identifies a workload topic.
type topic struct {
	name       string
	id         kafka.TopicID
	partitions int32
}

func (t *topic) partition(number int32) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: t.id, Partition: kafka.Partition(number)}
}

// target describes how clients reach a cluster, and how hard they load it.
type target struct {
	seeds []string
	// tls is nil for plaintext connections.
	tls *tls.Config
	// options override the defaults of clientOptions.
	options []kgo.Opt
	// pace is a client's delay between two bursts or transactions.
	pace time.Duration
	// kafka is set if some brokers may be Apache Kafka.
	kafka bool
	// foreign is set if no broker is Odradek. Consumers then accept every retriable error.
	foreign bool
}

func (t target) dial(ctx context.Context, network, host string) (net.Conn, error) {
	dialer := &net.Dialer{Timeout: dialTimeout}
	if t.tls == nil {
		return dialer.DialContext(ctx, network, host)
	}
	return (&tls.Dialer{NetDialer: dialer, Config: t.tls}).DialContext(ctx, network, host)
}

// lifetime returns a random time after which a client is replaced. Rate-limited clients live
// longer.
func (t target) lifetime(random *rand.Rand, longest time.Duration) time.Duration {
	return time.Duration(random.Int64N(int64(max(longest, lifetimePacesMax*t.pace))))
}

// clientOptions returns the options shared by the workload's clients.
func clientOptions(bootstrap target, more ...kgo.Opt) []kgo.Opt {
	return slices.Concat([]kgo.Opt{
		kgo.SeedBrokers(bootstrap.seeds...), kgo.Dialer(bootstrap.dial),
		kgo.ClientID("odradek-jepsen"),
		kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(retryBackoff),
		kgo.RequestTimeoutOverhead(requestTimeout), kgo.ProduceRequestTimeout(requestTimeout),
		kgo.RetryBackoffFn(func(int) time.Duration { return retryBackoff }),
	}, bootstrap.options, more)
}

// producer writes bursts of records, each to a random partition, and waits for a
// burst's acknowledgements before the next.
type producer struct {
	process    int
	topic      *topic
	recorder   *recorder
	random     *rand.Rand
	client     *kgo.Client
	producerID kafka.ProducerID
	written    int
	pace       time.Duration
}

// newProducer creates a producer. An idempotent producer retries until it gets a response. A
// non-idempotent producer never retries, which leaves records with an unknown outcome in the
// history.
func newProducer(ctx context.Context, process int, t *topic, r *recorder, seed uint64,
	bootstrap target, idempotent bool) (*producer, error) {
	codecs := []kgo.CompressionCodec{kgo.NoCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()}
	options := clientOptions(bootstrap,
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(0),
		kgo.ProducerBatchCompression(codecs[process%len(codecs)]))
	if idempotent {
		options = append(options, kgo.StopProducerOnDataLossDetected())
	} else {
		options = append(options, kgo.DisableIdempotentWrite(), kgo.RecordRetries(0))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return nil, err
	}
	p := &producer{process: process, topic: t, recorder: r, client: client, pace: bootstrap.pace,
		random:     rand.New(rand.NewPCG(seed, uint64(process))),
		producerID: kafka.NoProducerID}
	if idempotent {
		id, _, err := client.ProducerID(ctx)
		if err != nil {
			client.Close()
			return nil, fmt.Errorf("initialize the producer ID of producer %d: %w", process, err)
		}
		p.producerID = kafka.ProducerID(id)
	}
	return p, nil
}

// run produces until stop is closed and the last burst has completed, or until ctx is done.
func (p *producer) run(ctx context.Context, stop <-chan struct{}) {
	defer p.client.Close()
	// An in-flight idempotent record ignores its context; only closing the client cancels it.
	defer context.AfterFunc(ctx, p.client.Close)()
	for {
		select {
		case <-stop:
			return
		case <-ctx.Done():
			return
		default:
			p.burst(ctx)
			wait.Sleep(ctx, p.pace)
		}
	}
}

func (p *producer) burst(ctx context.Context) {
	var group sync.WaitGroup
	failed := false
	for range 1 + p.random.IntN(burstRecordsMax) {
		group.Add(1)
		record := p.record()
		call := p.recorder.now()
		p.client.Produce(ctx, record, func(record *kgo.Record, err error) {
			p.recordOutcome(call, record, err)
			failed = failed || err != nil // kgo runs callbacks serially
			group.Done()
		})
	}
	group.Wait()
	if failed {
		time.Sleep(retryBackoff) // do not fill the history while the broker is down
	}
}

// record returns a unique record.
func (p *producer) record() *kgo.Record {
	p.written++
	value := fmt.Appendf(make([]byte, 0, valueBytesMax+32), "%d/%d ", p.process, p.written)
	for range p.random.IntN(valueBytesMax) {
		value = append(value, byte('a'+p.random.UintN(26)))
	}
	return &kgo.Record{
		Topic:     p.topic.name,
		Partition: p.random.Int32N(p.topic.partitions),
		Key:       fmt.Appendf(nil, "%d", p.process),
		Value:     value,
	}
}

func (p *producer) recordOutcome(call check.Event, record *kgo.Record, err error) {
	idempotent := p.producerID != kafka.NoProducerID
	if idempotent && isBrokerError(err) {
		p.recorder.addViolation(fmt.Sprintf("idempotent producer %d received an unexpected error: %v",
			p.process, err))
	}
	sends := plainSendsMax
	if idempotent {
		sends = 1
	}
	p.recorder.produced(p.process, call, check.Produce{
		Partition:  p.topic.partition(record.Partition),
		Records:    []check.Hash{hashOf(record)},
		Acks:       check.AcksAll,
		Base:       kafka.Offset(record.Offset),
		ProducerID: p.producerID,
		Sends:      sends,
	}, err)
}

func hashOf(r *kgo.Record) check.Hash { return check.HashOf(r.Key, r.Value) }

// isBrokerError reports whether err is a Kafka error code or detected data loss, as opposed to a
// connection failure.
func isBrokerError(err error) bool {
	var kafkaErr *kerr.Error
	var loss *kgo.ErrDataLoss
	return errors.As(err, &kafkaErr) || errors.As(err, &loss)
}
