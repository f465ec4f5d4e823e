package textsum

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"math/bits"
	"strconv"
)

const (
	// Prefix precedes the eight hexadecimal digits of a checksum.
	Prefix = "crc32c-"
	// Placeholder is the checksum before Seal.
	Placeholder = Prefix + "00000000"
)

// Status is the result of Verify.
type Status int

const (
	// Absent means that the text has no checksum, as in files written by Apache Kafka or by Odradek
	// 0.3 and earlier.
	Absent Status = iota
	// Intact means that the checksum matches.
	Intact
	// Corrected means that one bit had flipped.
	Corrected
	// Mismatch means that the text was edited, or is corrupt in more than one bit.
	Mismatch
)

// Sum returns the CRC-32C of data.
func Sum(data []byte) uint32 { return crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)) }

// Seal returns text with its first Placeholder filled in.
func Seal(text []byte) []byte {
	return bytes.Replace(text, []byte(Placeholder), format(Sum(text)), 1)
}

func format(sum uint32) []byte { return fmt.Appendf(nil, "%s%08x", Prefix, sum) }

// Verify checks a sealed text. It returns the text as it was sealed if the status is Corrected, and
// otherwise its argument.
func Verify(text []byte) ([]byte, Status) {
	at := locate(text)
	if at < 0 {
		return text, Absent
	}
	stored, unsealed := text[at:at+len(Placeholder)], bytes.Clone(text)
	copy(unsealed[at:], Placeholder)
	switch distance(stored, format(Sum(unsealed))) {
	case 0:
		return text, Intact
	case 1:
		return Seal(unsealed), Corrected
	}
	sum, err := strconv.ParseUint(string(stored[len(Prefix):]), 16, 32)
	if err == nil && Correct(unsealed, uint32(sum)) {
		return Seal(unsealed), Corrected
	}
	return text, Mismatch
}

// locate returns the position of the checksum, whose prefix may have a flipped bit, or -1.
func locate(text []byte) int {
	for at := 0; at+len(Placeholder) <= len(text); at++ {
		if distance(text[at:at+len(Prefix)], []byte(Prefix)) <= 1 {
			return at
		}
	}
	return -1
}

// distance returns the number of bits in which two slices of equal length differ.
func distance(a, b []byte) (n int) {
	for i := range a {
		n += bits.OnesCount8(a[i] ^ b[i])
	}
	return n
}

// Correct looks for a single bit of data whose flip makes Sum(data) equal sum. It flips that bit
// and reports whether it found one. A CRC is linear, so the effect of a flip on the CRC depends
// only on the bit's distance from the end.
func Correct(data []byte, sum uint32) bool {
	difference, change := Sum(data)^sum, uint32(1)
	for bit := 8*len(data) - 1; bit >= 0 && difference != 0; bit-- {
		if change = change>>1 ^ (change&1)*crc32.Castagnoli; change == difference {
			data[bit/8] ^= 1 << (bit % 8)
			return true
		}
	}
	return false
}
