package batch

import (
	"bytes"
	"encoding/binary"
	"testing"

	"odradek/core/kafka"
	_ "odradek/dev/testkit/suite/fixedseed"

	"pgregory.net/rapid"
)

// large returns an uncompressed batch of about size bytes, with varied records.
func large(t *rapid.T, size int) Batch {
	builder := NewBuilder()
	value := rapid.SliceOfN(rapid.Byte(), 1, 50).Draw(t, "value")
	repeat := rapid.IntRange(1, 2*chunkBytes/len(value)).Draw(t, "repeat")
	for i := 0; builder.Size() < size; i++ {
		builder.Append(kafka.Timestamp(1_700_000_000_000+i%7), value[:i%len(value)],
			bytes.Repeat(value, 1+i%repeat))
	}
	return builder.Build()
}

// For any batch size, SetMaxTimestamp gives the same CRC as a full recomputation.
func TestResealMatchesFullCRC(t *testing.T) {
	if got := crcShift(0x12345678, 0); got != 0x12345678 {
		t.Errorf("moved by nothing: %x", got)
	}
	rapid.Check(t, func(t *rapid.T) {
		b := large(t, rapid.SampledFrom([]int{100, resealMin, 5 * resealMin}).Draw(t, "size"))
		binary.BigEndian.PutUint16(b[attributesAt:], rapid.Uint16().Draw(t, "attributes"))
		b.seal()
		timestamp := kafka.Timestamp(rapid.Int64().Draw(t, "timestamp"))
		kind := TimestampType(rapid.IntRange(0, 1).Draw(t, "kind"))
		b.SetMaxTimestamp(kind, timestamp)
		if b.checksum() != b.CRC() {
			t.Fatalf("%d bytes: CRC %08x, want %08x", len(b), b.CRC(), b.checksum())
		}
		if b.TimestampType() != kind || b.MaxTimestamp() != timestamp {
			t.Fatal("the stamp is lost")
		}
	})
}

// checksumAndScan agrees with a separate checksum and scan, for any bytes and chunk boundaries.
func TestChecksumAndScanMatchesSeparatePasses(t *testing.T) {
	wellFormed := 0
	rapid.Check(t, func(t *rapid.T) {
		b := large(t, rapid.SampledFrom([]int{100, chunkBytes, 3 * chunkBytes}).Draw(t, "size"))
		for range rapid.IntRange(0, 2).Draw(t, "changes") {
			b[rapid.IntRange(attributesAt, len(b)-1).Draw(t, "position")] =
				rapid.Byte().Draw(t, "byte")
		}
		var combined scanner
		combined.begin(b, b.RecordBytes())
		if got := b.checksumAndScan(&combined); got != b.checksum() {
			t.Fatalf("checksum %08x, want %08x", got, b.checksum())
		}
		want, wantWellFormed := referenceScan(b)
		if got := combined.wellFormed(); got != wantWellFormed || combined.scanResult != want {
			t.Fatalf("sound %v, %+v; want %v, %+v", got, combined.scanResult, wantWellFormed, want)
		}
		if wantWellFormed {
			wellFormed++
		}
	})
	if wellFormed == 0 {
		t.Fatal("no batch was sound")
	}
}

// referenceScan is a simple implementation of the scan, one record at a time.
func referenceScan(b Batch) (s scanResult, wellFormed bool) {
	s = scanResult{minTimestamp: noneSeen, maxTimestamp: kafka.NoTimestamp, dense: true, keyed: true}
	rest, seen := b.RecordBytes(), int32(0)
	for ; seen < b.RecordCount(); seen++ {
		shape := slowShape(rest)
		if shape.size == 0 {
			break
		}
		timestamp := b.BaseTimestamp() + kafka.Timestamp(shape.timestampDelta)
		if timestamp != kafka.NoTimestamp {
			s.minTimestamp = min(s.minTimestamp, timestamp)
			s.maxTimestamp = max(s.maxTimestamp, timestamp)
		}
		s.dense = s.dense && shape.offsetDelta == seen
		s.keyed = s.keyed && shape.keyed
		rest = rest[shape.size:]
	}
	if s.minTimestamp == noneSeen {
		s.minTimestamp = kafka.NoTimestamp
	}
	return s, seen == b.RecordCount() && len(rest) == 0
}
