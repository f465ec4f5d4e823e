package generate

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"

	"odradek/jepsen/oracle"
	"odradek/sim/model"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// keysMax is the number of distinct record keys. It is small so that keys repeat.
const keysMax = 6

func (a *Generator) produce(version int16) kmsg.Request {
	q := kmsg.NewPtrProduceRequest()
	q.Acks, q.TimeoutMillis = oneOf(a.draw, []int16{-1, -1, -1, 1, 1, 0}), 10_000
	for _, topic := range a.pickPartitions(1 + int(a.draw.Below(4))) {
		one := kmsg.NewProduceRequestTopic()
		one.Topic, one.TopicID = topic[0].topic, topic[0].id
		for _, at := range topic {
			p := kmsg.NewProduceRequestTopicPartition()
			p.Partition, p.Records = at.partition, a.batch(at.log, version)
			one.Partitions = append(one.Partitions, p)
		}
		q.Topics = append(q.Topics, one)
	}
	return q
}

// batch generates a batch for a log, from a plain or an idempotent producer. An idempotent producer
// may resend an earlier batch.
func (a *Generator) batch(log *model.Log, version int16) []byte {
	b := kmsg.RecordBatch{PartitionLeaderEpoch: -1, Magic: 2, ProducerID: -1, ProducerEpoch: -1,
		FirstSequence: -1}
	if a.draw.OneIn(2) {
		if duplicate := a.makeIdempotent(log, &b); duplicate != nil {
			return duplicate
		}
	}
	b.FirstTimestamp = a.timestamp()
	var plain []byte
	for range 1 + a.draw.Below(5) {
		record := a.record(b.NumRecords)
		b.MaxTimestamp = max(b.MaxTimestamp, b.FirstTimestamp+record.TimestampDelta64)
		plain = record.AppendTo(plain)
		b.NumRecords++
	}
	b.LastOffsetDelta = b.NumRecords - 1
	codec := int64(a.draw.Below(5))
	if codec == 4 && version < 7 {
		codec = 0 // zstd requires version 7
	}
	packed, err := oracle.Compress(codec, a.draw.OneIn(2), plain)
	if err != nil {
		panic(err)
	}
	b.Attributes, b.Records = int16(codec), packed
	return seal(&b)
}

// seal encodes a batch and fills in its length and checksum.
func seal(b *kmsg.RecordBatch) []byte {
	b.Length = int32(49 + len(b.Records))
	out := b.AppendTo(nil)
	binary.BigEndian.PutUint32(out[17:], crc32.Checksum(out[21:], crc32.MakeTable(crc32.Castagnoli)))
	return out
}

// record generates the next record of a batch.
func (a *Generator) record(offsetDelta int32) kmsg.Record {
	r := kmsg.Record{OffsetDelta: offsetDelta, TimestampDelta64: int64(a.draw.Below(3000)),
		Key:   fmt.Append(nil, "key-", a.draw.Below(keysMax)),
		Value: make([]byte, a.draw.Below(200))}
	for i := range r.Value {
		r.Value[i] = byte('a' + a.draw.Below(26))
	}
	if a.draw.OneIn(8) {
		r.Value = nil
	}
	if a.draw.OneIn(16) {
		r.Key = nil
	}
	if a.draw.OneIn(4) {
		r.Headers = []kmsg.Header{{Key: "header", Value: r.Key}, {Key: "", Value: nil}}
	}
	// subtract the length field itself, which is one byte while Length is 0
	r.Length = int32(len(r.AppendTo(nil)) - 1)
	return r
}

// timestamp returns a batch timestamp: usually about now, and sometimes from a badly skewed clock.
func (a *Generator) timestamp() int64 {
	now := int64(a.state.Now)
	if !a.draw.OneIn(4) {
		return max(0, now-int64(a.draw.Below(5000)))
	}
	const year = 365 * 24 * 3600 * 1000
	return oneOf(a.draw, []int64{0, 1, now - 3*year, now + year, now + 3_000_000, now - 86_400_000})
}

// makeIdempotent gives a batch a producer ID and the next sequence number. Sometimes it instead
// returns an earlier batch to resend, leaves a gap, changes the epoch (KIP-360), or starts near the
// sequence wraparound.
func (a *Generator) makeIdempotent(log *model.Log, b *kmsg.RecordBatch) (duplicate []byte) {
	if len(a.state.ProducerIDs) == 0 {
		return nil
	}
	b.ProducerID, b.ProducerEpoch = oneOf(a.draw, a.state.ProducerIDs), 0
	b.FirstSequence = oneOf(a.draw, []int32{0, 0, 0, 7, math.MaxInt32, math.MaxInt32 - 2})
	if log == nil {
		return nil
	}
	for _, p := range log.Producers {
		if int64(p.ID) != b.ProducerID {
			continue
		}
		last := p.Newest[len(p.Newest)-1]
		b.ProducerEpoch = int16(p.Epoch)
		next := (int64(last.FirstSequence) + int64(last.LastOffsetDelta) + 1) & math.MaxInt32
		b.FirstSequence = int32(next)
		switch a.draw.Below(12) {
		case 0, 1:
			return oneOf(a.draw, p.Newest).Whole
		case 2:
			if b := oneOf(a.draw, log.Batches); b.Whole != nil {
				return b.Whole
			}
		case 3:
			b.FirstSequence = int32((next + 1 + int64(a.draw.Below(3))) & math.MaxInt32)
		case 4:
			b.ProducerEpoch, b.FirstSequence = b.ProducerEpoch+1, int32(a.draw.Below(8)/7)
		case 5:
			b.ProducerEpoch--
		}
	}
	return nil
}
