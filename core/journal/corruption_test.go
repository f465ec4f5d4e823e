package journal_test

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/script"
)

// ending is how a journal's run ends.
type ending int

const (
	killed ending = iota
	closed
	// quiet is a kill after an idle period.
	quiet
)

// written returns a disk whose journal has n commits of one entry each. The entries hold fill or,
// if that is nil, size zero bytes.
func written(t *testing.T, n, size int, fill []byte, end ending) *disktest.Disk {
	t.Helper()
	disk, loop := disktest.New(), task.NewLoop(0)
	if fill == nil {
		fill = make([]byte, size)
	}
	run(loop, 0, func(tt *task.Task) {
		j, err := start(tt, disk, loop)
		if err != nil {
			t.Fatal(err)
		}
		for i := range n {
			e := journal.Entry{Kind: journal.Data, Base: kafka.Offset(i), Data: fill}
			if err := j.Await(tt, j.Append(e), kafka.Never); err != nil {
				t.Fatal(err)
			}
		}
		switch end {
		case closed:
			if err := j.Close(tt); err != nil {
				t.Fatal(err)
			}
		case quiet:
			tt.Sleep(10 * time.Second)
		}
	})
	loop.Close()
	return disk.Kill()
}

// corruptionTest describes a corrupted journal and the expected result of replay.
type corruptionTest struct {
	name    string
	commits int
	ending  ending
	// size is the data size of each entry. 0 means 100.
	size   int
	flips  map[string][]kafka.Position
	remove string
	// empty recreates the removed file with no contents.
	empty    bool
	corrupt  string // part of the expected error, or "" for success
	survived int
	torn     bool
}

func corruptionTests() []corruptionTest {
	const block = env.BlockSize
	return []corruptionTest{
		{name: "none", commits: 5, survived: 5},
		{name: "the header of the last frame", commits: 5, survived: 4,
			flips: map[string][]kafka.Position{"journal/0-1": {4*block + 9}}},
		{name: "an entry of the last frame", commits: 5, survived: 4, torn: true,
			flips: map[string][]kafka.Position{"journal/0-1": {4*block + 70}}},
		{name: "the header of the last frame, sealed by quiet", commits: 5, ending: quiet,
			corrupt: "journal/0-1 at 16384: corrupt frame is followed by entry 6 at 20480",
			flips:   map[string][]kafka.Position{"journal/0-1": {4*block + 9}}},
		{name: "an entry of the last frame, sealed by a stop", commits: 5, ending: closed,
			corrupt: "journal/0-1 at 16384: corrupt frame is followed by entry 6 at 20480",
			flips:   map[string][]kafka.Position{"journal/0-1": {4*block + 70}}},
		{name: "the last frame of a file, sealed in the next", commits: 15, ending: quiet,
			corrupt: "a file before journal/0-2 is missing or corrupt",
			flips:   map[string][]kafka.Position{"journal/0-1": {14*block + 70}}},
		{name: "the only frame of a file, sealed", commits: 16, ending: quiet,
			corrupt: "journal/0-2 starts with a corrupt frame, followed by entry 17",
			flips:   map[string][]kafka.Position{"journal/0-2": {70}}},
		{name: "the only frame of all, sealed", commits: 1, ending: quiet,
			corrupt: "journal/0-1 starts with a corrupt frame, followed by entry 2",
			flips:   map[string][]kafka.Position{"journal/0-1": {70}}},
		{name: "the seal", commits: 5, ending: quiet, survived: 5,
			flips: map[string][]kafka.Position{"journal/0-1": {5*block + 9}}},
		{name: "the padding of a frame", commits: 5, survived: 5,
			flips: map[string][]kafka.Position{"journal/0-1": {2*block + 4000}}},
		{name: "the header of a middle frame", commits: 5,
			corrupt: "journal/0-1 at 8192: corrupt frame is followed by entry 4 at 12288",
			flips:   map[string][]kafka.Position{"journal/0-1": {2*block + 30}}},
		{name: "an entry of a middle frame", commits: 5,
			corrupt: "journal/0-1 at 4096: corrupt frame",
			flips:   map[string][]kafka.Position{"journal/0-1": {block + 100}}},
		{name: "the first header of the only file", commits: 5, corrupt: "starts with a corrupt frame",
			flips: map[string][]kafka.Position{"journal/0-1": {0}}},
		{name: "the first header of the second file", commits: 20,
			corrupt: "journal/0-2 starts with a corrupt frame, followed by entry 17",
			flips:   map[string][]kafka.Position{"journal/0-2": {8}}},
		{name: "the first entry of the second file", commits: 20,
			corrupt: "journal/0-2 starts with a corrupt frame, followed by entry 17",
			flips:   map[string][]kafka.Position{"journal/0-2": {70}}},
		{name: "the first header of the second file, its only frame", commits: 16, survived: 15,
			flips: map[string][]kafka.Position{"journal/0-2": {8}}},
		{name: "the end of the first file", commits: 20, corrupt: "a file before journal/0-2 is missing",
			flips: map[string][]kafka.Position{"journal/0-1": {14*block + 1}}},
		{name: "the first file is gone", commits: 20, remove: "journal/0-1",
			corrupt: "a file before journal/0-2 is missing or corrupt: generation 2 starts at entry 16," +
				" want generation 1"},
		{name: "the first header of the second file, and the first is not full", commits: 8, size: 9000,
			corrupt: "journal/0-2 starts with a corrupt frame, followed by entry 7",
			flips:   map[string][]kafka.Position{"journal/0-2": {8}}},
		{name: "the first entry of the second file, and the first is not full", commits: 8, size: 9000,
			corrupt: "journal/0-2 starts with a corrupt frame, followed by entry 7",
			flips:   map[string][]kafka.Position{"journal/0-2": {70}}},
		{name: "the last frame before the end frame", commits: 8, size: 9000,
			remove: "journal/0-2", corrupt: "journal/0-1 at 49152: corrupt frame",
			flips: map[string][]kafka.Position{"journal/0-1": {12*block + 70}}},
		{name: "the end frame", commits: 8, size: 9000, survived: 8,
			flips: map[string][]kafka.Position{"journal/0-1": {15*block + 8}}},
		{name: "the base", commits: 5, corrupt: "checksum mismatch in journal/base",
			flips: map[string][]kafka.Position{"journal/base": {12}}},
		{name: "the base is gone", commits: 5, remove: "journal/base",
			corrupt: "journal/0-1 exists, but journal/base is missing"},
	}
}

