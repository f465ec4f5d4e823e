package bench

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// recordBytes is the size of every record's value.
	recordBytes = 1024
	// activePartitions is the partition count of the topic that bench idle and bench bulk produce to.
	activePartitions = 12
)

// rampUp returns how long a load runs before a measurement of the given length begins.
func rampUp(length time.Duration) time.Duration { return length / 4 }

// clusterProducer is a franz-go client with default settings, but without lingering or compression.
type clusterProducer struct {
	*kgo.Client
	value []byte
	firstFailure
}

func (c *localCluster) newProducer(t topic, options ...kgo.Opt) (*clusterProducer, error) {
	client, err := c.newClient(append([]kgo.Opt{kgo.DefaultProduceTopic(t.name),
		kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression())}, options...)...)
	return &clusterProducer{Client: client, value: randomBytes(recordBytes)}, err
}

// firstFailure keeps the first error of concurrent producers.
type firstFailure struct{ failure atomic.Pointer[error] }

// onResult is a callback for Produce that keeps the first error.
func (f *firstFailure) onResult(_ *kgo.Record, err error) {
	if err != nil {
		failure := fmt.Errorf("produce: %v", err)
		f.failure.CompareAndSwap(nil, &failure)
	}
}

// err returns the first error of any record.
func (f *firstFailure) err() error {
	if failure := f.failure.Load(); failure != nil {
		return *failure
	}
	return nil
}

// flush waits until all records of a producer are acknowledged.
func (c *localCluster) flush(ctx context.Context, p *clusterProducer) error {
	return cmp.Or(c.await(ctx, "wait for acknowledgements", p.Flush), p.err())
}

func randomBytes(n int) []byte {
	data := make([]byte, n)
	_, _ = rand.Read(data) // never fails
	return data
}
