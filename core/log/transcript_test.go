package log_test

import (
	"strings"
	"testing"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/script"
)

// transcript records the disk operations of a test.
type transcript struct{ lines []string }

func (r *transcript) heading(line string) { r.lines = append(r.lines, "", "# "+line) }

func (r *transcript) listen(disk *disktest.Disk) *disktest.Disk {
	disk.Before = func(op disktest.Op) error {
		if op.Kind != "read" {
			r.lines = append(r.lines, op.String())
		}
		return nil
	}
	return disk
}

// The golden file has every disk operation in a log's life, in order, so a missing sync is a
// missing line.
func TestTranscript(t *testing.T) {
	r := &transcript{}
	disk := r.listen(disktest.New())
	config := tiny()
	config.FileDeleteDelayMs = 0
	r.heading("boot in an empty directory")
	withNode(t, disk, func(tt *task.Task, n *node) { exerciseLog(t, tt, n, config, r) })
	r.heading("boot after kill -9")
	disk.Before = nil
	disk = r.listen(disk.Kill())
	withNode(t, disk, func(tt *task.Task, n *node) {
		r.heading("open the log")
		l, err := n.openOne(tt, 0, config)
		if err != nil {
			t.Fatal(err)
		}
		mustAppend(t, l, records(1, 700, 6), 2)
		r.heading("clean shutdown")
		if err := n.close(tt, l); err != nil {
			t.Fatal(err)
		}
	})
	r.heading("boot after a clean shutdown")
	withNode(t, disk, func(tt *task.Task, n *node) {
		l, err := n.openOne(tt, 0, config)
		if err != nil {
			t.Fatal(err)
		}
		r.heading("remove the log")
		if err := l.Remove(tt); err != nil {
			t.Fatal(err)
		}
		for range 20 {
			tt.Yield()
		}
	})
	script.Check(t, "testdata/transcript.txt", strings.Join(r.lines, "\n")+"\n")
}

// exerciseLog creates a log, and appends, rolls, deletes and truncates.
func exerciseLog(t *testing.T, tt *task.Task, n *node, config log.Config, r *transcript) {
	r.heading("create a log")
	l, err := n.openOne(tt, 0, config)
	if err != nil {
		t.Fatal(err)
	}
	flush := func() {
		if err := l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never); err != nil {
			t.Fatal(err)
		}
	}
	r.heading("append two batches, one commit")
	mustAppend(t, l, records(1, 1000, 1), 0)
	mustAppend(t, l, records(1, 1000, 2), 0)
	flush()
	r.heading("roll")
	b := batch.NewBuilder().Producer(1, 0, 0)
	b.Append(3, nil, make([]byte, 19_000))
	mustAppend(t, l, b.Build(), 1)
	flush()
	r.heading("the checkpoint that a roll requests")
	if err := l.Checkpoint(tt); err != nil { // waits for the running checkpoint
		t.Fatal(err)
	}
	r.heading("delete records")
	if err := l.DeleteRecordsAndWait(tt, 2); err != nil {
		t.Fatal(err)
	}
	for range 9 {
		tt.Yield()
	}
	r.heading("truncate")
	mustAppend(t, l, records(1, 500, 4), 1)
	if err := l.Truncate(tt, 3); err != nil {
		t.Fatal(err)
	}
	mustAppend(t, l, records(1, 600, 5), 2)
	flush()
}

// A read of a segment outside the page cache must block. A read of the tail never does.
func TestColdReads(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, tiny(), func(tt *task.Task, n *node, l *log.Log) {
		fill(t, tt, n, l, 60)
		if err := l.Checkpoint(tt); err != nil {
			t.Fatal(err)
		}
		disk.Cold = true
		if _, err := l.Read(59, 60, 5000, true); err != nil {
			t.Errorf("the tail: %v", err)
		}
		if _, err := l.Read(5, 60, 5000, true); !isCold(err) {
			t.Errorf("an old segment: %v", err)
		}
		if _, err := contents(tt, l); err != nil {
			t.Error(err)
		}
	})
}
