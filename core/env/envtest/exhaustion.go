package envtest

import (
	"errors"
	"fmt"
	"testing"

	"odradek/core/env"
)

// Exhauster exhausts resources in the implementation under test. Each method returns a restore
// function, which frees the resources and waits until the disk detects that they are available.
type Exhauster interface {
	// TakeDescriptors leaves only the given number of descriptors free.
	TakeDescriptors(left int) (restore func())
	// TakeInodes uses up all inodes except the disk's reserve, which must be 4 to 1,000 inodes.
	TakeInodes() (restore func())
}

// Exhaustion returns a body that checks how a disk runs out of descriptors and of inodes. It is not
// part of Suite, because on a real machine it needs a process and a file system of its own.
func Exhaustion(tb testing.TB, x Exhauster) Body {
	return inScene(tb, func(s *Scene) {
		s.withoutDescriptors(x)
		s.withoutInodes(x)
	})
}

func (s *Scene) withoutDescriptors(x Exhauster) {
	s.close(s.file("a", "text"))
	defer x.TakeDescriptors(1)()
	pinned := s.open("a")
	pinned.Pin()
	s.close(pinned)
	_, openErr := s.disk().Open("a")
	_, createErr := s.disk().Create("b")
	_, listErr := s.disk().List("")
	for _, err := range []error{openErr, createErr, listErr} {
		s.Want(err, env.ErrNoDescriptors)
		s.That(errors.Is(err, env.ErrNoSpace) && !errors.Is(err, env.ErrIO), "the error is %v", err)
	}
	s.That(!s.disk().Full(), "a lack of descriptors makes the disk full")
	s.Must(s.disk().MakeDir("d"))
	s.Must(s.disk().Rename("a", "d/a"))
	s.Must(s.disk().SyncDir(s.T, "d"))
	s.Must(s.disk().Remove("d/a"))
	pinned.Unpin()
}

func (s *Scene) withoutInodes(x Exhauster) {
	restore := x.TakeInodes()
	s.Must(s.disk().MakeDir("reserved"))
	s.That(s.disk().Full() && s.disk().OutOfInodes(), "the disk does not report the shortage")
	f := s.file("reserved/b", "text")
	s.holds(f, "text")
	s.close(f)
	_, err := s.disk().Create("reserved/b")
	s.Want(err, env.ErrExist)
	created := 0
	for err = nil; err == nil && created < 1000; created++ {
		if f, err = s.disk().Create(fmt.Sprint("reserved/", created)); err == nil {
			s.close(f)
		}
	}
	s.Want(err, env.ErrNoInodes)
	s.Want(s.disk().MakeDir("more"), env.ErrNoInodes)
	entries, err := s.disk().List("reserved")
	s.That(err == nil && len(entries) == created, "%d files, want %d: %v", len(entries), created, err)
	entries, err = s.disk().List("")
	s.That(err == nil && len(entries) == 2, "the log directory has %v: %v", entries, err)
	restore()
	s.That(!s.disk().Full() && !s.disk().OutOfInodes(), "the shortage has not ended")
	s.close(s.create("b"))
}
