package diskio

import (
	"errors"

	"golang.org/x/sys/unix"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// through is a file's state for WriteThrough.
type through struct {
	// way is the write method. It is WayBest until the first WriteThrough chooses one.
	way Way
	// direct is a second descriptor, opened with O_DIRECT, or 0 if there is none. It also has O_DSYNC
	// unless synced is set.
	direct int
	// synced is set if fdatasync follows each write, in place of O_DSYNC. This is faster on Btrfs,
	// where an O_DSYNC write to a file without copy-on-write costs 4 device flushes instead of 2.
	synced bool
}

// WriteThrough writes whole blocks and makes them durable.
//
//	way      thread      calls
//	ring     shard's     io_uring_enter, which only submits
//	direct   a worker's  pwrite (O_DIRECT, O_DSYNC), on btrfs pwrite (O_DIRECT), fdatasync
//	cached   a worker's  pwrite, fdatasync
//
// Other tasks of the shard run until the device has flushed.
func (f *File) WriteThrough(t *task.Task, p []byte, position kafka.Position) error {
	if f.closed {
		return f.opError("write through", position, env.ErrClosed)
	}
	start, end := int64(position), int64(position)+int64(len(p))
	assert.That(start%env.BlockSize == 0 && len(p)%env.BlockSize == 0 && len(p) > 0,
		"WriteThrough writes whole blocks")
	assert.That(end <= f.Size(), "WriteThrough writes within the file's size")
	if f.way == WayBest {
		f.chooseWay()
	}
	f.disk.hasCommitted = true
	f.claim(t, start, end)
	if f.closed {
		return f.opError("write through", position, env.ErrClosed)
	}
	err := f.writeDurably(t, p, start)
	if errors.Is(err, unix.EINVAL) && f.way != WayCached {
		// The file system accepted O_DIRECT on open but rejects direct writes.
		f.way = WayCached
		err = f.writeDurably(t, p, start)
	}
	// A retry rewrites all of p, so a partial write is harmless.
	for tries := 0; err != nil && f.disk.directory.reserve.shouldRetry(err, &tries); {
		err = f.writeDurably(t, p, start)
	}
	if err != nil {
		return f.opError("write through", position, err)
	}
	f.startZeroStep()
	return nil
}

// writeOnWorker performs a durable write on a worker while the task waits.
func (f *File) writeOnWorker(t *task.Task, p []byte, position int64) error {
	f.hold()
	fd, synced := f.direct, f.synced
	if f.way == WayCached {
		fd, synced = f.fd, true
	}
	d := f.disk.directory
	return d.awaitJob(t, d.workers.submitUrgent, "a durable write", func(*worker) error {
		defer f.release()
		if err := writeAll(fd, p, position); err != nil || !synced {
			return err
		}
		return retry(func() error { return syncData(fd) })
	})
}

// writeAll writes all of p. It may block.
func writeAll(fd int, p []byte, position int64) error {
	for len(p) > 0 {
		n, err := unix.Pwrite(fd, p, position)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil {
			return err
		}
		if n == 0 {
			return env.ErrIO
		}
		p = p[n:]
		position += int64(n)
	}
	return nil
}
