package batch

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// ErrShort means that the input ends within a batch, as after a torn write or in a fetch response
// truncated at its size limit.
var ErrShort = errors.New("incomplete record batch")

// ErrCorrupt is wrapped by every error that reports malformed batch data.
var ErrCorrupt = errors.New("corrupt record batch")

// ErrTooLarge is wrapped by errors for records that decompress to more than the limit.
var ErrTooLarge = errors.New("decompressed records exceed the size limit")

// Next splits off the first batch in b. The batch aliases b, and its capacity is clipped so that
// appending to it cannot overwrite rest. Next checks only the length field; Check verifies the
// other fields.
//
// It returns ErrShort if b is empty or ends within the batch, and ErrCorrupt if the length field is
// invalid.
func Next(b []byte) (batch Batch, rest []byte, err error) {
	if len(b) < PrefixSize {
		return nil, b, ErrShort
	}
	length := int64(int32(binary.BigEndian.Uint32(b[lengthAt:])))
	if length < HeaderSize-PrefixSize {
		return nil, b, fmt.Errorf("%w: length field is %d, below the minimum of %d",
			ErrCorrupt, length, HeaderSize-PrefixSize)
	}
	size := PrefixSize + length
	if size > int64(len(b)) {
		return nil, b, ErrShort
	}
	return Batch(b[:size:size]), b[size:], nil
}

// Check verifies the batch's length, magic, CRC and record count. Use it for data from a disk, a
// journal or another broker; client data needs the stricter Validate. Check reads the batch once
// and allocates only on failure. Every error wraps ErrCorrupt.
//
// A batch may have fewer records than offsets, or none, because compaction removes records but
// keeps the offset range.
func (b Batch) Check() error {
	if len(b) < HeaderSize {
		return fmt.Errorf("%w: %d bytes is shorter than the %d-byte header", ErrCorrupt, len(b),
			HeaderSize)
	}
	if b.lengthField() != int64(len(b)-PrefixSize) {
		return fmt.Errorf("%w: length field %d does not match the batch size of %d bytes",
			ErrCorrupt, b.lengthField(), len(b))
	}
	if b.Magic() != MagicV2 {
		return fmt.Errorf("%w: magic is %d, but only %d is supported", ErrCorrupt, b.Magic(), MagicV2)
	}
	if computed := b.checksum(); computed != b.CRC() {
		return fmt.Errorf("%w: CRC-32C mismatch: computed %08x, stored %08x",
			ErrCorrupt, computed, b.CRC())
	}
	count, delta := b.RecordCount(), b.LastOffsetDelta()
	if delta < 0 || count < 0 || int64(count) > int64(delta)+1 {
		return fmt.Errorf("%w: %d records in %d offsets", ErrCorrupt, count, int64(delta)+1)
	}
	return nil
}

// SizeInHeader returns the size of the whole batch according to its length field.
func (b Batch) SizeInHeader() int64 { return PrefixSize + b.lengthField() }

// lengthField returns the header's length field, which excludes the prefix.
func (b Batch) lengthField() int64 {
	return int64(int32(binary.BigEndian.Uint32(b[lengthAt:])))
}
