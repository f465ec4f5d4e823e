package env

// This file decides which frames a shard still receives when its buffers have reached
// Options.BufferedBytesMax. The real and the simulated network share these rules.
//
// A Produce request holds its memory until followers have fetched its records. If a full shard
// stopped reading, it would never receive those fetches, or heartbeats and votes. A reserve above
// the limit therefore admits one frame at a time per connection. A frame may take only a fraction
// of the remaining reserve, so that large frames cannot crowd out small frames.

const (
	// reserveBytesMax bounds the reserve, which is otherwise as large as the limit.
	reserveBytesMax = 16 << 20
	// reserveFraction limits one frame to 1/reserveFraction of the remaining reserve.
	reserveFraction = 4
	// smallFrameBytes is the frame size that is admitted even if an oversized frame has used up the
	// reserve. It is smaller than a connection's kernel buffer.
	smallFrameBytes = 4 << 10
)

// AdmissionLimit is a shard's positive limit on buffered bytes.
type AdmissionLimit int64

// ReserveFrameBytes returns the size of the largest frame that may use the reserve, given the
// shard's buffered bytes. It applies only to a connection whose earlier frames have all been
// released.
func (l AdmissionLimit) ReserveFrameBytes(buffered int64) int64 {
	reserve := min(int64(l), reserveBytesMax)
	left := int64(l) + reserve - buffered
	return max(left/reserveFraction, min(smallFrameBytes, reserve/reserveFraction))
}

// AdmitsOversized reports whether the shard may receive one frame of any size. held is the number
// of bytes in complete frames that have not been released. The threshold is half the limit rather
// than zero: some long poll is always outstanding, so a large frame would otherwise starve.
func (l AdmissionLimit) AdmitsOversized(held int64) bool { return held <= int64(l)/2 }
