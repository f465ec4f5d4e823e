package replica

import (
	"fmt"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// self is the broker whose replica is tested.
const self = 1

// world holds one replica with a log on an in-memory disk. Appends are flushed when the loop runs.
type world struct {
	loop    *task.Loop
	replica *Replica
	// report is called with the outcome of each wait.
	report func(name, outcome string)
}

type fatal interface{ Fatal(args ...any) }

func newWorld(t fatal) *world {
	w := &world{loop: task.NewLoop(0)}
	w.loop.Spawn("open the log", func(tt *task.Task) {
		disk := disktest.New()
		found, err := log.Recover(tt, disk, 0)
		if err != nil {
			t.Fatal(err)
		}
		options := journal.Options{FileBytes: 32 * env.BlockSize, CommitBytes: 4 * env.BlockSize}
		if options.Run, err = found.Begin(tt, disk, 1, 1); err != nil {
			t.Fatal(err)
		}
		j, err := journal.Open(tt, disk, w.loop, 0, options)
		if err != nil {
			t.Fatal(err)
		}
		home := log.NewHome(&env.World{Disk: disk, Loop: w.loop, Clock: w, Random: w}, j)
		id := kafka.TopicPartition{Topic: kafka.TopicID{1}}
		l, err := log.Create(tt, home, "orders", id, log.DefaultConfig())
		if err != nil {
			t.Fatal(err)
		}
		w.replica = New("orders", l, id, self)
	})
	w.settle()
	return w
}

// settle runs the loop until it is idle, which flushes all appends.
func (w *world) settle() {
	for w.loop.Turn(w.loop.Now()) {
	}
}

func (w *world) Now() kafka.Instant     { return w.loop.Now() }
func (w *world) Wall() kafka.Timestamp  { return 1_700_000_000_000 }
func (w *world) Uint64() uint64         { return 4711 }
func (w *world) Fork(string) env.Random { return w }

// append appends a batch and returns its end offset.
func (w *world) append(records int) (kafka.Offset, error) {
	b := batch.NewBuilder()
	for range records {
		b.Append(w.Wall(), nil, []byte("value"))
	}
	appended, code, err := w.replica.Append(b.Build())
	if err == nil && code != kafka.None {
		err = code
	}
	return appended.LastOffset + 1, err
}

// producer waits for an acknowledgement, and reader for records.
type (
	producer struct {
		world *world
		name  string
	}
	reader struct {
		Watch
		world *world
		name  string
	}
)

func (p *producer) Acknowledged(int) { p.world.report(p.name, "acknowledged") }
func (p *producer) Abandoned(int)    { p.world.report(p.name, "abandoned") }
func (r *reader) Moved(*Watch)       { r.world.report(r.name, "look again") }

// produce appends, and waits for the acknowledgement.
func (w *world) produce(name string, records int) (kafka.Offset, error) {
	end, err := w.append(records)
	if err == nil {
		w.replica.AwaitHighWatermark(end, &producer{w, name}, 0)
	}
	return end, err
}

// read waits for new records.
func (w *world) read(name string) *reader {
	r := &reader{world: w, name: name}
	r.Owner = r
	w.replica.Watch(&r.Watch)
	return r
}

// deleteRecords starts a task that deletes the records below an offset and reports the result.
func (w *world) deleteRecords(name string, before kafka.Offset) {
	w.loop.Spawn("delete records", func(t *task.Task) {
		start, err := w.replica.DeleteRecords(t, before, kafka.Never)
		if err != nil {
			w.report(name, err.Error())
			return
		}
		w.report(name, fmt.Sprintf("deleted below %d", start))
	})
}

func (w *world) state() string {
	r := w.replica
	return fmt.Sprintf("%v at epoch %d, highWatermark %d, log [%d, %d)", r.Role(), r.Epoch(),
		r.HighWatermark(), r.LowWatermark(), r.Log.LogEndOffset())
}
