package diskio

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
)

var ways = []Way{WayRing, WayDirect, WayCached}

// skipWithout reports whether the file fell back to another write method, in which case the test
// should return.
func skipWithout(t testing.TB, f *File, way Way) bool {
	if f.way != way {
		t.Logf("this machine writes by %v instead of %v", f.way, way)
		return true
	}
	return false
}

// The test writes random blocks during background zeroing and compares the file with a model.
func TestZeroingNeverOvertakesWrites(t *testing.T) {
	suite.QuickChecks(t, 20)
	rapid.Check(t, func(r *rapid.T) {
		type write struct{ block, count, seed int }
		const blocks = 3 * zeroStepBytes / env.BlockSize
		writes := rapid.SliceOfN(rapid.Custom(func(r *rapid.T) write {
			return write{
				rapid.IntRange(0, blocks-16).Draw(r, "block"), rapid.IntRange(1, 16).Draw(r, "count"),
				rapid.IntRange(1, 255).Draw(r, "seed"),
			}
		}), 1, 12).Draw(r, "writes")
		growAt := rapid.IntRange(0, len(writes)).Draw(r, "grow at")
		way := rapid.SampledFrom(ways).Draw(r, "way")
		onDisk(t, t.TempDir(), way, func(tk *task.Task, d *Disk) {
			f := create(t, d, "a", blocks*env.BlockSize)
			model := make([]byte, blocks*env.BlockSize)
			for i, w := range writes {
				if i == growAt {
					suite.NoError(t, f.Preallocate(2*blocks*env.BlockSize))
					model = append(model, make([]byte, len(model))...)
				}
				p := d.Buffer(w.count * env.BlockSize)
				for j := range p {
					p[j] = byte(w.seed)
				}
				suite.NoError(t, f.WriteThrough(tk, p, kafka.Position(w.block*env.BlockSize)))
				copy(model[w.block*env.BlockSize:], p)
				if w.seed%3 == 0 {
					suite.NoError(t, f.Sync(tk)) // lets zeroing advance
				}
			}
			if got := content(t, tk, f); !bytes.Equal(got, model) {
				r.Fatalf("the file differs from the model after %+v by %v", writes, way)
			}
		})
	})
}

func TestBlocksAheadAreZeroed(t *testing.T) {
	onDisk(t, t.TempDir(), WayBest, func(tk *task.Task, d *Disk) {
		const size = 40 * zeroStepBytes
		f := create(t, d, "a", size)
		suite.NoError(t, f.WriteThrough(tk, d.Buffer(env.BlockSize), 0))
		if f.way == WayCached {
			t.Skip("this file system takes no O_DIRECT")
		}
		for _, step := range []struct{ at, want int64 }{
			{zeroLeadBytes + zeroStepBytes, env.BlockSize + zeroStepBytes + 2*zeroLeadBytes},
			{size - 2*env.BlockSize, size},
		} {
			suite.NoError(t, f.WriteThrough(tk, d.Buffer(env.BlockSize), kafka.Position(step.at)))
			for f.stepEnd > 0 {
				_ = f.stepDone.Wait(tk, kafka.Never, "zeroing")
			}
			if f.frontier != step.want {
				t.Errorf("zeroed to %d after a write at %d, want %d", f.frontier, step.at, step.want)
			}
		}
		suite.NoError(t, f.WriteAt([]byte("x"), 0))
		suite.NoError(t, f.Preallocate(2*size))
		suite.NoError(t, f.Truncate(0))
		if f.end != 0 {
			t.Error("a file that is written otherwise is still to be zeroed")
		}
	})
}

func TestLargeWriteDoesNotStartZeroing(t *testing.T) {
	onDisk(t, t.TempDir(), WayBest, func(tk *task.Task, d *Disk) {
		f := create(t, d, "a", 4*zeroStepBytes)
		suite.NoError(t, f.WriteThrough(tk, d.Buffer(smallWriteBytesMax+env.BlockSize), 0))
		if f.stepEnd > 0 || f.frontier != smallWriteBytesMax+env.BlockSize {
			t.Errorf("zeroed to %d", f.frontier)
		}
	})
}

