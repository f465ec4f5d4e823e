package diskio

import (
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// reactor is a Reactor for one test: the test's goroutine drives the loop.
type reactor struct {
	loop    *task.Loop
	start   time.Time
	mutex   sync.Mutex
	wake    sync.Cond
	posted  []func()
	ended   bool
	watches sync.WaitGroup
}

func newReactor() *reactor {
	r := &reactor{loop: task.NewLoop(1), start: time.Now()}
	r.wake.L = &r.mutex
	return r
}

func (r *reactor) Loop() *task.Loop { return r.loop }

func (r *reactor) Post(fn func()) bool {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.ended {
		return false
	}
	r.posted = append(r.posted, fn)
	r.wake.Signal()
	return true
}

// Watch polls the eventfd on a goroutine until the reactor stops.
func (r *reactor) Watch(fd int, ready func()) error {
	mine, err := unix.Dup(fd)
	if err != nil {
		return err
	}
	r.watches.Add(1)
	go func() { // exits at the first event after the reactor stops
		defer r.watches.Done()
		defer func() { _ = unix.Close(mine) }()
		for {
			waited := []unix.PollFd{{Fd: int32(mine), Events: unix.POLLIN}}
			_, _ = unix.Poll(waited, -1)
			var count [8]byte
			_, _ = unix.Read(mine, count[:])
			if !r.Post(ready) {
				return
			}
		}
	}()
	return nil
}

// run drives the loop until the tasks have finished.
func (r *reactor) run() {
	for r.loop.Tasks() > 0 {
		r.mutex.Lock()
		for len(r.posted) == 0 && r.loop.NextDeadline() == kafka.Never {
			r.wake.Wait()
		}
		posted := r.posted
		r.posted = nil
		r.mutex.Unlock()
		for _, fn := range posted {
			fn()
		}
		r.loop.Turn(kafka.Instant(time.Since(r.start)) + 2)
	}
}

// end rejects further posts, stops the watchers and closes the disk.
func (r *reactor) end(disk *Disk) {
	r.mutex.Lock()
	r.ended = true
	r.mutex.Unlock()
	r.loop.Close()
	wakeWatchers(disk)
	r.watches.Wait()
	disk.Close()
}

// onDisk opens a Disk in dir and runs body in a task.
func onDisk(t testing.TB, dir string, way Way, body func(tk *task.Task, d *Disk)) {
	t.Helper()
	onDiskWith(t, dir, Options{Way: way}, body)
}

func onDiskWith(t testing.TB, dir string, o Options, body func(tk *task.Task, d *Disk)) {
	t.Helper()
	directory, err := Open(dir, o)
	if err != nil {
		t.Fatal(err)
	}
	r := newReactor()
	disk, err := directory.Disk(r)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { // runs after Skip too, so that the reserve monitor stops before cleanup
		if err := directory.Close(); err != nil {
			t.Error(err)
		}
	}()
	r.loop.Spawn("body", func(tk *task.Task) { body(tk, disk) })
	r.run()
	r.end(disk)
}

// create creates a file and preallocates size bytes.
func create(t testing.TB, d *Disk, name string, size int64) *File {
	t.Helper()
	file, err := d.Create(name)
	suite.NoError(t, err)
	suite.NoError(t, file.Preallocate(size))
	return file.(*File)
}

// content reads a whole file.
func content(t testing.TB, tk *task.Task, f env.File) []byte {
	t.Helper()
	p := make([]byte, f.Size())
	n, err := f.ReadAt(tk, p, 0)
	suite.NoError(t, err)
	return p[:n]
}
