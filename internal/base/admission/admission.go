package admission

const (
	// reserveBytesMax bounds the reserve, which is otherwise as large as the limit.
	reserveBytesMax = 16 << 20
	// reserveFraction is the divisor for one frame's share of the remaining reserve.
	reserveFraction = 4
	// smallFrameBytes is admitted even if an oversized frame has consumed the reserve. It is less than
	// the kernel buffers for a connection.
	smallFrameBytes = 4 << 10
)

// Limit is a shard's positive limit on buffered bytes.
type Limit int64

// ReserveFrameBytes returns the size of the largest frame that a shard admits from a connection
// without unreleased frames, given the shard's buffered bytes.
func (l Limit) ReserveFrameBytes(buffered int64) int64 {
	reserve := min(int64(l), reserveBytesMax)
	left := int64(l) + reserve - buffered
	return max(left/reserveFraction, min(smallFrameBytes, reserve/reserveFraction))
}

// AdmitsOversized reports whether one frame of any size is admitted, given the bytes that complete
// frames hold. Waiting for zero would starve it, because some long poll is always outstanding.
func (l Limit) AdmitsOversized(held int64) bool { return held <= int64(l)/2 }
