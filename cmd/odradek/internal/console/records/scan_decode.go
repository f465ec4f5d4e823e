package records

import (
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/rawfetch"
	"odradek/core/batch"
)

// Limits on a decoded batch. A small compressed batch can expand to gigabytes, and each decoded
// record needs another 200 bytes.
const (
	decodedBatchBytesMax = 64 << 20
	batchRecordsMax      = 250_000
)

var errBatchTooLarge = errors.New("the batch exceeds the console's limit of 64 MiB or 250,000 " +
	"records; read it with odradek consume")

// decodedBatch is a record batch that covers the offsets [base, end).
type decodedBatch struct {
	base, end int64
	bytes     int           // after decompression
	records   []*kgo.Record // without markers and aborted records; valid until the next batch
	// err is set if the batch cannot be decoded. records then holds one placeholder.
	err error
}

// batchDecoder holds the memory that is reused from one batch to the next.
type batchDecoder struct {
	codecs  batch.Codecs
	records rawfetch.Decoder
}

// Decompress implements kgo.Decompressor.
func (d *batchDecoder) Decompress(src []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	plain, err := d.codecs.DecompressAll(batch.Codec(codec), src, decodedBatchBytesMax)
	if errors.Is(err, batch.ErrTooLarge) {
		return nil, errBatchTooLarge
	}
	return plain, err
}

// batches decodes a fetch result one batch at a time. The first may start before the fetch offset.
func (d *batchDecoder) batches(t *scanTopic, f *fetch) iter.Seq[decodedBatch] {
	return func(yield func(decodedBatch) bool) {
		aborted := rawfetch.NewAborted(&f.result)
		for rest := f.result.RecordBatches; rawfetch.HasBatch(rest); {
			var data []byte
			data, rest = rawfetch.Split(rest)
			if !yield(d.decode(t.Name, f.partition.ID, data, aborted)) {
				return
			}
		}
	}
}

func (d *batchDecoder) decode(
	topic string, partition int32, data []byte, aborted rawfetch.Aborted,
) decodedBatch {
	// In message formats 0 and 1, the leading offset is that of the last record.
	b := decodedBatch{base: int64(binary.BigEndian.Uint64(data)), bytes: len(data)}
	var header kmsg.RecordBatch
	if header.ReadFrom(data) != nil || header.Magic != 2 {
		header = kmsg.RecordBatch{}
	}
	b.end = b.base + int64(header.LastOffsetDelta) + 1
	var result rawfetch.Batch
	err := errBatchTooLarge
	if header.NumRecords <= batchRecordsMax {
		result, err = d.records.Decode(topic, partition, data, aborted, d)
	}
	b.records = result.Records
	b.bytes = max(b.bytes, result.Bytes)
	if err != nil {
		b.err = fmt.Errorf("decode offsets %d to %d: %w", b.base, b.end-1, err)
		// Charge at least a full window to the scan's budget, because the failed decoding may have been
		// expensive.
		b.bytes = max(b.bytes, windowBytesMax)
		b.records = []*kgo.Record{{Topic: topic, Partition: partition,
			Offset: b.end - 1, Timestamp: time.UnixMilli(header.MaxTimestamp)}}
	}
	return b
}
