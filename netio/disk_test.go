package netio_test

import (
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/diskio"
	"odradek/netio"
)

// startWithDisk is startNode with a log directory.
func startWithDisk(
	t testing.TB, way diskio.Way, shards int, boot func(w *env.World),
) (*netio.Node, string) {
	t.Helper()
	path := t.TempDir()
	directory, err := diskio.Open(path, diskio.Options{Way: way, NoReserve: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := directory.Close(); err != nil {
			t.Error(err)
		}
	})
	return startNodeWith(t, netio.Config{
		Shards: shards, Boot: boot,
		OpenDisk: func(s *netio.Shard) (netio.Disk, error) { return directory.Disk(s) },
	}), path
}

func TestOpenDiskErrorStopsNode(t *testing.T) {
	path := t.TempDir()
	directory, err := diskio.Open(path, diskio.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = directory.Close() }()
	n, err := netio.Start(netio.Config{
		Shards: 2, Boot: func(*env.World) {},
		OpenDisk: func(s *netio.Shard) (netio.Disk, error) {
			if s.Index() == 1 {
				return nil, env.ErrIO
			}
			return directory.Disk(s)
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Wait(); err != env.ErrIO {
		t.Fatalf("Wait returned %v", err)
	}
}

// appender is a minimal durable server. It copies requests to a staging buffer, commits them in
// groups with WriteThrough, and then responds.
type appender struct {
	funcHandler
	file     env.File
	staging  []byte
	spare    []byte
	used     int
	waiting  []env.Conn
	flushing []env.Conn
	staged   task.Signal
	chunks   [1]env.Chunk
	position kafka.Position
	commits  int
}

const (
	stagingBytes = 1 << 20
	journalBytes = 32 << 20
)

func (a *appender) Received(c env.Conn, frame *env.Frame) {
	a.used += copy(a.staging[a.used:], frame.Payload)
	a.waiting = append(a.waiting, c)
	frame.Release()
	a.staged.Notify()
}

func (a *appender) commit(tk *task.Task) error {
	for {
		for a.used == 0 {
			_ = a.staged.Wait(tk, kafka.Never, "something to commit")
		}
		length := (a.used + env.BlockSize - 1) &^ (env.BlockSize - 1)
		p := a.staging[:length]
		a.staging, a.spare, a.used = a.spare, a.staging, 0
		a.waiting, a.flushing = a.flushing[:0], a.waiting
		if a.position+kafka.Position(length) > journalBytes {
			a.position = 0
		}
		if err := a.file.WriteThrough(tk, p, a.position); err != nil {
			return err
		}
		a.position += kafka.Position(length)
		a.commits++
		for _, c := range a.flushing {
			a.chunks[0].Bytes = oneByte
			c.Send(a.chunks[:])
		}
	}
}

var oneByte = []byte{0, 0, 0, 1, 0}

// open creates a journal and writes each of its blocks once.
func (a *appender) open(tk *task.Task, d env.Disk) error {
	a.staging, a.spare = d.Buffer(stagingBytes), d.Buffer(stagingBytes)
	f, err := d.Create("journal")
	if err == nil {
		err = f.Preallocate(journalBytes)
	}
	for at := kafka.Position(0); err == nil && at < journalBytes; at += stagingBytes {
		err = f.WriteThrough(tk, a.spare, at)
	}
	a.file = f
	return err
}

// coldFile is a file that is never cached and records its prefetches.
type coldFile struct {
	*diskio.File
	// from and to delimit the prefetched bytes. gaps counts the prefetches that skipped bytes.
	from, to int64
	gaps     int
}

func (f *coldFile) Resident(kafka.Position, int64) bool { return false }

func (f *coldFile) ReadNow([]byte, kafka.Position) (int, error) { return 0, env.ErrCold }

func (f *coldFile) Prefetch(t *task.Task, position kafka.Position, length int64) error {
	at := int64(position)
	if f.to == 0 {
		f.from, f.to = at, at
	}
	if at > f.to {
		f.gaps++
	}
	f.to = max(f.to, at+length)
	return f.File.Prefetch(t, position, length)
}

// The reader pauses once and then reads at full speed. Everything sent after the pause must have
// been prefetched.
func TestColdRangesArePrefetchedBeforeSending(t *testing.T) {
	const size = 48 << 20
	address := make(chan env.Address, 1)
	cold, full := new(coldFile), make(chan struct{})
	node, _ := startWithDisk(t, diskio.WayBest, 1, func(w *env.World) {
		f, err := w.Disk.Create("cold")
		if err == nil {
			err = f.WriteAt(make([]byte, size), 0)
		}
		if err != nil {
			t.Error(err)
		}
		cold.File = f.(*diskio.File)
		l, err := w.Network.Listen("127.0.0.1:0", highLimits(), &funcHandler{opened: func(c env.Conn) {
			c.Send([]env.Chunk{{File: cold, Length: size}})
			w.Loop.Spawn("pause", func(tk *task.Task) {
				for left := int64(0); left != c.Unsent(); { // until the socket is full
					left = c.Unsent()
					tk.Sleep(20 * time.Millisecond)
				}
				close(full)
			})
		}})
		if err != nil {
			t.Error(err)
		}
		address <- l.Address()
	})
	c := dial(t, string(<-address))
	<-full
	if n, err := io.CopyN(io.Discard, c, size); err != nil {
		t.Fatalf("%d bytes: %v", n, err)
	}
	onShard(node, 0, func() {
		if cold.to != size || cold.gaps > 0 || cold.from == cold.to {
			t.Errorf("[%d, %d) of %d bytes came into memory, with %d gaps",
				cold.from, cold.to, size, cold.gaps)
		}
	})
}

// BenchmarkDurableAppend measures durable appends with each write method.
func BenchmarkDurableAppend(b *testing.B) {
	for _, way := range []diskio.Way{diskio.WayRing, diskio.WayDirect, diskio.WayCached} {
		for _, shape := range []struct{ connections, inFlight int }{{1, 1}, {64, 8}} {
			name := fmt.Sprintf("%v/%dx%d", way, shape.connections, shape.inFlight)
			b.Run(name, func(b *testing.B) {
				a := new(appender)
				p := newPairOn(b, shape.connections, a, way)
				p.run(2000, shape.inFlight) // warm up
				var before, after time.Duration
				var commits int
				onShard(p.node, 0, func() { before, commits = threadCPU(), a.commits })
				b.ResetTimer()
				p.run(b.N, shape.inFlight)
				b.StopTimer()
				onShard(p.node, 0, func() { after, commits = threadCPU(), a.commits-commits })
				b.ReportMetric(float64((after-before).Nanoseconds())/float64(b.N)/1000, "cpu-us/req")
				b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "req/s")
				b.ReportMetric(float64(b.N)/float64(commits), "req/commit")
			})
		}
	}
}

// BenchmarkWriteThrough overwrites one block at a time, as a recycled journal does, from a task on
// a real shard.
func BenchmarkWriteThrough(b *testing.B) {
	for _, way := range []diskio.Way{diskio.WayRing, diskio.WayDirect, diskio.WayCached} {
		b.Run(way.String(), func(b *testing.B) {
			latencies := make([]time.Duration, b.N)
			done := make(chan error, 1)
			startWithDisk(b, way, 1, func(w *env.World) {
				w.Loop.Spawn("writer", func(tk *task.Task) {
					a := new(appender)
					err := a.open(tk, w.Disk)
					for i := 0; i < b.N && err == nil; i++ {
						begun := time.Now()
						at := kafka.Position(i * env.BlockSize % journalBytes)
						err = a.file.WriteThrough(tk, a.spare[:env.BlockSize], at)
						latencies[i] = time.Since(begun)
					}
					done <- err
				})
			})
			if err := <-done; err != nil {
				b.Fatal(err)
			}
			slices.Sort(latencies)
			b.ReportMetric(float64(latencies[b.N/2].Microseconds()), "p50-us")
			b.ReportMetric(float64(latencies[b.N*99/100].Microseconds()), "p99-us")
		})
	}
}
