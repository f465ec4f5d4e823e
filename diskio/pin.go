package diskio

import (
	"sync"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// pins tracks the parts of a file that connections still need. Any shard may pin and unpin. ranges
// has one entry per queued response that refers to the file. Truncate asserts that it removes none
// of these ranges.
type pins struct {
	mutex    sync.Mutex
	filePins int
	ranges   []pinnedRange
}

// pinnedRange is [position, end).
type pinnedRange struct{ position, end int64 }

// Pin keeps the file readable until Unpin, even after Close or Remove.
func (f *File) Pin() {
	f.hold()
	f.mutex.Lock()
	f.filePins++
	f.mutex.Unlock()
}

// Unpin releases a Pin.
func (f *File) Unpin() {
	f.mutex.Lock()
	f.filePins--
	matched := f.filePins >= 0
	f.mutex.Unlock()
	assert.That(matched, "each Unpin matches a Pin")
	f.release()
}

// PinRange is like Pin for a range that is about to be sent. Truncate asserts that it removes no
// pinned range.
func (f *File) PinRange(position kafka.Position, length int64) {
	f.hold()
	f.mutex.Lock()
	f.ranges = append(f.ranges, pinnedRange{int64(position), int64(position) + length})
	f.mutex.Unlock()
}

// UnpinRange releases a PinRange of the same range.
func (f *File) UnpinRange(position kafka.Position, length int64) {
	f.mutex.Lock()
	found := f.removeRange(pinnedRange{int64(position), int64(position) + length})
	f.mutex.Unlock()
	assert.That(found, "a range is unpinned only if it was pinned")
	f.release()
}

func (p *pins) removeRange(r pinnedRange) bool {
	for i := range p.ranges {
		if p.ranges[i] == r {
			last := len(p.ranges) - 1
			p.ranges[i] = p.ranges[last]
			p.ranges = p.ranges[:last]
			return true
		}
	}
	return false
}

// PinnedBehind implements env.File.
func (f *File) PinnedBehind(position kafka.Position) bool {
	f.mutex.Lock()
	pinned := f.filePins > 0
	f.mutex.Unlock()
	return pinned || f.pinnedEnd() > int64(position)
}

// pinnedEnd returns the highest end of any pinned range, or 0.
func (p *pins) pinnedEnd() int64 {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	end := int64(0)
	for _, r := range p.ranges {
		end = max(end, r.end)
	}
	return end
}
