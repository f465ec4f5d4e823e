//go:build !portable

package diskio

import (
	"errors"
	"fmt"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// ringEntries is the maximum number of in-flight writes per shard. A journal uses one.
const ringEntries = 32

// Parts of the kernel's interface that x/sys does not have. Source: io_uring(7),
// include/uapi/linux/io_uring.h.
const (
	offsetRing         = 0          // mmap offset of both queues (Linux 5.4)
	offsetEntries      = 0x10000000 // mmap offset of the submission entries
	featureSingleMmap  = 1
	operationWrite     = 23
	submitAsync        = 1 << 4
	registerEventfd    = 4
	registerProbe      = 8
	enterGetEvents     = 1
	operationSupported = 1
	probeOperations    = 64
)

// ringParams is struct io_uring_params.
type ringParams struct {
	submitEntries, completeEntries, flags, threadCPU, threadIdle, features, workers uint32
	reserved                                                                        [3]uint32
	submit                                                                          struct {
		head, tail, mask, entries, flags, dropped, array, reserved uint32
		address                                                    uint64
	}
	complete struct {
		head, tail, mask, entries, overflow, entry, flags, reserved uint32
		address                                                     uint64
	}
}

// submission is struct io_uring_sqe as a write uses it.
type submission struct {
	operation uint8
	flags     uint8
	priority  uint16
	fd        int32
	position  uint64
	address   uint64
	length    uint32
	rwFlags   uint32
	token     uint64
	rest      [3]uint64
}

// completion is struct io_uring_cqe.
type completion struct {
	token  uint64
	result int32
	flags  uint32
}

// probe is struct io_uring_probe.
type probe struct {
	last, count uint8
	reserved    [7]uint16
	operations  [probeOperations]struct {
		operation, reserved uint8
		flags               uint16
		reserved2           uint32
	}
}

// ring is a shard's io_uring instance, used by one thread. The kernel signals completions on
// eventfd, and the shard then calls reap.
type ring struct {
	fd      int
	eventfd int
	queues  []byte
	entries []byte

	submitTail, submitMask     *uint32
	submitArray                []uint32
	submissions                []submission
	completeHead, completeTail *uint32
	completeMask               *uint32
	completions                []completion

	writes [ringEntries]*ringWrite
	free   []int
	busy   int
	// slotFreed wakes a write that is waiting for a slot.
	slotFreed task.Signal
}

// ringWrite is the reusable state of an in-flight write.
type ringWrite struct {
	slot     int
	file     *File
	p        []byte
	position int64
	ended    task.Signal
	// done is set when the write completes, and waiterGone when the task stops waiting. The slot is
	// freed once both are set.
	done, waiterGone bool
	err              error
}

// newRing creates a ring. It fails if io_uring is unavailable.
func newRing() (*ring, error) {
	var params ringParams
	fd, _, errno := unix.Syscall(unix.SYS_IO_URING_SETUP, ringEntries,
		uintptr(unsafe.Pointer(&params)), 0)
	if errno != 0 {
		return nil, fmt.Errorf("set up io_uring: %w", errno)
	}
	r := &ring{fd: int(fd), eventfd: -1}
	if err := r.prepare(&params); err != nil {
		r.release()
		return nil, fmt.Errorf("set up io_uring: %w", err)
	}
	for i := range ringEntries {
		r.writes[i] = &ringWrite{slot: i}
		r.free = append(r.free, i)
	}
	return r, nil
}

func (r *ring) prepare(params *ringParams) error {
	if params.features&featureSingleMmap == 0 {
		return errors.New("the kernel is older than 5.4")
	}
	if err := r.checkWrite(); err != nil {
		return err
	}
	var err error
	size := max(params.submit.array+4*params.submitEntries,
		params.complete.entry+uint32(unsafe.Sizeof(completion{}))*params.completeEntries)
	const protection, flags = unix.PROT_READ | unix.PROT_WRITE, unix.MAP_SHARED | unix.MAP_POPULATE
	if r.queues, err = unix.Mmap(r.fd, offsetRing, int(size), protection, flags); err != nil {
		return err
	}
	r.entries, err = unix.Mmap(r.fd, offsetEntries,
		int(params.submitEntries)*int(unsafe.Sizeof(submission{})), protection, flags)
	if err != nil {
		return err
	}
	word := func(offset uint32) *uint32 { return (*uint32)(unsafe.Pointer(&r.queues[offset])) }
	r.submitTail, r.submitMask = word(params.submit.tail), word(params.submit.mask)
	r.submitArray = unsafe.Slice(word(params.submit.array), params.submitEntries)
	r.submissions = unsafe.Slice((*submission)(unsafe.Pointer(&r.entries[0])), params.submitEntries)
	r.completeHead, r.completeTail = word(params.complete.head), word(params.complete.tail)
	r.completeMask = word(params.complete.mask)
	r.completions = unsafe.Slice((*completion)(unsafe.Pointer(&r.queues[params.complete.entry])),
		params.completeEntries)
	if r.eventfd, err = unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC); err != nil {
		return err
	}
	watched := int32(r.eventfd)
	return r.register(registerEventfd, unsafe.Pointer(&watched), 1)
}

