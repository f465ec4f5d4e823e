package franz

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/client/gateway/calls"
)

const (
	// sendBytesMax bounds the memory of a producer's unacknowledged records, give or take a chunk.
	sendBytesMax = 8 << 20
	// chunkBytes is the size at which a chunk is full.
	chunkBytes = 64 << 10
	// recordOverhead approximates what kgo needs per record besides its bytes.
	recordOverhead = 256
	// sendRecordsMax exceeds the number of records that fit in sendBytesMax. It is kgo's
	// MaxBufferedRecords, so that kgo itself never blocks.
	sendRecordsMax = 2 * sendBytesMax / recordOverhead
)

// sendBuffer copies records into recycled chunks and passes them to kgo, so that sending does not
// allocate. After the first failure it drops all records.
type sendBuffer struct {
	client   *kgo.Client
	batcher  *batcher // nil without ProducerConfig.Batching
	timeout  time.Duration
	bytesMax int
	failure  atomic.Pointer[error]

	current      *chunk
	sealedBytes  int         // size of the full chunks not yet received from the acknowledged channel
	acknowledged chan *chunk // has capacity for every chunk

	// Only kgo's callbacks, which run one at a time, may access these until kgo has been flushed.
	ranges    []gateway.Range    // at most one per record batch
	rejection *gateway.Rejection // the first failure, if it is a rejection
}

// chunk holds consecutive records until all are acknowledged.
type chunk struct {
	records  []kgo.Record
	data     []byte
	size     int
	callback func(*kgo.Record, error)
	// pending is decremented by each record's callback, and increased by len(records) when the chunk
	// is full. It therefore returns to zero exactly once: when the chunk is full and all its callbacks
	// have run.
	pending atomic.Int32
}

func newSendBuffer(
	client *kgo.Client, config gateway.ProducerConfig, batcher *batcher,
) *sendBuffer {
	b := &sendBuffer{client: client, batcher: batcher, timeout: config.Timeout,
		bytesMax:     min(cmp.Or(config.BufferBytes, sendBytesMax), sendBytesMax),
		acknowledged: make(chan *chunk, sendBytesMax/chunkBytes+1)}
	b.current = b.newChunk()
	return b
}

func (b *sendBuffer) send(p gateway.TopicPartition, r *gateway.Record) {
	if b.batcher != nil && b.batcher.add(p, r) {
		ctx, cancel := context.WithTimeout(context.Background(), b.timeout)
		b.await(ctx)
		cancel()
	}
	if b.failure.Load() != nil {
		return
	}
	c := b.current
	c.records = c.records[:len(c.records)+1]
	out := &c.records[len(c.records)-1]
	out.Topic, out.Partition, out.Timestamp = p.Topic, p.Partition, time.UnixMilli(r.Timestamp)
	if out.Timestamp.IsZero() { // the year 1, which kgo would replace with the current time
		out.Timestamp = out.Timestamp.Add(time.Nanosecond)
	}
	out.Key, out.Value, out.Headers = c.copy(r.Key), c.copy(r.Value), out.Headers[:0]
	for _, h := range r.Headers {
		out.Headers = append(out.Headers, kgo.RecordHeader{Key: h.Key, Value: c.copy(h.Value)})
		c.size += len(h.Key)
	}
	b.client.Produce(context.Background(), out, c.callback)
	if c.size += recordOverhead; c.size >= chunkBytes {
		b.sealedBytes += c.size
		b.addPending(c, int32(len(c.records)))
		b.current = b.nextChunk()
	}
}

// flush waits for all records to be acknowledged, and returns the end offsets of the partitions
// written since the last takeRanges.
func (b *sendBuffer) flush(ctx context.Context) ([]gateway.Offset, error) {
	if b.await(ctx); b.batcher != nil {
		b.batcher.flushed()
	}
	if err := b.failure.Load(); err != nil {
		return nil, *err
	}
	var ends []gateway.Offset
	for _, r := range b.ranges {
		ends = append(ends, gateway.Offset{TopicPartition: r.TopicPartition, Offset: r.End})
	}
	slices.SortFunc(ends, func(a, b gateway.Offset) int {
		return cmp.Or(a.Compare(b.TopicPartition), cmp.Compare(b.Offset, a.Offset))
	})
	return slices.CompactFunc(ends,
		func(a, b gateway.Offset) bool { return a.TopicPartition == b.TopicPartition }), nil
}

// await waits for the results of all records. After a failure it waits only if that is a rejection,
// which is incomplete until then.
func (b *sendBuffer) await(ctx context.Context) {
	if b.mayComplete() && b.client.Flush(ctx) != nil {
		if b.fail(b.timeoutError()); b.mayComplete() {
			b.failure.Store(new(b.timeoutError())) // replaces the incomplete rejection
		}
	}
}

func (b *sendBuffer) mayComplete() bool {
	failure := b.failure.Load()
	if failure == nil {
		return true
	}
	_, rejected := (*failure).(*gateway.Rejection)
	return rejected
}

// takeRanges returns and clears the ranges written so far. It may only be called after a successful
// flush.
func (b *sendBuffer) takeRanges() (ranges []gateway.Range) {
	ranges, b.ranges = b.ranges, nil
	return ranges
}

func (b *sendBuffer) fail(err error) { b.failure.CompareAndSwap(nil, &err) }

func (b *sendBuffer) timeoutError() error {
	return errors.New("records were not acknowledged within " + b.timeout.String())
}

// nextChunk returns an empty chunk, waiting while the buffer is full. It returns nil on a timeout.
func (b *sendBuffer) nextChunk() *chunk {
	for b.sealedBytes >= b.bytesMax || len(b.acknowledged) > 0 {
		select {
		case c := <-b.acknowledged:
			b.sealedBytes -= c.size
			if b.sealedBytes < b.bytesMax && c.size < 2*chunkBytes {
				c.records, c.data, c.size = c.records[:0], c.data[:0], 0
				return c
			}
		case <-time.After(b.timeout):
			b.fail(b.timeoutError())
			return nil
		}
	}
	return b.newChunk()
}

func (b *sendBuffer) newChunk() *chunk {
	c := &chunk{records: make([]kgo.Record, 0, chunkBytes/recordOverhead), data: []byte{}}
	c.callback = func(r *kgo.Record, err error) {
		if err == nil {
			b.ranges = gateway.AppendOffset(b.ranges, at(r.Topic, r.Partition), r.Offset)
		} else {
			b.recordFailure(r, err)
		}
		b.addPending(c, -1)
	}
	return c
}

func (b *sendBuffer) recordFailure(r *kgo.Record, err error) {
	if b.rejection != nil {
		extend(b.rejection, r)
		return
	}
	if b.batcher != nil && b.failure.Load() == nil {
		if b.rejection = b.batcher.reject(r, err); b.rejection != nil {
			b.fail(b.rejection)
			return
		}
	}
	b.fail(calls.PartitionError(at(r.Topic, r.Partition), classify(err)))
}

func (b *sendBuffer) addPending(c *chunk, delta int32) {
	if c.pending.Add(delta) == 0 {
		b.acknowledged <- c
	}
}

// copy copies bytes into the chunk, preserving the difference between null and empty. If c.data is
// reallocated, earlier records still point to the old array, which stays valid.
func (c *chunk) copy(bytes []byte) []byte {
	if bytes == nil {
		return nil
	}
	start := len(c.data)
	c.data = append(c.data, bytes...)
	c.size += len(bytes)
	return slices.Clip(c.data[start:])
}
