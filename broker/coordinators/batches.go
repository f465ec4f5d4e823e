package coordinators

import (
	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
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
// set. It returns nil as soon as the uncompressed size exceeds bytesMax.
func (b *Batches) build(records []coordinator.Record, producer *coordinator.Producer,
	wall kafka.Timestamp, codec batch.Codec, bytesMax int) batch.Batch {
	if b.builder == nil || b.builder.Size() > keptBytesMax {
		*b = Batches{builder: batch.NewBuilder()}
	}
	b.builder.Reset().Compress(codec, batch.DefaultLevel)
	if producer != nil {
		b.builder.Producer(producer.ID, producer.Epoch, kafka.NoSequence).Transactional()
	}
	for _, r := range records {
		if valueBytesMin(r) > bytesMax {
			return nil
		}
		b.key = r.AppendKey(b.key[:0])
		value := r.AppendValue(b.value[:0])
		b.builder.Append(wall, b.key, value)
		if value != nil { // nil for a tombstone
			b.value = value
		}
		if b.builder.Size() > bytesMax {
			return nil
		}
	}
	return b.builder.Build()
}

// valueBytesMin returns a lower bound of the size of a record's value, without encoding it.
func valueBytesMin(r coordinator.Record) int {
	if r, ok := r.(interface{ ValueBytesMin() int }); ok {
		return r.ValueBytesMin()
	}
	return 0
}

// append appends a batch, and waits for space if necessary.
func (c *Coordinator) append(t *task.Task, b batch.Batch) kafka.ErrorCode {
	for ; ; t.Yield() {
		c.Log.AwaitSpace(t, len(b))
		if c.ended {
			return kafka.ErrNotCoordinator
		}
		from := c.Log.LogEndOffset()
		code, congested := c.Log.Append(b)
		if congested {
			continue
		}
		if code == kafka.None {
			c.world.Trace.Event(Writes, c.Topic, int64(c.Partition), int64(from))
			if c.reload != nil {
				c.reload.log.WriteBatch(b)
			}
		}
		return code
	}
}