// checkWrite verifies that the kernel supports IORING_OP_WRITE.
func (r *ring) checkWrite() error {
	var known probe
	if err := r.register(registerProbe, unsafe.Pointer(&known), probeOperations); err != nil {
		return err
	}
	if known.operations[operationWrite].flags&operationSupported == 0 {
		return errors.New("the kernel does not support IORING_OP_WRITE")
	}
	return nil
}

func (r *ring) register(opcode uintptr, argument unsafe.Pointer, count uintptr) error {
	_, _, errno := unix.Syscall6(unix.SYS_IO_URING_REGISTER, uintptr(r.fd), opcode,
		uintptr(argument), count, 0, 0)
	if errno != 0 {
		return errno
	}
	return nil
}

// write submits a write and waits for its completion. If the task is cancelled, the write continues
// and keeps its slot until it completes.
func (r *ring) write(t *task.Task, f *File, p []byte, position int64) error {
	for len(r.free) == 0 {
		_ = r.slotFreed.Wait(t, kafka.Never, "a free io_uring slot") // cannot fail without a deadline
	}
	slot := r.free[len(r.free)-1]
	r.free = r.free[:len(r.free)-1]
	r.busy++
	w := r.writes[slot]
	w.file, w.p, w.position = f, p, position
	w.done, w.waiterGone, w.err = false, false, nil
	f.hold()
	r.submit(w)
	defer r.leave(w)
	for !w.done {
		_ = w.ended.Wait(t, kafka.Never, "a durable write") // cannot fail without a deadline
	}
	return w.err
}

// leave records that the task has stopped waiting, and frees the slot if the write has completed.
func (r *ring) leave(w *ringWrite) {
	w.waiterGone = true
	if w.done {
		r.free = append(r.free, w.slot)
		r.slotFreed.Notify()
	}
}

// submit hands a write, or the rest of one, to the kernel.
func (r *ring) submit(w *ringWrite) {
	tail := *r.submitTail
	at := tail & *r.submitMask
	r.submissions[at] = submission{
		operation: operationWrite,
		fd:        int32(w.file.direct),
		position:  uint64(w.position),
		address:   uint64(uintptr(unsafe.Pointer(unsafe.SliceData(w.p)))),
		length:    uint32(len(w.p)),
		token:     uint64(w.slot),
	}
	if w.file.disk.runner != nil {
		// Have a kernel thread make the write. Otherwise older kernels would block the shard in the
		// submission if the file system is frozen.
		r.submissions[at].flags = submitAsync
	}
	r.submitArray[at] = at
	atomic.StoreUint32(r.submitTail, tail+1)
	for {
		n, _, errno := unix.RawSyscall6(unix.SYS_IO_URING_ENTER, uintptr(r.fd), 1, 0, 0, 0, 0)
		if errno == 0 && n == 1 {
			return
		}
		// The call was interrupted, or the kernel is temporarily short of memory. The entry is still in
		// the submission queue, so retrying the call is enough.
		retriable := errno == 0 || errno == unix.EINTR || errno == unix.EAGAIN || errno == unix.EBUSY
		assert.That(retriable, "io_uring accepts a valid submission")
		r.reap()
	}
}

// reap processes the completion queue.
func (r *ring) reap() {
	head := *r.completeHead
	for head != atomic.LoadUint32(r.completeTail) {
		c := r.completions[head&*r.completeMask]
		head++
		atomic.StoreUint32(r.completeHead, head)
		r.end(r.writes[c.token], c.result)
	}
}

// end handles a completion. It resubmits a short or interrupted write.
func (r *ring) end(w *ringWrite, result int32) {
	switch {
	case result > 0 && int(result) < len(w.p):
		w.p = w.p[result:]
		w.position += int64(result)
		r.submit(w)
		return
	case result == -int32(unix.EINTR) || result == -int32(unix.EAGAIN),
		result == -int32(unix.ECANCELED): // the submitting thread has exited
		r.submit(w)
		return
	case result < 0:
		w.err = unix.Errno(-result)
	case result == 0:
		w.err = env.ErrIO
	}
	w.done = true
	w.file.release()
	w.file, w.p = nil, nil
	r.busy--
	if w.waiterGone {
		r.leave(w)
		return
	}
	w.ended.Notify()
}

// close waits for in-flight writes, so that none lands after a restarted node in the same process
// has read the file.
func (r *ring) close() {
	for r.busy > 0 {
		_, _, errno := unix.Syscall6(unix.SYS_IO_URING_ENTER, uintptr(r.fd), 0, 1, enterGetEvents, 0, 0)
		if errno != 0 && errno != unix.EINTR {
			break // closing the ring cancels the remaining writes
		}
		r.reap()
	}
	r.release()
}

func (r *ring) release() {
	if r.queues != nil {
		_ = unix.Munmap(r.queues) // cannot fail
	}
	if r.entries != nil {
		_ = unix.Munmap(r.entries) // cannot fail
	}
	if r.eventfd >= 0 {
		_ = unix.Close(r.eventfd) // holds no data
	}
	_ = unix.Close(r.fd) // no write is in flight
}
