package batch

import (
	"encoding/binary"
	"hash/crc32"
)

// chunkBytes is the chunk size of checksumAndScan. It is small enough that a chunk is still in the
// L1 cache when it is scanned after being checksummed.
const chunkBytes = 32 << 10

func castagnoli() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) }

// checksum computes the batch's CRC-32C, which covers everything from the attributes onwards.
func (b Batch) checksum() uint32 { return updateChecksum(0, b[attributesAt:]) }

// checksumStepBytes is the most bytes passed to hash/crc32 in one call. For inputs of 4,032 bytes
// or more, its amd64 code reads from three distant positions in parallel, which is less than half
// as fast on data that is not in the CPU cache. The same code processes smaller inputs in rounds of
// 504 bytes, so this limit is seven rounds plus 8 bytes for alignment.
const checksumStepBytes = 7*504 + 8

// updateChecksum extends a CRC-32C by p.
func updateChecksum(sum uint32, p []byte) uint32 {
	table := castagnoli()
	for ; len(p) > checksumStepBytes; p = p[checksumStepBytes:] {
		sum = crc32.Update(sum, table, p[:checksumStepBytes])
	}
	return crc32.Update(sum, table, p)
}

// checksumAndScan computes the checksum and scans the records in the same pass, so that a large
// batch is loaded into the CPU cache only once.
func (b Batch) checksumAndScan(s *scanner) (sum uint32) {
	for from := attributesAt; from < len(b); from += chunkBytes {
		end := min(from+chunkBytes, len(b))
		sum = updateChecksum(sum, b[from:end])
		s.walk(end - HeaderSize)
	}
	return sum
}

// seal computes the CRC and stores it in the header.
func (b Batch) seal() { binary.BigEndian.PutUint32(b[crcAt:], b.checksum()) }

// headerSum returns the CRC of just the header bytes that the batch's CRC covers.
func (b Batch) headerSum() uint32 {
	return crc32.Checksum(b[attributesAt:HeaderSize], castagnoli())
}

// resealMin is the smallest batch size for which reseal avoids reading the records.
const resealMin = 16 << 10

// reseal updates the CRC after a header change. The CRC must have been valid before the change, and
// the argument is the result of headerSum before the change.
//
// A CRC is linear: the XOR of the CRCs of two equally long messages depends only on the bits that
// differ. Only header bits differ here, so the correction is the XOR of the two header CRCs,
// shifted by the length of the records.
func (b Batch) reseal(before uint32) {
	if len(b) < resealMin {
		b.seal()
		return
	}
	sum := b.CRC() ^ crcShift(before^b.headerSum(), len(b)-HeaderSize)
	binary.BigEndian.PutUint32(b[crcAt:], sum)
}

// crcShift returns sum advanced over count zero bytes, that is, multiplied by x^(8*count). It
// computes the power by repeated squaring, so it takes about a microsecond for any count.
func crcShift(sum uint32, count int) uint32 {
	const byOneByte = 1 << (31 - 8) // x^8
	for power := uint32(byOneByte); count > 0; count >>= 1 {
		if count&1 != 0 {
			sum = crcMultiply(sum, power)
		}
		power = crcMultiply(power, power)
	}
	return sum
}

// crcMultiply multiplies two polynomials over GF(2), modulo the CRC-32C polynomial. The highest bit
// is the coefficient of x^0, and the lowest is that of x^31.
func crcMultiply(a, b uint32) (product uint32) {
	for ; a != 0; a <<= 1 {
		product ^= b & -(a >> 31)
		b = b>>1 ^ crc32.Castagnoli&-(b&1) // multiply b by x
	}
	return product
}
