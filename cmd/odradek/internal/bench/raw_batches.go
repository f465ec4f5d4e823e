package bench

import (
	"errors"
	"math/rand/v2"
	"time"

	"odradek/client/rawconn"
	"odradek/core/batch"
	"odradek/core/kafka"
)

// Load over raw connections costs the client less CPU than a client library. It does not retry or
// follow a leader change.

// batchBytesMax is the default max.message.bytes.
const batchBytesMax = 1<<20 + 12

// buildBatch returns a record batch and its record count. The batch is at most batchBytes long,
// unless a single record exceeds that.
func buildBatch(batchBytes, valueBytes int) (built []byte, records int64) {
	random, value := rand.NewChaCha8([32]byte{}), make([]byte, valueBytes)
	b, now := batch.NewBuilder(), kafka.Timestamp(time.Now().UnixMilli())
	// A record has up to 20 bytes of overhead.
	for b.Count() == 0 || b.Size()+valueBytes+20 <= batchBytes {
		_, _ = random.Read(value) // never fails
		b.Append(now, nil, value)
	}
	return b.Build(), int64(b.Count())
}

// repeatBatch sends the same batch count times and closes the pipeline. It calls onResponse, if not
// nil, on the pipeline's goroutine for each response.
func repeatBatch(pipeline *rawconn.Pipeline, to rawPartition, records []byte, count int64,
	onResponse func()) (err error) {
	request := produceRequest(to.Topic, to.Index, records)
	handle := func(frame []byte) error {
		_, err := decodeProduce(frame)
		if onResponse != nil {
			onResponse()
		}
		return err
	}
	for ; count > 0 && err == nil; count-- {
		err = pipeline.Queue(request, handle)
	}
	return errors.Join(err, pipeline.Close())
}

// batchCount returns how many copies of a batch are needed to write at least the given bytes,
// which must be positive.
func batchCount(records []byte, bytes int64) int64 {
	return (bytes-1)/int64(len(records)) + 1
}
