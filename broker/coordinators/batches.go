package coordinators

import (
	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/kafka"
)

// keptBytesMax is the size above which the batch builder is discarded instead of reused. It is
// enough for a thousand records.
const keptBytesMax = 1 << 20

// Batches encodes coordinator records into batches. Each shard has one and reuses its buffers,
// because a busy coordinator builds a batch every turn. The zero value is ready to use.
type Batches struct {
	builder    *batch.Builder
	key, value []byte
}

// build returns a newly allocated batch of the records. The batch is transactional if producer is
// set.
func (b *Batches) build(records []coordinator.Record, producer *coordinator.Producer,
	wall kafka.Timestamp, codec batch.Codec) batch.Batch {
	if b.builder == nil || b.builder.Size() > keptBytesMax {
		*b = Batches{builder: batch.NewBuilder()}
	}
	b.builder.Reset().Compress(codec, batch.DefaultLevel)
	if producer != nil {
		b.builder.Producer(producer.ID, producer.Epoch, kafka.NoSequence).Transactional()
	}
	for _, r := range records {
		b.key = r.AppendKey(b.key[:0])
		value := r.AppendValue(b.value[:0])
		b.builder.Append(wall, b.key, value)
		if value != nil { // nil for a tombstone
			b.value = value
		}
	}
	return b.builder.Build()
}