// missingTests returns cases in which an end frame names a missing or empty file.
func missingTests() []corruptionTest {
	return []corruptionTest{
		{name: "the file that the end frame names", commits: 8, size: 9000,
			remove:  "journal/0-2",
			corrupt: "journal/0-1 continues in journal/0-2, which is missing"},
		{name: "the file that follows a full one", commits: 20, remove: "journal/0-2",
			corrupt: "journal/0-1 continues in journal/0-2, which is missing"},
		{name: "the file that follows a full one has nothing in it", commits: 20,
			remove: "journal/0-2", empty: true,
			corrupt: "journal/0-1 continues in journal/0-2, which has only 0 bytes"},
	}
}

func TestCorruption(t *testing.T) {
	for _, test := range slices.Concat(corruptionTests(), missingTests()) {
		t.Run(test.name, func(t *testing.T) {
			disk := written(t, test.commits, cmp.Or(test.size, 100), nil, test.ending)
			for name, positions := range test.flips {
				for _, position := range positions {
					if err := disk.Corrupt(name, position); err != nil {
						t.Fatal(err)
					}
				}
			}
			if test.remove != "" {
				if err := disk.Remove(test.remove); err != nil {
					t.Fatal(err)
				}
			}
			if test.empty {
				if _, err := disk.Create(test.remove); err != nil {
					t.Fatal(err)
				}
			}
			entries, summary, err := replayAll(disk)
			if test.corrupt != "" {
				if !errors.Is(err, journal.ErrCorrupt) || !strings.Contains(err.Error(), test.corrupt) {
					t.Fatalf("got %v, want ... %s ...", err, test.corrupt)
				}
				return
			}
			if err != nil || len(entries) != test.survived || summary.Shards[0].Torn != test.torn {
				t.Fatalf("%d entries, %+v, %v", len(entries), summary, err)
			}
		})
	}
}

// Replay reads only the first block of unused files, which can be numerous and large.
func TestReplaySkipsUnusedFiles(t *testing.T) {
	disk := written(t, 5, 100, nil, killed)
	read := map[string]int64{}
	disk.Before = func(op disktest.Op) error {
		if op.Kind == "read" {
			read[op.Name] += op.Length
		}
		return nil
	}
	if entries, _, err := replayAll(disk); err != nil || len(entries) != 5 {
		t.Fatalf("%d entries, %v", len(entries), err)
	}
	if got := read["journal/0-2"]; got != env.BlockSize {
		t.Errorf("%d bytes of a file that was not begun were read", got)
	}
}

