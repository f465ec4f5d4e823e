package envtest

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"odradek/core/env"
	"odradek/core/task"
)

// GuardedDisk is a guarded disk with an empty directory.
type GuardedDisk struct {
	Disk env.Disk
	// Hang makes the next call through the Runner hang, and Thaw lets that call return.
	Hang, Thaw func()
}

// GuardSuite is the contract test of a guarded disk. It runs each case in a task that run provides.
func GuardSuite(t *testing.T, run func(t *testing.T, body func(*task.Task, GuardedDisk))) {
	for _, c := range []struct {
		name string
		body func(*fixture)
	}{
		{"abandoned creations are undone", creationsAreUndone},
		{"a hung disk rejects calls that can be retried", retriableCallsFail},
		{"an abandoned write does not read the caller's buffer", writeOwnsItsBuffer},
		{"queued calls complete in order", queueKeepsOrder},
		{"syncs wait for earlier calls, and hold later ones", syncsKeepQueueOrder},
		{"a failed queued call fails the disk", lateFailureIsReported},
	} {
		t.Run(c.name, func(t *testing.T) {
			run(t, func(tk *task.Task, subject GuardedDisk) { c.body(&fixture{subject, t, tk}) })
		})
	}
}

type fixture struct {
	GuardedDisk
	test *testing.T
	task *task.Task
}

func (f *fixture) expect(err, want error) {
	f.test.Helper()
	if !errors.Is(err, want) {
		f.test.Errorf("got the error %v, want %v", err, want)
	}
}

func (f *fixture) create(name, contents string) env.File {
	file, err := f.Disk.Create(name)
	f.expect(err, nil)
	f.expect(file.WriteAt([]byte(contents), 0), nil)
	return file
}

// thaw lets the abandoned call return, and waits for the queue.
func (f *fixture) thaw() {
	f.test.Helper()
	if !f.Disk.Hung() {
		f.test.Error("the disk does not report the hang")
	}
	f.Thaw()
	f.expect(f.Disk.SyncDir(f.task, ""), nil)
	if f.Disk.Hung() {
		f.test.Error("the disk is still hung")
	}
}

func (f *fixture) expectEntries(want string) {
	f.test.Helper()
	entries, err := f.Disk.List("")
	if f.expect(err, nil); fmt.Sprint(entries) != want {
		f.test.Errorf("the entries are %v, want %s", entries, want)
	}
}

func creationsAreUndone(f *fixture) {
	f.expect(f.create("old", "a").Close(), nil)
	for _, call := range []func() error{
		func() error { _, err := f.Disk.Create("new"); return err },
		func() error { _, err := f.Disk.Create("old"); return err },
		func() error { _, err := f.Disk.Open("old"); return err },
		func() error { return f.Disk.MakeDir("new") },
		func() error { return f.Disk.MakeDir("old") },
	} {
		f.Hang()
		f.expect(call(), env.ErrHung)
		f.thaw()
		f.expectEntries("[{old false 1}]")
	}
}

func retriableCallsFail(f *fixture) {
	file := f.create("file", "a")
	defer file.Close()
	_, total := f.Disk.Space()
	f.Hang()
	_, err := f.Disk.List("")
	f.expect(err, env.ErrHung)
	_, err = f.Disk.Create("new")
	f.expect(err, env.ErrNoSpace)
	f.expect(file.WriteAt([]byte("b"), 1), env.ErrHung)
	f.expect(file.Reserve(0, 100), env.ErrHung)
	f.expect(file.Preallocate(100), env.ErrHung)
	if _, now := f.Disk.Space(); now != total {
		f.test.Errorf("the total space is %d, and was %d", now, total)
	}
	f.thaw()
	f.expectEntries("[{file false 1}]")
}

func writeOwnsItsBuffer(f *fixture) {
	file := f.create("file", "")
	defer file.Close()
	buffer, stored := []byte("mine"), make([]byte, 8)
	f.Hang()
	f.expect(file.WriteAt(buffer, 0), env.ErrHung)
	copy(buffer, "lost")
	f.expect(file.WriteAt(buffer, 0), env.ErrHung)
	f.thaw()
	n, err := file.ReadAt(f.task, stored, 0)
	if f.expect(err, nil); !bytes.HasPrefix([]byte("mine"), stored[:n]) {
		f.test.Errorf("the file has %q", stored[:n])
	}
}

func queueKeepsOrder(f *fixture) {
	file := f.create("a", "12345")
	f.expect(f.create("b", "1").Close(), nil)
	f.Hang()
	f.expect(file.WriteAt([]byte("678"), 5), env.ErrHung)
	for _, size := range []int64{4, 3, 3} {
		if f.expect(file.Truncate(size), nil); file.Size() != size {
			f.test.Errorf("the size is %d after a truncation to %d", file.Size(), size)
		}
	}
	f.expect(errors.Join(file.Close(), f.Disk.Remove("c"), f.Disk.Remove("c"),
		f.Disk.Rename("b", "c"), f.Disk.Remove("c"), f.Disk.Rename("a", "b")), nil)
	f.thaw()
	f.expectEntries("[{b false 3}]")
}

func syncsKeepQueueOrder(f *fixture) {
	file := f.create("file", "12345")
	f.expect(f.Disk.MakeDir("old"), nil)
	f.Hang()
	f.expect(f.Disk.Rename("old", "new"), nil)
	f.expect(file.Truncate(2), nil)
	calls := []func(t *task.Task) error{
		func(t *task.Task) error { return f.Disk.SyncDir(t, "new") },
		file.Sync,
		func(t *task.Task) error {
			if n, err := file.ReadAt(t, make([]byte, 5), 0); n != 2 {
				return errors.Join(err, fmt.Errorf("read %d bytes of 2", n))
			}
			return nil
		},
		func(*task.Task) error {
			defer f.Thaw()
			return errors.Join(f.Disk.Rename("new", "last"), f.Disk.Remove("file"))
		},
	}
	task.Each(f.task, "call", len(calls), len(calls), func(t *task.Task, i int) {
		f.expect(calls[i](t), nil)
	})
	f.expect(errors.Join(file.Close(), f.Disk.SyncDir(f.task, "")), nil)
	f.expectEntries("[{last true 0}]")
}

func lateFailureIsReported(f *fixture) {
	file := f.create("file", "a")
	defer file.Close()
	f.Hang()
	f.expect(f.Disk.Rename("missing", "other"), nil)
	f.Thaw()
	f.expect(file.Sync(f.task), env.ErrIO)
	f.expect(file.WriteAt([]byte("b"), 0), env.ErrIO)
	f.expect(f.Disk.Remove("file"), env.ErrIO)
}
