package placement

import (
	"math"
	"math/bits"
)

// watermark selects Options.LowPercent or Options.HighPercent.
type watermark int

const (
	low watermark = iota
	high
)

type directory struct {
	Dir
	// limit has the bytes at each watermark.
	limit [2]int64
	// peakBytes is the usage if all replicas arrive before any leaves. It decides what fits.
	peakBytes int64
	// finalBytes is the usage after all moves. It decides what needs relief.
	finalBytes int64
}

func newDirectory(given Dir, o Options) directory {
	d := directory{Dir: given, peakBytes: max(given.UsedBytes, 0)}
	d.finalBytes = d.peakBytes - given.DepartingBytes
	d.limit = [2]int64{math.MaxInt64, math.MaxInt64}
	if given.TotalBytes > 0 {
		d.limit[low] = percentOf(given.TotalBytes, o.LowPercent)
		d.limit[high] = percentOf(given.TotalBytes, o.HighPercent)
	}
	d.Relieving = given.Relieving || d.finalBytes > d.limit[high]
	return d
}

func (d *directory) needsRelief() bool { return d.Relieving && d.finalBytes > d.limit[low] }

// fits reports whether the broker has the capacity for a replica. One that the plan has moved away
// still has its space, but must not undo a relief.
func (b *broker) fits(part *partition, mark watermark) bool {
	if part.reason == "" || !part.wasOn(b) {
		return part.bytes <= b.headroom[mark]
	}
	at := part.before[position(part.before, b)].dir
	if at == NoDir {
		return true
	}
	dir := &b.dirs[at]
	return !dir.Relieving || dir.finalBytes+part.bytes <= dir.limit[low]
}

func (b *broker) updateHeadroom() {
	if b.ReplicasMax > 0 && b.before.Replicas+b.arrivals >= b.ReplicasMax {
		b.headroom = [2]int64{-1, -1}
		return
	}
	_, b.headroom[low] = b.roomiestDir(low)
	_, b.headroom[high] = b.roomiestDir(high)
}

// roomiestDir returns the directory with the most space below a watermark, and that space. The
// space is negative if no directory can receive a replica.
func (b *broker) roomiestDir(mark watermark) (int, int64) {
	if len(b.dirs) == 0 {
		return NoDir, math.MaxInt64
	}
	best, bestHeadroom := NoDir, int64(-1)
	for i := range b.dirs {
		dir := &b.dirs[i]
		if headroom := dir.limit[mark] - dir.peakBytes; !dir.Closed && headroom > bestHeadroom {
			best, bestHeadroom = i, headroom
		}
	}
	return best, bestHeadroom
}

// diskPercent returns Load.DiskPercent.
func (b *broker) diskPercent() int {
	percent := -1
	for _, dir := range b.dirs {
		if dir.TotalBytes > 0 {
			percent = max(percent, int(scale(max(dir.finalBytes, 0), 100, dir.TotalBytes)))
		}
	}
	return percent
}

func percentOf(bytes int64, percent int) int64 { return scale(bytes, percent, 100) }

// scale returns value*factor/divisor for arguments that are not negative. It saturates.
func scale(value int64, factor int, divisor int64) int64 {
	upper, lower := bits.Mul64(uint64(value), uint64(factor))
	if upper >= uint64(divisor) {
		return math.MaxInt64
	}
	quotient, _ := bits.Div64(upper, lower, uint64(divisor))
	return int64(min(quotient, math.MaxInt64))
}