func TestCloseWaitsForInFlightWrites(t *testing.T) {
	dir := t.TempDir()
	directory, err := Open(dir, Options{})
	suite.NoError(t, err)
	r := newReactor()
	d, err := directory.Disk(r)
	suite.NoError(t, err)
	f := create(t, d, "a", env.BlockSize)
	r.loop.Spawn("writer", func(tk *task.Task) {
		p := d.Buffer(env.BlockSize)
		p[0] = 'x'
		_ = f.WriteThrough(tk, p, 0) // the task is cancelled during the write
		t.Error("a cancelled write returned")
	})
	r.loop.Turn(2)
	r.end(d)
	suite.NoError(t, directory.Close())
	onDisk(t, dir, WayBest, func(tk *task.Task, d *Disk) {
		f, err := d.Open("a")
		suite.NoError(t, err)
		if got := content(t, tk, f); got[0] != 'x' {
			t.Error("the write was lost though the disk was closed in order")
		}
	})
}

func TestPinFromAnyThread(t *testing.T) {
	onDisk(t, t.TempDir(), WayBest, func(tk *task.Task, d *Disk) {
		f, err := d.Create("a")
		suite.NoError(t, err)
		suite.NoError(t, f.WriteAt([]byte("pinned"), 0))
		f.Pin()
		ended := make(chan error)
		go func() { // exits after the loop
			for range 1000 {
				f.Pin()
				p := make([]byte, 6)
				if n, err := f.ReadNow(p, 0); err != nil && !errors.Is(err, env.ErrCold) || n != 6 {
					ended <- fmt.Errorf("read %d bytes, %v", n, err)
					return
				}
				f.Unpin()
			}
			f.Unpin()
			ended <- nil
		}()
		suite.NoError(t, f.Close())
		suite.NoError(t, d.Remove("a"))
		suite.NoError(t, <-ended)
		if _, err := f.ReadNow(make([]byte, 1), 0); !errors.Is(err, env.ErrClosed) {
			t.Errorf("a closed file reads: %v", err)
		}
	})
}

func TestWriteThroughHardlyAllocates(t *testing.T) {
	const reactorAllocs = 3 // from Watch and Post
	for way, allocsMax := range map[Way]float64{WayRing: 0, WayDirect: 4} {
		options := Options{Way: way, NoReserve: true} // the reserve's monitor would add allocations
		onDiskWith(t, t.TempDir(), options, func(tk *task.Task, d *Disk) {
			f := create(t, d, "a", 16*env.BlockSize)
			p := d.Buffer(env.BlockSize)
			suite.NoError(t, f.WriteThrough(tk, p, 0))
			if skipWithout(t, f, way) {
				return
			}
			var err error
			allocated := testing.AllocsPerRun(100, func() {
				if e := f.WriteThrough(tk, p, env.BlockSize); e != nil {
					err = e
				}
			})
			suite.NoError(t, err)
			if allocated > reactorAllocs+allocsMax {
				t.Errorf("%v allocations by %v", allocated, way)
			}
		})
	}
}

// BenchmarkWriteThrough commits 4 KiB to blocks that were written before, as a
// recycled journal does, and reports the median.
func BenchmarkWriteThrough(b *testing.B) {
	for _, size := range []int{4 << 10, 64 << 10} {
		for _, way := range ways {
			b.Run(fmt.Sprintf("%dKiB/%v", size>>10, way), func(b *testing.B) {
				onDisk(b, b.TempDir(), way, func(tk *task.Task, d *Disk) {
					const file = 16 << 20
					f := create(b, d, "a", file)
					p := d.Buffer(size)
					for at := 0; at < file; at += zeroStepBytes {
						suite.NoError(b, f.WriteThrough(tk, d.Buffer(zeroStepBytes), kafka.Position(at)))
					}
					if skipWithout(b, f, way) {
						return
					}
					latencies := make([]time.Duration, b.N)
					b.ResetTimer()
					for i := range b.N {
						begun := time.Now()
						suite.NoError(b, f.WriteThrough(tk, p, kafka.Position(i*size%file)))
						latencies[i] = time.Since(begun)
					}
					b.StopTimer()
					slices.Sort(latencies)
					b.ReportMetric(float64(latencies[b.N/2].Microseconds()), "p50-us")
					b.ReportMetric(float64(latencies[b.N*99/100].Microseconds()), "p99-us")
				})
			})
		}
	}
}
