package journal_test

import (
	"testing"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/task"
)

// spaceTest describes a set of logs whose States may exceed all journal files together.
type spaceTest struct {
	name  string
	logs  int
	state int
	// expected is the size passed to Writer.Expect.
	expected int
}

func spaceTests() []spaceTest {
	const block = env.BlockSize
	return []spaceTest{
		{name: "few short States", logs: 2, state: 100},
		{name: "nearly all of the files", logs: 30, state: block},
		{name: "more than the files", logs: 100, state: block},
		{name: "more than the files, and expected", logs: 100, state: block, expected: block},
		{name: "a staging buffer each", logs: 60, state: 2*block - 112},
		{name: "longer than a staging buffer", logs: 40, state: 3 * block},
		{name: "half a file", logs: 20, state: 8*block - 112},
		{name: "nearly a file", logs: 12, state: 15 * block},
		{name: "longer than a file", logs: 6, state: 20 * block},
		{name: "very many logs", logs: 1000, state: 300},
	}
}

// Even if the States exceed FilesMax files, the journal accepts entries. It rewrites States in
// proportion to new entries, its size stays bounded, and it stops writing when idle.
func TestStatesExceedingAllFiles(t *testing.T) {
	for _, test := range spaceTests() {
		t.Run(test.name, func(t *testing.T) { testSpace(t, test) })
	}
}

func testSpace(t *testing.T, test spaceTest) {
	const rounds, dataBytes = 3000, 1000
	disk, loop := disktest.New(), task.NewLoop(0)
	logs := make([]*counter, test.logs)
	var j *journal.Journal
	ended := run(loop, 400_000, func(tt *task.Task) {
		var err error
		if j, err = start(tt, disk, loop); err != nil {
			t.Fatal(err)
		}
		for i := range logs {
			logs[i] = &counter{stateBytes: test.state}
			logs[i].writer = j.NewWriter(logOf(i), logs[i])
			logs[i].writer.Expect(test.expected)
		}
		for i := range rounds {
			if err := j.AwaitReady(tt, 4+dataBytes, kafka.Never); err != nil {
				t.Fatal(err)
			}
			logs[i%len(logs)].append(dataBytes)
		}
		if err := j.Await(tt, j.Appended(), kafka.Never); err != nil {
			t.Fatal(err)
		}
	})
	appended, written := 0, 0
	for _, log := range logs {
		appended += log.count
		written += log.stateWritten
	}
	if !ended {
		t.Fatalf("there is no room for more than %d entries, %v", appended, j.Ready(dataBytes))
	}
	// Each rewrite of all States, except possibly the last, follows at least as many bytes of new
	// data.
	all := test.logs * test.state
	if limit := rounds*env.BlockSize + 2*all; written > limit {
		t.Errorf("%d bytes of States, want %d at most", written, limit)
	}
	checkFiles(t, disk, all+test.logs*env.BlockSize)
	rest := func() journal.Sequence {
		run(loop, 0, func(tt *task.Task) {
			for range 10_000 {
				tt.Yield()
			}
		})
		return j.Appended()
	}
	if silent := rest(); rest() != silent {
		t.Errorf("a journal to which nothing comes goes on from %d to %d", silent, j.Appended())
	}
	loop.Close()
}

// A large entry in AwaitReady is admitted before later waiters and before new small entries.
func TestAwaitReadyIsFIFO(t *testing.T) {
	disk, loop := disktest.New(), task.NewLoop(0)
	var order []string
	ended := run(loop, 400_000, func(tt *task.Task) {
		j, err := start(tt, disk, loop)
		if err != nil {
			t.Fatal(err)
		}
		log := &counter{stateBytes: 100}
		log.writer = j.NewWriter(logOf(0), log)
		for j.Ready(1004) == nil {
			log.append(1000)
		}
		wait := func(name string, dataBytes int) task.Handle {
			return loop.Spawn(name, func(t2 *task.Task) {
				if err := j.AwaitReady(t2, 4+dataBytes, kafka.Never); err != nil {
					t.Error(err)
				}
				if err := j.Ready(4 + dataBytes); err != nil {
					t.Errorf("%s was given room, and then: %v", name, err)
				}
				log.append(dataBytes)
				order = append(order, name)
			})
		}
		handles := []task.Handle{wait("large", 7*env.BlockSize), wait("small", 1000),
			wait("second", 1000)}
		for small := 0; len(order) == 0; small++ {
			if j.Ready(1004) == nil {
				log.append(1000)
			}
			tt.Yield()
		}
		for _, h := range handles {
			for h.Alive() {
				tt.Yield()
			}
		}
	})
	if !ended || len(order) != 3 || order[0] != "large" || order[1] != "small" {
		t.Errorf("ended: %v, order %v", ended, order)
	}
	loop.Close()
}

