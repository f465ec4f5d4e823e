package live

import (
	"context"
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// bulkRecordBytes is the size of a bulk record, chosen so that every partition has data to recover
	// after each kill.
	bulkRecordBytes = 8 << 10
	// fillRecordBytes is the size of the records that fill the partitions.
	fillRecordBytes = 256 << 10
	// bulkBufferedBytes limits the bytes that the client buffers or has in flight.
	bulkBufferedBytes = 64 << 20
)

// Bulk configures background load: a large topic whose partitions are all being written when the
// broker is killed. Only its end offsets are checked.
type Bulk struct {
	// Partitions is the topic's partition count; 0 disables the load.
	Partitions int32
	// Bytes is the amount of data written to the topic before the first kill.
	Bytes int64
}

// bulk produces to the bulk topic and tracks the acknowledged offsets.
type bulk struct {
	Bulk
	name     string
	client   *kgo.Client
	recorder *recorder
	// mutex guards ends, which holds the offset after each partition's last acknowledged record.
	mutex sync.Mutex
	ends  []int64
}

// newBulk creates the bulk topic and its client.
func newBulk(
	ctx context.Context, config Bulk, r *recorder, admin *kgo.Client, bootstrap target,
) (*bulk, error) {
	created, err := kadm.NewClient(admin).CreateTopic(ctx, config.Partitions, -1, nil, "bulk")
	if err != nil {
		return nil, fmt.Errorf("create the bulk topic: %w", err)
	}
	client, err := kgo.NewClient(clientOptions(bootstrap,
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.MaxBufferedBytes(bulkBufferedBytes))...)
	if err != nil {
		return nil, err
	}
	return &bulk{Bulk: config, name: created.Topic, client: client, recorder: r,
		ends: make([]int64, config.Partitions)}, nil
}

// fill writes Bytes, spread evenly over the partitions.
func (b *bulk) fill(ctx context.Context) error {
	value := make([]byte, fillRecordBytes)
	for i := int64(0); i*fillRecordBytes < b.Bytes && ctx.Err() == nil; i++ {
		b.produce(ctx, int32(i%int64(b.Partitions)), value)
	}
	return b.client.Flush(ctx)
}

// run writes to every partition in turn until ctx ends.
func (b *bulk) run(ctx context.Context) {
	defer b.client.Close()
	value := make([]byte, bulkRecordBytes)
	for i := int32(0); ctx.Err() == nil; i = (i + 1) % b.Partitions {
		b.produce(ctx, i, value)
	}
}

func (b *bulk) produce(ctx context.Context, partition int32, value []byte) {
	record := &kgo.Record{Topic: b.name, Partition: partition, Value: value}
	b.client.Produce(ctx, record, func(record *kgo.Record, err error) {
		b.mutex.Lock()
		defer b.mutex.Unlock()
		if err == nil {
			b.ends[partition] = max(b.ends[partition], record.Offset+1)
		} else if isBrokerError(err) {
			b.recorder.addViolation(fmt.Sprintf("the bulk producer received an unexpected error: %v", err))
		}
	})
}

// check verifies that the broker has every acknowledged offset. Call it after run has returned.
func (b *bulk) check(ctx context.Context, admin *kgo.Client) error {
	listed, err := kadm.NewClient(admin).ListEndOffsets(ctx, b.name)
	if err != nil {
		return err
	}
	return b.compare(listed)
}

// compare records a violation for each partition that ends before its acknowledged offset.
func (b *bulk) compare(listed kadm.ListedOffsets) error {
	for partition, end := range b.ends {
		got, ok := listed.Lookup(b.name, int32(partition))
		if got.Err != nil {
			return got.Err
		}
		if !ok || got.Offset < end {
			b.recorder.addViolation(fmt.Sprintf("bulk partition %d has end offset %d, but records were "+
				"acknowledged up to end offset %d",
				partition, got.Offset, end))
		}
	}
	return nil
}
