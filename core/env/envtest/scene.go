package envtest

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// waitTimeout limits every wait in a case. It only turns a hang into a failure; a correct
// implementation never approaches it.
const waitTimeout = 20 * time.Second

// Scene gives a test body its task, its world and assertion helpers.
type Scene struct {
	T     *task.Task
	World *env.World
	tb    testing.TB
}

// abandoned is the panic value that aborts a failed body; inScene recovers it.
type abandoned struct{}

func inScene(tb testing.TB, body func(s *Scene)) Body {
	return func(t *task.Task, w *env.World) {
		defer func() {
			if r := recover(); r != nil {
				if _, ours := r.(abandoned); !ours {
					panic(r)
				}
			}
		}()
		body(&Scene{T: t, World: w, tb: tb})
	}
}

// Fatalf fails the case and aborts this body. It does not call FailNow, which would end the
// harness's goroutine instead of the task.
func (s *Scene) Fatalf(format string, args ...any) {
	s.tb.Helper()
	s.tb.Errorf(format, args...)
	panic(abandoned{})
}

// Must fails the case unless err is nil.
func (s *Scene) Must(err error) {
	s.tb.Helper()
	if err != nil {
		s.Fatalf("unexpected error: %v", err)
	}
}

// Want fails the case unless err wraps target.
func (s *Scene) Want(err, target error) {
	s.tb.Helper()
	if !errors.Is(err, target) {
		s.Fatalf("error is %v, want %v", err, target)
	}
}

// That fails the case unless ok.
func (s *Scene) That(ok bool, format string, args ...any) {
	s.tb.Helper()
	if !ok {
		s.Fatalf(format, args...)
	}
}

// deadline returns the deadline for a wait that starts now.
func (s *Scene) deadline() kafka.Instant { return s.World.Clock.Now().Plus(waitTimeout) }

func (s *Scene) disk() env.Disk { return s.World.Disk }

func (s *Scene) create(name string) env.File {
	s.tb.Helper()
	f, err := s.disk().Create(name)
	s.Must(err)
	return f
}

func (s *Scene) open(name string) env.File {
	s.tb.Helper()
	f, err := s.disk().Open(name)
	s.Must(err)
	return f
}

// file creates a file with the given content and leaves it open.
func (s *Scene) file(name, content string) env.File {
	s.tb.Helper()
	f := s.create(name)
	s.write(f, content, 0)
	return f
}

func (s *Scene) write(f env.File, content string, at kafka.Position) {
	s.tb.Helper()
	s.Must(f.WriteAt([]byte(content), at))
}

// reserve calls Reserve, which may fail only on a disk that supports no reservations at all.
func (s *Scene) reserve(f env.File, at kafka.Position, length int64) {
	s.tb.Helper()
	if err := f.Reserve(at, length); errors.Is(err, errors.ErrUnsupported) {
		s.Want(err, env.ErrNoSpace)
	} else {
		s.Must(err)
	}
}

func (s *Scene) close(files ...env.File) {
	s.tb.Helper()
	for _, f := range files {
		s.Must(f.Close())
	}
}

// read returns up to length bytes from a position.
func (s *Scene) read(f env.File, at kafka.Position, length int) []byte {
	s.tb.Helper()
	p := make([]byte, length)
	n, err := f.ReadAt(s.T, p, at)
	s.Must(err)
	s.That(n >= 0 && n <= length, "read %d of %d bytes", n, length)
	return p[:n]
}

// holds checks a whole file: its content, its size, and that nothing follows.
func (s *Scene) holds(f env.File, want string) {
	s.tb.Helper()
	got := s.read(f, 0, len(want)+64)
	if !bytes.Equal(got, []byte(want)) {
		s.Fatalf("%s holds %s, want %s", f.Name(), brief(got), brief([]byte(want)))
	}
	s.That(f.Size() == int64(len(want)), "size is %d, want %d", f.Size(), len(want))
}

// stored opens a file, checks its content, and closes it.
func (s *Scene) stored(name, want string) {
	s.tb.Helper()
	f := s.open(name)
	s.holds(f, want)
	s.close(f)
}

// names checks a directory's listing; directories end in a slash.
func (s *Scene) names(dir string, want ...string) {
	s.tb.Helper()
	entries, err := s.disk().List(dir)
	s.Must(err)
	var got []string
	for _, e := range entries {
		if e.Dir {
			e.Name += "/"
		}
		got = append(got, e.Name)
	}
	s.That(fmt.Sprint(got) == fmt.Sprint(want), "%q holds %q, want %q", dir, got, want)
}

// pattern returns length bytes that depend on position and seed.
func pattern(seed, length int) string {
	p := make([]byte, length)
	x := uint32(seed)*2654435761 + 12345
	for i := range p {
		x = x*1664525 + 1013904223
		p[i] = byte(x >> 24)
	}
	return string(p)
}

func zeros(length int) string { return string(make([]byte, length)) }

// brief formats the first bytes of long content.
func brief(p []byte) string {
	if len(p) > 48 {
		return fmt.Sprintf("%d bytes %q...", len(p), p[:48])
	}
	return fmt.Sprintf("%d bytes %q", len(p), p)
}
