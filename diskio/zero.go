package diskio

import (
	"sync"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

const (
	// zeroStepBytes is the size of one background write. It is small because commits queue behind it.
	zeroStepBytes = 128 << 10
	// zeroLeadBytes is how far zeroing stays ahead of the writes.
	zeroLeadBytes = 4 * zeroStepBytes
	// smallWriteBytesMax is the largest write that benefits from zeroing (see type zeroing). Zeroing
	// saves one update of file system metadata. For a larger write, that update is short compared with
	// the write itself, and shorter than zeroing the write's blocks.
	smallWriteBytesMax = 32 << 10
)

// zeroing is the state of the background writes that fill a preallocated file with zeros ahead of
// WriteThrough. The first write to an allocated block requires a durable update of file system
// metadata. A small commit to zeroed blocks avoids that update and takes half the time.
//
// The zeros are written in steps, and only just ahead of the writes. Each step costs a device
// flush, so zeroing a whole file at once would delay every commit for seconds. A step starts right
// after a commit, when the next one is least likely to be waiting. Zeroing does not set the p99
// produce latency of three replicas: that was the same without it, with steps of 32 KiB, and with
// recycled files.
//
//	0            frontier        frontier+step            end
//	| written or zeroed | being zeroed | allocated, not written |
//
// Invariant: zeros never overwrite data. WriteThrough moves the frontier past its range before it
// submits the write, and each step starts at the frontier. A write that overlaps the current step
// waits for it.
type zeroing struct {
	frontier int64
	end      int64
	// wanted is the position up to which the last WriteThrough has asked for zeros.
	wanted int64
	// stepEnd is the end of the step in flight, or 0 if there is none.
	stepEnd int64
	// writing is held by the worker during a step. It guards stopped, which disables zeroing
	// permanently.
	writing sync.Mutex
	stopped bool
	// stepDone is signalled when a step completes.
	stepDone task.Signal
}

// expectZeroing records that [from, to) has just been allocated.
func (z *zeroing) expectZeroing(from, to int64) {
	if z.stopped {
		return
	}
	from = (from + env.BlockSize - 1) &^ (env.BlockSize - 1)
	if z.end == 0 {
		z.frontier = from
	}
	z.end = to &^ (env.BlockSize - 1)
}

// claim moves the frontier past a range that is about to be written, after waiting for any step
// that overlaps it.
func (f *File) claim(t *task.Task, start, end int64) {
	for f.stepEnd > 0 && start < f.stepEnd && end > f.stepEnd-zeroStepBytes {
		_ = f.stepDone.Wait(t, kafka.Never, "new blocks to be zeroed") // cannot fail without a deadline
	}
	f.frontier = max(f.frontier, end)
	f.wanted = 0
	if end-start <= smallWriteBytesMax {
		f.wanted = end + zeroLeadBytes
	}
}

// startZeroStep starts the next step if one is needed and none is in flight.
func (f *File) startZeroStep() {
	if f.closed || f.stepEnd > 0 || f.direct == 0 || f.frontier >= min(f.wanted, f.end) {
		return
	}
	from, to := f.frontier, min(f.frontier+zeroStepBytes, f.end)
	f.frontier, f.stepEnd = to, to
	f.hold()
	d := f.disk
	submitted := d.directory.workers.submitUrgent(func(*worker) {
		err := f.zero(from, to)
		f.release()
		d.reactor.Post(func() { f.onZeroStepDone(err) })
	})
	if !submitted {
		f.stepEnd = 0
		f.release()
	}
}

// zero writes one step, unless zeroing has been stopped. It runs on a worker.
func (f *File) zero(from, to int64) error {
	f.writing.Lock()
	defer f.writing.Unlock()
	if f.stopped {
		return env.ErrClosed
	}
	return writeAll(f.direct, zeroBlocks()[:to-from], from)
}

// onZeroStepDone starts the next step. An error ends zeroing, which is harmless because the blocks
// remain allocated.
func (f *File) onZeroStepDone(err error) {
	f.stepEnd = 0
	f.stepDone.Broadcast()
	if err != nil {
		f.end = 0
		return
	}
	f.startZeroStep()
}

// stopZeroing permanently disables zeroing before the file is modified by anything but
// WriteThrough. The first call may block for about 1 ms on a step in flight.
func (f *File) stopZeroing() {
	if f.end == 0 {
		return
	}
	f.end = 0
	f.writing.Lock()
	f.stopped = true
	f.writing.Unlock()
}

// zeroBlocks returns zeroStepBytes of zeros, aligned for direct I/O.
var zeroBlocks = sync.OnceValue(func() []byte { return mapBuffer(zeroStepBytes) })