// Survey reads the journals of several shards concurrently.
func TestSurveyReadsJournalsConcurrently(t *testing.T) {
	disk, loop := disktest.New(), task.NewLoop(0)
	var order []string
	run(loop, 0, func(tt *task.Task) {
		begun, err := journal.Begin(tt, disk, journal.Summary{}, 7, 2,
			slices.Values([]journal.Entry(nil)))
		if err != nil {
			t.Fatal(err)
		}
		for shard := range 2 {
			j, err := journal.Open(tt, disk, loop, shard, small(begun))
			if err != nil {
				t.Fatal(err)
			}
			for range 8 {
				e := journal.Entry{Kind: journal.Data, Data: make([]byte, 9000)}
				if err := j.Await(tt, j.Append(e), kafka.Never); err != nil {
					t.Fatal(err)
				}
			}
			if err := j.Close(tt); err != nil {
				t.Fatal(err)
			}
		}
		past, err := journal.Find(tt, disk)
		if err != nil {
			t.Fatal(err)
		}
		defer past.Close()
		disk.Before = func(op disktest.Op) error {
			order = append(order, op.Name)
			return nil
		}
		entries := 0
		_, err = past.Survey(tt, func(e journal.Entry) error {
			if e.Kind != journal.Nothing {
				entries++
			}
			return nil
		})
		if err != nil || entries != 16 {
			t.Fatalf("%d entries, %v", entries, err)
		}
	})
	loop.Close()
	want := []string{"journal/0-1", "journal/1-1", "journal/0-2", "journal/1-2"}
	if !slices.Equal(order, want) {
		t.Errorf("read %v, want %v", order, want)
	}
}

// Replay does not mistake the bytes of a journal frame inside a client's record for a real frame.
func TestForgedFrameInsideEntryIsIgnored(t *testing.T) {
	const block = env.BlockSize
	victim := written(t, 3, 100, nil, killed)
	stolen, err := victim.Bytes("journal/0-1")
	if err != nil {
		t.Fatal(err)
	}
	// The forger copies a frame from another run and gives it the next sequence.
	forged := stolen[:block]
	binary.LittleEndian.PutUint64(forged[24:], 4)
	data := make([]byte, 2*block)
	copy(data[block-64-48:], forged)
	disk := written(t, 3, 0, data, killed)
	// Tear the last commit: its first block is lost, but the forged one survives.
	if err := disk.Corrupt("journal/0-1", 2*3*block+3); err != nil {
		t.Fatal(err)
	}
	entries, _, err := replayAll(disk)
	if err != nil || len(entries) != 2 {
		t.Fatalf("%d entries, %v", len(entries), err)
	}
}

// The golden file lists the disk operations in order, so a missing sync shows up in the diff.
func TestTranscript(t *testing.T) {
	disk, loop := disktest.New(), task.NewLoop(0)
	var lines []string
	disk.Before = func(op disktest.Op) error {
		if op.Kind != "read" {
			lines = append(lines, op.String())
		}
		return nil
	}
	annotate := func(line string) { lines = append(lines, "# "+line) }
	log := &counter{}
	run(loop, 0, func(tt *task.Task) {
		annotate("begin and open in an empty directory")
		j, err := start(tt, disk, loop)
		if err != nil {
			t.Fatal(err)
		}
		log.writer = j.NewWriter(logOf(0), log)
		annotate("one entry")
		log.append(100)
		if err := j.Await(tt, 1, kafka.Never); err != nil {
			t.Fatal(err)
		}
		annotate("three entries in one turn")
		log.append(100)
		log.append(3000)
		log.append(3000)
		if err := j.Await(tt, 4, kafka.Never); err != nil {
			t.Fatal(err)
		}
		annotate("an hour in which nothing comes")
		tt.Sleep(time.Hour)
		annotate("an entry larger than a staging buffer, then small ones until a file is given up")
		log.append(5 * env.BlockSize)
		for log.checkpoints == 0 || j.Committed() < j.Appended() {
			if log.checkpoints == 0 {
				log.append(7000)
			}
			tt.Yield()
		}
		annotate("close")
		if err := j.Close(tt); err != nil {
			t.Fatal(err)
		}
		annotate("the next run takes the files over")
		if _, err := start(tt, disk, tt.Loop()); err != nil {
			t.Fatal(err)
		}
	})
	script.Check(t, "testdata/transcript.txt", strings.Join(lines, "\n")+"\n")
	loop.Close()
}
