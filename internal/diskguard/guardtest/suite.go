package guardtest

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"odradek/core/env"
	"odradek/core/task"
)

// Subject is a guarded disk with an empty directory.
type Subject struct {
	Disk env.Disk
	// Hang makes the next call without a task hang, and Thaw lets it return.
	Hang, Thaw func()
}

// Suite runs each case in a task that run provides.
func Suite(t *testing.T, run func(t *testing.T, body func(*task.Task, Subject))) {
	for _, c := range []struct {
		name string
		body func(*scene)
	}{
		{"abandoned creations are undone", creationsAreUndone},
		{"a hung disk rejects calls that can be retried", retriableCallsFail},
		{"an abandoned write does not read the caller's buffer", writeOwnsItsBuffer},
		{"queued calls complete in order", queueKeepsOrder},
		{"syncs wait for earlier calls, and hold later ones", syncsKeepTheirPlace},
		{"a failed queued call fails the disk", lateFailureIsReported},
	} {
		t.Run(c.name, func(t *testing.T) {
			run(t, func(tk *task.Task, subject Subject) { c.body(&scene{subject, t, tk}) })
		})
	}
}

type scene struct {
	Subject
	test *testing.T
	task *task.Task
}

func (s *scene) expect(err, want error) {
	s.test.Helper()
	if !errors.Is(err, want) {
		s.test.Errorf("got the error %v, want %v", err, want)
	}
}

func (s *scene) create(name, contents string) env.File {
	file, err := s.Disk.Create(name)
	s.expect(err, nil)
	s.expect(file.WriteAt([]byte(contents), 0), nil)
	return file
}

// thaw lets the abandoned call return, and waits for the queue.
func (s *scene) thaw() {
	s.test.Helper()
	disk := s.Disk.(env.HangingDisk)
	if !disk.Hung() {
		s.test.Error("the disk does not report the hang")
	}
	s.Thaw()
	s.expect(s.Disk.SyncDir(s.task, ""), nil)
	if disk.Hung() {
		s.test.Error("the disk is still hung")
	}
}

func (s *scene) expectEntries(want string) {
	s.test.Helper()
	entries, err := s.Disk.List("")
	if s.expect(err, nil); fmt.Sprint(entries) != want {
		s.test.Errorf("the entries are %v, want %s", entries, want)
	}
}

func creationsAreUndone(s *scene) {
	s.expect(s.create("old", "a").Close(), nil)
	for _, call := range []func() error{
		func() error { _, err := s.Disk.Create("new"); return err },
		func() error { _, err := s.Disk.Create("old"); return err },
		func() error { _, err := s.Disk.Open("old"); return err },
		func() error { return s.Disk.MakeDir("new") },
		func() error { return s.Disk.MakeDir("old") },
	} {
		s.Hang()
		s.expect(call(), env.ErrHung)
		s.thaw()
		s.expectEntries("[{old false 1}]")
	}
}

func retriableCallsFail(s *scene) {
	file := s.create("file", "a")
	defer file.Close()
	_, total := s.Disk.Space()
	s.Hang()
	_, err := s.Disk.List("")
	s.expect(err, env.ErrHung)
	_, err = s.Disk.Create("new")
	s.expect(err, env.ErrNoSpace)
	s.expect(file.WriteAt([]byte("b"), 1), env.ErrHung)
	s.expect(file.Reserve(0, 100), env.ErrHung)
	s.expect(file.Preallocate(100), env.ErrHung)
	if _, now := s.Disk.Space(); now != total {
		s.test.Errorf("the total space is %d, and was %d", now, total)
	}
	s.thaw()
	s.expectEntries("[{file false 1}]")
}

func writeOwnsItsBuffer(s *scene) {
	file := s.create("file", "")
	defer file.Close()
	buffer, stored := []byte("mine"), make([]byte, 8)
	s.Hang()
	s.expect(file.WriteAt(buffer, 0), env.ErrHung)
	copy(buffer, "lost")
	s.expect(file.WriteAt(buffer, 0), env.ErrHung)
	s.thaw()
	n, err := file.ReadAt(s.task, stored, 0)
	if s.expect(err, nil); !bytes.HasPrefix([]byte("mine"), stored[:n]) {
		s.test.Errorf("the file has %q", stored[:n])
	}
}

func queueKeepsOrder(s *scene) {
	file := s.create("a", "12345")
	s.expect(s.create("b", "1").Close(), nil)
	s.Hang()
	s.expect(file.WriteAt([]byte("678"), 5), env.ErrHung)
	for _, size := range []int64{4, 3, 3} {
		if s.expect(file.Truncate(size), nil); file.Size() != size {
			s.test.Errorf("the size is %d after a truncation to %d", file.Size(), size)
		}
	}
	s.expect(errors.Join(file.Close(), s.Disk.Remove("c"), s.Disk.Remove("c"),
		s.Disk.Rename("b", "c"), s.Disk.Remove("c"), s.Disk.Rename("a", "b")), nil)
	s.thaw()
	s.expectEntries("[{b false 3}]")
}

func syncsKeepTheirPlace(s *scene) {
	file := s.create("file", "12345")
	s.expect(s.Disk.MakeDir("old"), nil)
	s.Hang()
	s.expect(s.Disk.Rename("old", "new"), nil)
	s.expect(file.Truncate(2), nil)
	calls := []func(t *task.Task) error{
		func(t *task.Task) error { return s.Disk.SyncDir(t, "new") },
		file.Sync,
		func(t *task.Task) error {
			if n, err := file.ReadAt(t, make([]byte, 5), 0); n != 2 {
				return errors.Join(err, fmt.Errorf("read %d bytes of 2", n))
			}
			return nil
		},
		func(*task.Task) error {
			defer s.Thaw()
			return errors.Join(s.Disk.Rename("new", "last"), s.Disk.Remove("file"))
		},
	}
	task.Each(s.task, "call", len(calls), len(calls), func(t *task.Task, i int) {
		s.expect(calls[i](t), nil)
	})
	s.expect(errors.Join(file.Close(), s.Disk.SyncDir(s.task, "")), nil)
	s.expectEntries("[{last true 0}]")
}

func lateFailureIsReported(s *scene) {
	file := s.create("file", "a")
	defer file.Close()
	s.Hang()
	s.expect(s.Disk.Rename("missing", "other"), nil)
	s.Thaw()
	s.expect(file.Sync(s.task), env.ErrIO)
	s.expect(file.WriteAt([]byte("b"), 0), env.ErrIO)
	s.expect(s.Disk.Remove("file"), env.ErrIO)
}
