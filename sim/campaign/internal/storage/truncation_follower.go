package storage

import (
	"fmt"
	"slices"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/disk"
)

// The code in truncation_*.go runs one partition log on a machine without a broker. As a follower
// does, it appends a simulated leader's batches and truncates where a new leader diverges. It
// checks the log after every recovery from the run's disk faults.
//
// After a crash the log must contain all flushed batches, and may contain later ones. If the crash
// interrupts a truncation, the log may also end as early as the truncation offset.

// followerPause is the pause between the follower's operations.
const followerPause = 3 * time.Millisecond

// Follower is the expected state of the log. It outlives the machine's processes.
type Follower struct {
	run  *harness.Run
	Node *sim.Node
	draw chance.Stream
	// sent holds the appended batches that were not truncated.
	sent []batch.Batch
	// flushed is an end offset that the log has reported as durable.
	flushed kafka.Offset
	// truncatingTo is the target of a truncation in progress, or NoOffset.
	truncatingTo kafka.Offset
	epoch        kafka.LeaderEpoch
	// open holds the producers with open transactions.
	open []kafka.ProducerID
	// verified counts the verified recoveries.
	verified int
}

// AddFollower adds the follower's machine to the run.
func AddFollower(r *harness.Run) *Follower {
	f := &Follower{run: r, draw: chance.New(r.Shape.Seed, "what leaders send"),
		truncatingTo: kafka.NoOffset}
	f.Node = r.World.AddNode("follower", 1, func(w *env.World) {
		if w.Shards.Self() == 0 {
			w.Loop.Spawn("follow", func(t *task.Task) { w.Halt(f.follow(t, w)) })
		}
	})
	f.Node.Disk().FileKind, f.Node.Places = shape.FileKindOf, followerPlaces()
	return f
}

// follow is the machine's program. It exits on a disk error.
func (f *Follower) follow(t *task.Task, w *env.World) error {
	l, j, err := f.openLog(t, w)
	if err == nil {
		err = f.checkLog(t, l)
	}
	for err == nil {
		t.Sleep(followerPause)
		switch {
		case f.run.Stopping:
			t.Sleep(harness.PollInterval)
		case f.draw.OneIn(12) && len(f.sent) > 0:
			err = f.truncate(t, l)
		case f.draw.OneIn(4):
			if err = l.AwaitFlushed(t, l.LogEndOffset(), kafka.Never); err == nil {
				f.flushed = l.LogEndOffset()
			}
		default:
			b := f.next(w.Clock.Wall())
			if err = j.AwaitReady(t, len(b), kafka.Never); err == nil {
				if err = l.AppendFetched(b); err == nil {
					f.sent = append(f.sent, b)
				}
			}
		}
	}
	return err
}

// openLog recovers the log directory, and creates the log at the first startup.
func (f *Follower) openLog(t *task.Task, w *env.World) (*log.Log, *journal.Journal, error) {
	found, err := log.Recover(t, w.Disk, 0)
	if err != nil {
		return nil, nil, err
	}
	options := f.run.Shape.Journal
	if options.Run, err = found.Begin(t, w.Disk, w.Random.Uint64(), 1); err != nil {
		return nil, nil, err
	}
	j, err := journal.Open(t, w.Disk, w.Loop, 0, options)
	if err != nil {
		return nil, nil, err
	}
	needed := journal.Note{Run: options.Run, Shards: 1, Serves: true}
	if err := journal.Need(t, w.Disk, needed); err != nil {
		return nil, nil, err
	}
	settings := log.DefaultConfig()
	settings.IndexIntervalBytes, settings.SegmentIndexBytes = 100, 64
	if f.run.Shape.BackgroundFlush {
		settings.FlushPolicy = log.Background
	}
	id, home := kafka.TopicPartition{Topic: kafka.TopicID{205}}, log.NewHome(w, j)
	if known, ok := found.Find(id); ok {
		l, err := log.Open(t, home, known, settings)
		if err == nil {
			err = l.Failed()
		}
		return l, j, err
	}
	l, err := log.Create(t, home, "followed", id, settings)
	return l, j, err
}

// next returns the leader's next transactional batch or marker.
func (f *Follower) next(now kafka.Timestamp) batch.Batch {
	id := kafka.ProducerID(f.draw.Below(3))
	var b batch.Batch
	if at := slices.Index(f.open, id); at >= 0 && f.draw.OneIn(3) {
		kind := []batch.ControlType{batch.Abort, batch.Commit}[f.draw.Below(2)]
		b = batch.BuildMarker(kind, batch.TransactionMarker{}, id, 0, now)
		f.open = slices.Delete(f.open, at, at+1)
	} else {
		builder := batch.NewBuilder().Producer(id, 0, 0).Transactional()
		for range 1 + f.draw.Below(3) {
			builder.Append(now, nil, fmt.Appendf(nil, "%x", f.draw.Uint64()))
		}
		if b = builder.Build(); at < 0 {
			f.open = append(f.open, id)
		}
	}
	b.SetBaseOffset(f.end())
	b.SetLeaderEpoch(f.epoch)
	return b
}

func (f *Follower) end() kafka.Offset {
	if len(f.sent) == 0 {
		return 0
	}
	return f.sent[len(f.sent)-1].NextOffset()
}

// truncate truncates the log at a random offset, as after a leader change.
func (f *Follower) truncate(t *task.Task, l *log.Log) error {
	to := f.sent[f.draw.Below(uint64(len(f.sent)))].LastOffset()
	f.truncatingTo = to
	if err := l.Truncate(t, to); err != nil {
		return err
	}
	f.dropFrom(to)
	f.epoch++
	if l.LogEndOffset() != f.end() {
		f.fail("truncation to %d left end offset %d, but a batch begins at %d", to, l.LogEndOffset(),
			f.end())
	}
	return nil
}

// dropFrom removes from the expected state every batch at or after an offset, including a batch
// that contains the offset.
func (f *Follower) dropFrom(to kafka.Offset) {
	f.sent = slices.DeleteFunc(f.sent, func(b batch.Batch) bool { return b.LastOffset() >= to })
	f.flushed, f.truncatingTo = min(f.flushed, f.end()), kafka.NoOffset
	f.open = nil
	for _, b := range f.sent {
		at := slices.Index(f.open, b.ProducerID())
		if b.IsControl() {
			f.open = slices.Delete(f.open, at, at+1)
		} else if at < 0 {
			f.open = append(f.open, b.ProducerID())
		}
	}
}

func (f *Follower) fail(format string, args ...any) {
	f.run.Violation("V-Truncation", "After truncations and crashes, a log has the leader's batches.",
		f.Node.Name(), format, args...)
}

// followerPlaces returns the crash points, except those on files that the simulated follower never
// writes.
func followerPlaces() []disk.Place {
	return slices.DeleteFunc(shape.AllCrashPoints(),
		func(p disk.Place) bool {
			return p.File == shape.WatermarksFile || p.File == shape.ScrubFile ||
				p.File == shape.OffloadMarker || p.File == shape.RemoteCache ||
				p.File == shape.ClockFile
		})
}
