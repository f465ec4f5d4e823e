package diskio

import (
	"bytes"
	"os"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"odradek/core/env/diskguard"
	"odradek/core/env/envtest"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// gate makes the next call of a runner hang until the open channel is closed.
type gate struct {
	*runner
	shut bool
	open chan struct{}
}

func (g *gate) Run(call, returned func()) bool {
	if !g.shut {
		return g.runner.Run(call, returned)
	}
	// Only this call gets the short timeout, so that no other call is abandoned on a slow machine.
	hasty, open := &runner{reactor: g.reactor, enabled: g.enabled, tick: time.Millisecond}, g.open
	g.shut = false
	return hasty.Run(func() { <-open; call() }, returned)
}

func guardedOptions() Options {
	o := Options{NoReserve: true, Guarded: new(atomic.Bool)}
	o.Guarded.Store(true)
	return o
}

func TestGuardContract(t *testing.T) {
	envtest.GuardSuite(t, func(t *testing.T, body func(*task.Task, envtest.GuardedDisk)) {
		onDiskWith(t, t.TempDir(), guardedOptions(), func(tk *task.Task, d *Disk) {
			d.runner.tick = time.Minute
			g := &gate{runner: d.runner}
			body(tk, envtest.GuardedDisk{
				Disk: diskguard.New(d, tk.Loop(), g),
				Hang: func() { g.shut, g.open = true, make(chan struct{}) },
				Thaw: func() { close(g.open) },
			})
		})
	})
}

// Whether a call returns just before or just after its timeout, the shard is resumed exactly once.
// If the call is abandoned, its return is reported exactly once.
func TestRunnerRacesWithItsTimer(t *testing.T) {
	onDiskWith(t, t.TempDir(), guardedOptions(), func(tk *task.Task, d *Disk) {
		d.runner.tick = time.Microsecond
		for i := range 2000 {
			d.runner.slowUntil.Store(nil)
			ran := false
			d.runOrWait(tk, func() {
				for range i % 200 {
					runtime.Gosched()
				}
				ran = true
			})
			if !ran {
				t.Errorf("call %d was reported before it returned", i)
			}
		}
	})
}

func TestSlowCallRaisesTheTimeout(t *testing.T) {
	onDiskWith(t, t.TempDir(), guardedOptions(), func(_ *task.Task, d *Disk) {
		r := d.runner
		r.tick = time.Minute
		r.Run(func() {}, nil)
		if r.timeout() != hangTicks {
			t.Errorf("the timeout is %d after a fast call", r.timeout())
		}
		r.Run(func() { r.current.ticks.Store(hangTicks) }, nil)
		if r.timeout() != slowTicks {
			t.Errorf("the timeout is %d after a slow call", r.timeout())
		}
	})
}

// A guarded file knows from the start whether reads block, and returns the same bytes either way.
// Most kernels have no non-blocking reads for /dev/shm.
func TestGuardedReads(t *testing.T) {
	dirs := []string{t.TempDir()}
	if dir, err := os.MkdirTemp("/dev/shm", "odradek"); err == nil {
		defer os.RemoveAll(dir)
		dirs = append(dirs, dir)
	}
	want := letters(600_000)
	for _, dir := range dirs {
		onDiskWith(t, dir, guardedOptions(), func(tk *task.Task, d *Disk) {
			d.runner.tick = time.Minute
			file := suite.Must(d.Guard().Create("a"))
			suite.MustSucceed(file.WriteAt(want, 0))
			now, waited := make([]byte, 1<<20), make([]byte, 1<<20)
			waited = waited[:suite.Must(file.ReadAt(tk, waited, 1))]
			now = now[:suite.Must(file.ReadNow(now, 1))]
			if !bytes.Equal(now, want[1:]) || !bytes.Equal(waited, want[1:]) || !file.Resident(0, 100) {
				t.Errorf("%s: the reads return %d and %d bytes, or others", dir, len(now), len(waited))
			}
			inner := diskguard.Unwrap(file).(*File)
			t.Logf("%s: ReadsBlock is %v", dir, inner.ReadsBlock())
			if inner.ReadsBlock() != inner.noNowait.Load() {
				t.Errorf("%s: ReadsBlock contradicts the reads", dir)
			}
		})
	}
}
