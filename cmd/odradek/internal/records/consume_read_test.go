package records

import (
	"encoding/binary"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/batch"
)

// isCorruptBatch matches the text of the client library's error. This test uses the real error, so
// it fails if the library changes that text.
func TestCorruptBatchErrorHasOffset(t *testing.T) {
	batch := (&kmsg.RecordBatch{FirstOffset: 40, Magic: 2, CRC: 1}).AppendTo(nil)
	binary.BigEndian.PutUint32(batch[8:], uint32(len(batch)-12))
	var p kgo.FetchTopicPartition
	p.FetchPartition, _ = kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Partition: 3},
		&kmsg.FetchResponseTopicPartition{Partition: 3, RecordBatches: batch},
		kgo.DefaultDecompressor(), nil)
	r := &reader{consume: &consume{topic: "a"}, byID: map[int32]*partitionRange{3: {next: 40}}}
	clitest.ExpectText(t, clierr.Format(r.fetchError(p, nil)), "a partition 3",
		"offset 40 is corrupt", "hint: retry")
	p.Records = []*kgo.Record{{Offset: 44}}
	clitest.ExpectText(t, clierr.Format(r.fetchError(p, nil)), "offset 45 is corrupt")
}

// Like isCorruptBatch, isMalformedBatch depends on the text of the client library's error.
func TestUndecompressableBatchErrorHasOffset(t *testing.T) {
	builder := batch.NewBuilder().At(40, 0).Compress(batch.Gzip, batch.DefaultLevel)
	builder.Append(1, nil, nil)
	b := builder.Build()
	clear(b.RecordBytes())
	b.ClearProducer() // updates the CRC
	var p kgo.FetchTopicPartition
	p.FetchPartition, _ = kgo.ProcessFetchPartition(
		kgo.ProcessFetchPartitionOpts{Topic: "a", Partition: 3, Offset: 40},
		&kmsg.FetchResponseTopicPartition{Partition: 3, RecordBatches: b},
		kgo.DefaultDecompressor(), nil)
	if !isMalformedBatch(p.Err) || isCorruptBatch(p.Err) {
		t.Fatalf("misclassified: %v", p.Err)
	}
	r := &reader{consume: &consume{topic: "a", recordsMax: -1},
		byID: map[int32]*partitionRange{3: {next: 40}}}
	clitest.ExpectText(t, clierr.Format(r.malformedBatch(t.Context(), p)), "a partition 3",
		"offset 40", "hint: its producer wrote a malformed batch")
}

// The fetch in skipGaps must use the client's isolation level, because a broker that cannot rebuild
// a transaction index fails only read_committed fetches.
func TestIdlePartitionIsProbedAtTheSameIsolationLevel(t *testing.T) {
	for level, committed := range []bool{false, true} {
		r := &reader{consume: &consume{committed: committed}}
		if got := r.fetchOptions().Request().IsolationLevel; int(got) != level {
			t.Errorf("--committed=%v: isolation level %d", committed, got)
		}
	}
}
