package journal_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/task"
)

// noteTest modifies a two-shard log directory after its second run.
type noteTest struct {
	name   string
	modify func(t *task.Task, d *disktest.Disk) error
	// wantErr is part of the expected error, or "" for success.
	wantErr string
}

func noteTests() []noteTest {
	remove := func(prefix string) func(*task.Task, *disktest.Disk) error {
		return func(_ *task.Task, d *disktest.Disk) error {
			entries, err := d.List("journal")
			for _, e := range entries {
				if strings.HasPrefix(e.Name, prefix) {
					err = errors.Join(err, d.Remove("journal/"+e.Name))
				}
			}
			return err
		}
	}
	stopped := func(t *task.Task, d *disktest.Disk) error { return journal.NeedNoMore(t, d) }
	both := func(first, second func(*task.Task, *disktest.Disk) error,
	) func(*task.Task, *disktest.Disk) error {
		return func(t *task.Task, d *disktest.Disk) error {
			return errors.Join(first(t, d), second(t, d))
		}
	}
	needs := func(run uint64) func(*task.Task, *disktest.Disk) error {
		return func(t *task.Task, d *disktest.Disk) error {
			return journal.Need(t, d,
				journal.Note{Run: journal.Run{Number: run}, Shards: 2, Serves: true})
		}
	}
	corrupted := func(_ *task.Task, d *disktest.Disk) error {
		return d.Corrupt("odradek.journal-needed", 2)
	}
	return []noteTest{
		{name: "all is there"},
		{name: "the journal is gone", modify: remove(""), wantErr: "run 2 did not shut down cleanly, so" +
			" the directory journal may hold the only copy of acknowledged records, but it does not exist"},
		{name: "the journal is gone after a clean stop", modify: stopped},
		{name: "one shard's files are gone", modify: remove("1-"),
			wantErr: "it is missing a file of shard 1"},
		{name: "the file with one shard's entries is gone", modify: remove("1-1"),
			wantErr: "it is missing a file of shard 1"},
		{name: "a file without entries is gone", modify: remove("1-2")},
		{name: "the journal is an old one", modify: needs(3), wantErr: "it belongs to run 2"},
		{name: "a run began and wrote no note", modify: needs(1)},
		{name: "the note is damaged", modify: corrupted},
		{name: "the note is damaged and the journal is gone", modify: both(corrupted, remove("")),
			wantErr: "it does not exist"},
	}
}

// A missing journal is an error only if the note records that it is needed.
func TestAMissingJournalIsNoticed(t *testing.T) {
	for _, test := range noteTests() {
		t.Run(test.name, func(t *testing.T) {
			disk := disktest.New()
			for range 2 {
				disk = noteRun(t, disk)
			}
			if test.modify != nil {
				run(task.NewLoop(0), 0, func(tt *task.Task) {
					if err := test.modify(tt, disk); err != nil {
						t.Fatal(err)
					}
				})
			}
			_, _, err := replayAll(disk.Kill())
			if test.wantErr == "" && err != nil {
				t.Fatal(err)
			}
			if test.wantErr != "" &&
				(!errors.Is(err, journal.ErrMissing) || !strings.Contains(err.Error(), test.wantErr)) {
				t.Fatalf("got %v, want ... %s ...", err, test.wantErr)
			}
		})
	}
}

// noteRun starts a run with two shards, then simulates a power loss.
func noteRun(t *testing.T, disk *disktest.Disk) *disktest.Disk {
	loop := task.NewLoop(0)
	run(loop, 0, func(tt *task.Task) {
		summary, err := journal.Replay(tt, disk, func(journal.Entry) error { return nil })
		if err != nil {
			t.Fatal(err)
		}
		begun, err := journal.Begin(tt, disk, summary, 7, 2, slices.Values([]journal.Entry(nil)))
		if err != nil {
			t.Fatal(err)
		}
		for shard := range 2 {
			options := journal.Options{Run: begun, FileBytes: 16 * env.BlockSize}
			j, err := journal.Open(tt, disk, loop, shard, options)
			if err == nil {
				err = j.Await(tt, j.Append(journal.Entry{Kind: journal.Nothing}), kafka.Never)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		needed := journal.Note{Run: begun, Shards: 2, Begun: true, Serves: true}
		if err := journal.Need(tt, disk, needed); err != nil {
			t.Fatal(err)
		}
	})
	loop.Close()
	return disk.PowerLoss(func(int) int { return 0 })
}
