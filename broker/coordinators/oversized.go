package coordinators

import (
	"math"
	"time"

	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
)

// divisible is a state machine whose decisions may exceed a batch. Consecutive records of one unit
// are written atomically, except that a batch may end after an independent record. A failover can
// lose the later batches of a decision, whose responses have then not been sent.
type divisible interface {
	UnitOf(r coordinator.Record) (unit string, independent bool)
}

const (
	// expansionMax limits the uncompressed size of a batch, as a multiple of max.message.bytes. It
	// bounds the memory for writing, loading and compacting the batch.
	expansionMax = 16
	// recordBytesMax is the most that a batch adds to a record's key and value.
	recordBytesMax = 24
	// splitBytesMax limits each of several batches, which are encoded without yielding.
	splitBytesMax = 1 << 20
	// Each warnInterval, up to warnedMax units are logged as too large, once each.
	warnInterval = time.Minute
	warnedMax    = 100
)

// part is the records of one batch.
type part struct {
	records []coordinator.Record
	// compressed is nil if the records are certain to fit without compression.
	compressed batch.Batch
}

// Fits reports whether records can be written within the partition's max.message.bytes. During a
// decision it may yield, like Pace.
func (c *Coordinator) Fits(records ...coordinator.Record) bool {
	if c.buildOne(records, nil) != nil {
		return true
	}
	return c.deciding != nil && c.divide(c.deciding, fromRequest, records, nil) != nil
}

// buildOne returns records as one batch, or nil if they are too large for that.
func (c *Coordinator) buildOne(records []coordinator.Record,
	producer *coordinator.Producer) batch.Batch {
	bytesMax := math.MaxInt
	if _, ok := c.machine.(divisible); ok {
		bytesMax = c.limit(c.Log.BatchBytesMax())
	}
	b := c.batches.build(records, producer, c.world.Clock.Wall(), c.Compression, bytesMax)
	if len(b) > c.Log.BatchBytesMax() {
		return nil
	}
	return b
}

// limit returns a batch size, which the simulator may lower.
func (c *Coordinator) limit(bytes int) int {
	lowered := c.world.Limit("coordinator batch bytes", 256, splitBytesMax)
	if lowered < splitBytesMax {
		return min(bytes, lowered)
	}
	return bytes
}

// writeOversized writes and applies records in as many batches as they need. If one unit of a
// request is too large, it writes nothing.
func (c *Coordinator) writeOversized(t *task.Task, from origin, records []coordinator.Record,
	producer *coordinator.Producer) kafka.ErrorCode {
	parts := c.divide(t, from, records, producer)
	if parts == nil {
		return kafka.ErrMessageTooLarge
	}
	for _, p := range parts {
		b := p.compressed
		if b == nil {
			b = c.batches.build(p.records, producer, c.world.Clock.Wall(), batch.Uncompressed, math.MaxInt)
		}
		if code := c.append(t, b); code != kafka.None {
			return code
		}
		if code := c.apply(t, p.records, producer); code != kafka.None {
			return code
		}
	}
	return kafka.None
}

// divide packs records into batches. It returns nil if that is impossible.
func (c *Coordinator) divide(t *task.Task, from origin, records []coordinator.Record,
	producer *coordinator.Producer) (parts []part) {
	machine, ok := c.machine.(divisible)
	bytesMax := c.Log.BatchBytesMax()
	if !ok {
		if from == fromRequest {
			return nil
		}
		return []part{{records, c.compress(t, from, records, producer, bytesMax)}}
	}
	capacity := 0 // in the last part
	for len(records) > 0 {
		unit, count := firstUnit(machine, records)
		atomic := records[:count]
		records = records[count:]
		switch bytes := measure(t, atomic, bytesMax); {
		case bytes <= capacity:
			last := &parts[len(parts)-1]
			last.records = last.records[:len(last.records)+count]
			capacity -= bytes
		case batch.HeaderSize+bytes <= bytesMax:
			parts = append(parts, part{records: atomic})
			capacity = c.limit(min(bytesMax, splitBytesMax)) - batch.HeaderSize - bytes
		default:
			b := c.compress(t, from, atomic, producer, bytesMax)
			if b == nil {
				c.warnTooLarge(unit, bytesMax)
				return nil
			}
			parts = append(parts, part{atomic, b})
			capacity = 0
		}
	}
	return parts
}

// firstUnit returns the number of leading records that must share a batch, and their unit.
func firstUnit(machine divisible, records []coordinator.Record) (unit string, count int) {
	unit, independent := machine.UnitOf(records[0])
	for count = 1; count < len(records) && !independent; count++ {
		var next string
		next, independent = machine.UnitOf(records[count])
		if next != unit {
			break
		}
	}
	return unit, count
}

// measure returns an upper bound of the size of records in a batch, or any number above bytesMax.
func measure(t *task.Task, records []coordinator.Record, bytesMax int) (bytes int) {
	for _, r := range records {
		if least := bytes + valueBytesMin(r); least > bytesMax {
			return least
		}
		size := len(r.AppendKey(nil)) + len(r.AppendValue(nil))
		bytes += recordBytesMax + size
		t.Pace(1 + size/bytesPerUnit)
	}
	return bytes
}

// compress builds a batch on a worker thread. It returns nil if a request's batch exceeds bytesMax.
// The window of zstd finds the topic names that the members of a group repeat.
func (c *Coordinator) compress(t *task.Task, from origin, records []coordinator.Record,
	producer *coordinator.Producer, bytesMax int) batch.Batch {
	wall := c.world.Clock.Wall()
	plainMax := min(bytesMax, math.MaxInt32/expansionMax) * expansionMax
	if from == fromCoordinator {
		plainMax = math.MaxInt
	}
	var b batch.Batch
	c.world.OnWorker(t, func() {
		var private Batches
		b = private.build(records, producer, wall, batch.Uncompressed, bytesMax)
		if b == nil {
			b = private.build(records, producer, wall, batch.Zstd, plainMax)
		}
	})
	c.sliceUsed = true
	if from == fromRequest && len(b) > bytesMax {
		return nil
	}
	return b
}

func (c *Coordinator) warnTooLarge(unit string, bytesMax int) {
	now := c.world.Loop.Now()
	if c.warned == nil || now.Since(c.warnedAt) >= warnInterval {
		c.warned = map[string]bool{}
		c.warnedAt = now
	}
	if c.warned[unit] || len(c.warned) >= warnedMax {
		return
	}
	c.warned[unit] = true
	c.world.Log.Warn("cannot store a group's state because it exceeds max.message.bytes",
		"group", unit, "limit_bytes", bytesMax,
		"remedy", "raise max.message.bytes of the topic "+c.Topic+
			", or give the group fewer members or topics")
}
