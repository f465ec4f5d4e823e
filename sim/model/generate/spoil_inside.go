package generate

import (
	"bytes"
	"encoding/binary"

	"odradek/jepsen/oracle"
	"odradek/sim/chance"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// Spoil passes a corrupted batch to spoilInside with probability 1/insideOneIn. spoilInside then
	// uses a very long record with probability 1/longOneIn.
	insideOneIn = 4
	longOneIn   = 8
	// longBytes is a record length that exceeds the amount that the broker decompresses at once.
	longBytes = 4<<20 + 64<<10
)

// spoilInside recompresses a batch's records with unusual zstd framing, or replaces them with one
// very long, malformed record.
func spoilInside(draw *chance.Stream, b *kmsg.RecordBatch) {
	if draw.OneIn(longOneIn) {
		spoilLong(draw, b)
		return
	}
	plain, err := oracle.Decompress(int(b.Attributes&7), b.Records)
	if err != nil {
		return
	}
	at := draw.Below(uint64(len(plain) + 1))
	b.Attributes = b.Attributes&^7 | 4
	b.Records = append(zstdFrame(draw, plain[:at]), skippedFrame(draw)...)
	b.Records = append(b.Records, zstdFrame(draw, plain[at:])...)
}

// zstdFrame encodes plain as a zstd frame of three blocks: the bytes before the first run of a
// repeated byte, that run as an RLE block, and the rest. Occasionally a block has the reserved
// type.
//
// Source: RFC 8878, 3.1.1.
func zstdFrame(draw *chance.Stream, plain []byte) []byte {
	from, to := 0, 0
	for i := 1; i < len(plain) && to == 0; i++ {
		if plain[i] == plain[i-1] {
			from, to = i-1, i+1
		}
	}
	for to > 0 && to < len(plain) && plain[to] == plain[from] {
		to++
	}
	out := []byte{0x28, 0xb5, 0x2f, 0xfd, 0, 7 << 3} // no checksum, no size, a window of 128 KiB
	block := func(last, kind, size int, content []byte) {
		if draw.OneIn(64) {
			kind = 3
		}
		head := size<<3 | kind<<1 | last
		out = append(append(out, byte(head), byte(head>>8), byte(head>>16)), content...)
	}
	block(0, 0, from, plain[:from])
	if to > from {
		block(0, 1, to-from, plain[from:from+1])
	}
	block(1, 0, len(plain)-to, plain[to:])
	return out
}

// skippedFrame returns a skippable frame or nil. Occasionally its declared size exceeds the data.
func skippedFrame(draw *chance.Stream) []byte {
	if draw.OneIn(2) {
		return nil
	}
	content := make([]byte, draw.Below(20))
	size := uint32(len(content))
	if draw.OneIn(8) {
		size = 1 << 20
	}
	head := []byte{0x50 | byte(draw.Below(16)), 0x2a, 0x4d, 0x18}
	return append(binary.LittleEndian.AppendUint32(head, size), content...)
}

// spoilLong replaces a batch's records with one long, highly compressible record that is malformed
// in its first or last bytes.
func spoilLong(draw *chance.Stream, b *kmsg.RecordBatch) {
	record := kmsg.Record{Key: []byte("key"), Value: bytes.Repeat([]byte("x"), longBytes)}
	if draw.OneIn(2) {
		record.Key, record.Value = record.Value, record.Key
	}
	record.Headers = []kmsg.Header{{Key: "header", Value: nil}}
	// subtract the length field itself, which is one byte while Length is 0
	record.Length = int32(len(record.AppendTo(nil)) - 1)
	plain := record.AppendTo(nil)
	end := len(plain)
	switch draw.Below(6) {
	case 0:
		plain = plain[:end-1-int(draw.Below(20))]
	case 1:
		plain = append(plain, 0)
	case 2:
		plain[end-1] = 0xff // an unterminated varint
	case 3:
		plain[end-9] = 4 // set the header count, a zigzag varint, to 2; only one header follows
	case 4:
		plain[end-9] = 1 // set the header count to -1
	default:
		plain = plain[:1+draw.Below(8)]
	}
	b.NumRecords, b.LastOffsetDelta, b.MaxTimestamp = 1, 0, b.FirstTimestamp
	codec := 1 + int64(draw.Below(4))
	packed, err := oracle.Compress(codec, draw.OneIn(2), plain)
	if err != nil {
		panic(err)
	}
	if draw.OneIn(4) {
		packed = packed[:max(0, len(packed)-1-int(draw.Below(8)))]
	}
	b.Attributes, b.Records = b.Attributes&^7|int16(codec), packed
}