// A State larger than a file can be rewritten repeatedly on a full disk, even if compaction also
// writes States.
func TestLargeStateOnFullDisk(t *testing.T) {
	t.Run("alone", func(t *testing.T) { testLargeStateOnFullDisk(t, false) })
	t.Run("with swaps", func(t *testing.T) { testLargeStateOnFullDisk(t, true) })
}

func testLargeStateOnFullDisk(t *testing.T, swaps bool) {
	disk, loop := disktest.New(), task.NewLoop(0)
	log, filled := &counter{stateBytes: 20 * env.BlockSize}, 0
	ended := run(loop, 400_000, func(tt *task.Task) {
		j, err := start(tt, disk, loop)
		if err != nil {
			t.Fatal(err)
		}
		log.writer = j.NewWriter(logOf(0), log)
		for i := range 2000 {
			if i == 1000 {
				filled = log.stateWritten
				disk.Before = func(op disktest.Op) error {
					if op.Kind == "preallocate" {
						return env.ErrNoSpace
					}
					return nil
				}
			}
			if err := j.AwaitReady(tt, 1004, kafka.Never); err != nil {
				t.Fatal(err)
			}
			log.append(1000)
			if swaps && i%50 == 0 && j.ReadyForSwap(log.stateBytes) == nil {
				log.writer.Append(journal.State, 0, 0, make([]byte, log.stateBytes), kafka.Offset(log.count))
			}
		}
		if err := j.Await(tt, j.Appended(), kafka.Never); err != nil {
			t.Fatal(err)
		}
	})
	if !ended || log.stateWritten < filled+2*log.stateBytes {
		t.Errorf("ended: %v, with %d entries; %d bytes of States before the disk was full, %d then",
			ended, log.count, filled, log.stateWritten)
	}
	loop.Close()
}

// checkFiles checks that the journal's size is bounded by FilesMax and the size of the States.
func checkFiles(t *testing.T, disk *disktest.Disk, states int) {
	t.Helper()
	files, err := disk.List("journal")
	if err != nil {
		t.Fatal(err)
	}
	size := int64(0)
	for _, f := range files {
		size += f.Size
	}
	if limit := int64((5+3)*16*env.BlockSize + 10*states); size > limit {
		t.Errorf("the journal has %d files of %d bytes, want %d at most", len(files), size, limit)
	}
}

// A full disk limits the journal to two files, much of which is reserved for the States and the
// largest commit. The current file must then be released early, or appends would block forever.
func TestAppendsProceedWithTwoFilesOnFullDisk(t *testing.T) {
	disk, loop := disktest.New(), task.NewLoop(0)
	logs := make([]*counter, 7)
	ended := run(loop, 20_000, func(tt *task.Task) {
		j, err := startWith(tt, disk, loop, func(run journal.Run) journal.Options {
			options := small(run)
			options.CommitBytes = 4 * env.BlockSize
			return options
		})
		if err != nil {
			t.Fatal(err)
		}
		disk.Before = func(op disktest.Op) error {
			if op.Kind == "create" || op.Kind == "preallocate" {
				return env.ErrNoSpace
			}
			return nil
		}
		for i := range logs {
			logs[i] = &counter{stateBytes: 1000}
			logs[i].writer = j.NewWriter(logOf(i), logs[i])
		}
		for i := range 100 * len(logs) {
			if err := j.AwaitReady(tt, 1004, kafka.Never); err != nil {
				t.Fatal(err)
			}
			logs[i%len(logs)].append(1000)
			if err := j.Await(tt, j.Appended(), kafka.Never); err != nil {
				t.Fatal(err)
			}
		}
	})
	if !ended || logs[0].flushed != 100 {
		t.Fatalf("ended: %v, with %d entries of the first log", ended, logs[0].flushed)
	}
	loop.Close()
}
