package journal

import (
	"encoding/binary"
	"hash/crc32"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
)

// frameHeaderSize is the size of a frame header. See doc.go for the layout.
const frameHeaderSize = 64

// frameMagic is the first field of every frame.
const frameMagic = 0x6c6e726a_6b646f00

// frameHeader is a decoded frame header.
type frameHeader struct {
	run        uint64
	generation uint64
	// sequence is the sequence of the first entry.
	sequence Sequence
	// oldest is the lowest generation that replay still needs.
	oldest  uint64
	shard   uint32
	entries uint32
	// length is the size of the entries in bytes, without header and padding.
	length     uint32
	payloadCRC uint32
	// next is the number of the following file in an end frame, and 0 in other frames.
	next uint32
}

func (h *frameHeader) put(dst []byte, salt uint64) {
	_ = dst[frameHeaderSize-1]
	binary.LittleEndian.PutUint64(dst[0:], frameMagic)
	binary.LittleEndian.PutUint64(dst[8:], h.run)
	binary.LittleEndian.PutUint64(dst[16:], h.generation)
	binary.LittleEndian.PutUint64(dst[24:], uint64(h.sequence))
	binary.LittleEndian.PutUint64(dst[32:], h.oldest)
	binary.LittleEndian.PutUint32(dst[40:], h.shard)
	binary.LittleEndian.PutUint32(dst[44:], h.entries)
	binary.LittleEndian.PutUint32(dst[48:], h.length)
	binary.LittleEndian.PutUint32(dst[52:], h.payloadCRC)
	binary.LittleEndian.PutUint32(dst[56:], h.next)
	binary.LittleEndian.PutUint32(dst[60:], headerChecksum(dst, salt))
}

// isFrame reports whether block starts with frameMagic, regardless of the run.
func isFrame(block []byte) bool { return binary.LittleEndian.Uint64(block) == frameMagic }

// parseFrameHeader decodes a header. ok is false unless b is a valid header for this salt.
func parseFrameHeader(b []byte, salt uint64) (h frameHeader, ok bool) {
	if len(b) < frameHeaderSize || binary.LittleEndian.Uint64(b) != frameMagic {
		return h, false
	}
	if binary.LittleEndian.Uint32(b[60:]) != headerChecksum(b, salt) {
		return h, false
	}
	h.run = binary.LittleEndian.Uint64(b[8:])
	h.generation = binary.LittleEndian.Uint64(b[16:])
	h.sequence = Sequence(binary.LittleEndian.Uint64(b[24:]))
	h.oldest = binary.LittleEndian.Uint64(b[32:])
	h.shard = binary.LittleEndian.Uint32(b[40:])
	h.entries = binary.LittleEndian.Uint32(b[44:])
	h.length = binary.LittleEndian.Uint32(b[48:])
	h.payloadCRC = binary.LittleEndian.Uint32(b[52:])
	h.next = binary.LittleEndian.Uint32(b[56:])
	return h, true
}

// headerChecksum returns the CRC of the salt followed by the header. Clients do not know the salt,
// so a frame forged inside a record cannot pass this check.
//
// The salt is hashed by hand, low byte first, because passing it to crc32.Update would allocate on
// every commit.
func headerChecksum(header []byte, salt uint64) uint32 {
	table := castagnoli()
	sum := ^uint32(0)
	for shift := 0; shift < 64; shift += 8 {
		sum = table[byte(sum)^byte(salt>>shift)] ^ sum>>8
	}
	return crc32.Update(^sum, table, header[:60])
}

// castagnoli returns the shared CRC-32C table, for which hash/crc32 uses hardware instructions.
func castagnoli() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) }

// size returns the frame's size on disk, including padding.
func (h *frameHeader) size() int64 {
	return int64(padded(frameHeaderSize + int(h.length)))
}

// padded rounds up to whole blocks.
func padded(n int) int { return (n + env.BlockSize - 1) &^ (env.BlockSize - 1) }

// frame buffers the entries of one group commit.
type frame struct {
	// bytes is allocated by Disk.Buffer.
	bytes []byte
	used  int
	// streamed is the payload of a frame that is larger than bytes, or nil; see stream.go.
	streamed [][]byte
	// limit is the number of bytes that the frame may hold. It is set by begin. Invariant: used <=
	// limit.
	limit int
	// number identifies this use of the frame. It changes each time the frame is reused.
	number  uint64
	first   Sequence
	entries uint32
	// events counts the entries other than Nothing.
	events uint32
	crc    uint32
	kinds  kindSet
	// touched lists the logs with entries in the frame, and their end offsets.
	touched []touch
	// syncs lists the segments of the frame's bypassed batches, and bypassedBytes is the batches'
	// total size.
	syncs         []Syncer
	bypassedBytes int64
}

type touch struct {
	writer *Writer
	end    kafka.Offset
}

// begin resets the frame for reuse.
func (f *frame) begin(number uint64, first Sequence, limit int) {
	f.used, f.number, f.first, f.limit = frameHeaderSize, number, first, limit
	f.entries, f.events, f.crc, f.kinds = 0, 0, 0, 0
	clear(f.touched)
	clear(f.syncs)
	f.touched, f.syncs, f.bypassedBytes = f.touched[:0], f.syncs[:0], 0
}

// fits reports whether there is space for an entry with dataBytes of data.
func (f *frame) fits(dataBytes int) bool {
	return f.used+entryHeaderSize+dataBytes <= f.limit
}

// add copies an entry into the frame, and checksums it while it is still in the CPU cache.
func (f *frame) add(e *Entry, table *crc32.Table) {
	assert.That(f.fits(e.DataBytes()), "an entry fits into its frame")
	start := f.used
	putEntryHeader(f.bytes[start:], e)
	copy(f.bytes[start+entryHeaderSize:], e.Data)
	f.used = start + entryHeaderSize + len(e.Data)
	for _, piece := range e.Pieces {
		f.used += copy(f.bytes[f.used:], piece)
	}
	f.crc = crc32.Update(f.crc, table, f.bytes[start:f.used])
	f.count(e)
}

func (f *frame) count(e *Entry) {
	f.entries++
	f.kinds.add(e)
	if e.Kind != Nothing {
		f.events++
	}
}

// seal pads the frame, fills in its header and returns the blocks to write.
func (f *frame) seal(h frameHeader, salt uint64) []byte {
	end := padded(f.used)
	clear(f.bytes[f.used:end])
	f.putHeader(h, salt)
	return f.bytes[:end]
}

func (f *frame) putHeader(h frameHeader, salt uint64) {
	h.sequence, h.entries, h.payloadCRC = f.first, f.entries, f.crc
	h.length = uint32(f.used - frameHeaderSize)
	h.put(f.bytes, salt)
}

// last returns the sequence of the frame's last entry.
func (f *frame) last() Sequence { return f.first + Sequence(f.entries) - 1 }
