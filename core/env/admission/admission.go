package admission

const (
	// reserveBytesMax bounds the reserve, which is otherwise as large as the limit.
	reserveBytesMax = 16 << 20
	// reserveFraction limits one frame to 1/reserveFraction of the remaining reserve.
	reserveFraction = 4
	// smallFrameBytes is the frame size that is admitted even if an oversized frame has used up the
	// reserve. It is smaller than a connection's kernel buffer.
	smallFrameBytes = 4 << 10
)

// Limit is a shard's positive limit on buffered bytes.
type Limit int64

// ReserveFrameBytes returns the size of the largest frame that may use the reserve, given the
// shard's buffered bytes. It applies only to a connection whose earlier frames have all been
// released.
func (l Limit) ReserveFrameBytes(buffered int64) int64 {
	reserve := min(int64(l), reserveBytesMax)
	left := int64(l) + reserve - buffered
	return max(left/reserveFraction, min(smallFrameBytes, reserve/reserveFraction))
}

// AdmitsOversized reports whether the shard may receive one frame of any size. held is the number
// of bytes in complete frames that have not been released. The threshold is half the limit rather
// than zero: some long poll is always outstanding, so a large frame would otherwise starve.
func (l Limit) AdmitsOversized(held int64) bool { return held <= int64(l)/2 }
