package diskguard_test

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/env/diskguard"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/enumerate"
	"odradek/dev/testkit/suite"
)

// Whichever calls are abandoned, and whenever they return, a guarded disk ends up like an unguarded
// one that was given the accepted calls: in the page cache, after a power loss, and in open files.
//
//soak:exhaustive
func TestCallsAreAbandonedAtEachStep(t *testing.T) {
	enumerate.Run(t, enumerate.Bounds{Deviations: 2},
		func(c *enumerate.Case) { compare(c, suite.Size(2, 3)) })
}

//soak:random
func TestCallsAreAbandonedAtRandom(t *testing.T) {
	enumerate.Random(t, enumerate.Bounds{Deviations: 8, Depth: 30},
		func(c *enumerate.Case) { compare(c, 12) })
}

// side is a disk with one file open.
type side struct {
	disk env.Disk
	file env.File
	// buffer is overwritten after each call.
	buffer []byte
}

// call is one use of a disk.
type call struct {
	name string
	run  func(*side, *task.Task) error
	// waits is set if the call may block its task, and partial if it takes effect when abandoned.
	waits, partial bool
}

func closeIfOpened(file env.File, err error) error {
	if err != nil {
		return err
	}
	return file.Close()
}

func calls() []call {
	now := func(name string, run func(s *side) error) call {
		return call{name: name, run: func(s *side, _ *task.Task) error { return run(s) }}
	}
	write := now("write", func(s *side) error { return s.file.WriteAt(s.buffer, 2) })
	write.partial = true
	return []call{
		write,
		now("create b", func(s *side) error { return closeIfOpened(s.disk.Create("b")) }),
		now("open a", func(s *side) error { return closeIfOpened(s.disk.Open("a")) }),
		now("create directory b", func(s *side) error { return s.disk.MakeDir("b") }),
		now("rename a to b", func(s *side) error { return s.disk.Rename("a", "b") }),
		now("remove b", func(s *side) error {
			if err := s.disk.Remove("b"); !errors.Is(err, env.ErrNotExist) {
				return err
			}
			return nil
		}),
		now("truncate to 1", func(s *side) error { return s.file.Truncate(1) }),
		now("truncate to 3", func(s *side) error { return s.file.Truncate(3) }),
		now("read", func(s *side) error {
			_, err := s.file.ReadNow(s.buffer, 0)
			return err
		}),
		{name: "sync", waits: true, run: func(s *side, t *task.Task) error { return s.file.Sync(t) }},
		{name: "sync directory", waits: true,
			run: func(s *side, t *task.Task) error { return s.disk.SyncDir(t, "") }},
	}
}

// hangingDisk is a file system without non-blocking reads, and its diskguard.Runner.
type hangingDisk struct {
	*disktest.Disk
	c            *enumerate.Case
	armed, inRun bool
	// finish completes the abandoned call, if there is one.
	finish func()
}

func (d *hangingDisk) Run(call, returned func()) bool {
	if d.finish != nil {
		d.c.Error("a call overtakes the abandoned one")
	}
	run := func() {
		d.inRun = true
		call()
		d.inRun = false
	}
	fate := 0
	if d.armed {
		fate = d.c.Choose("  returns", "  hangs before its effect", "  hangs after its effect")
	}
	switch fate {
	case 0:
		run()
	case 1:
		d.finish = func() {
			run()
			returned()
		}
	case 2:
		run()
		d.finish = returned
	}
	return fate == 0
}

func (d *hangingDisk) thaw(t *task.Task) {
	finish := d.finish
	d.finish = nil
	finish()
	t.Sleep(time.Millisecond)
}

func (d *hangingDisk) Create(name string) (env.File, error) {
	file, err := d.Disk.Create(name)
	return blockingFile{file, d}, err
}

type blockingFile struct {
	env.File
	disk *hangingDisk
}

func (blockingFile) ReadsBlock() bool { return true }

func (f blockingFile) ReadNow(p []byte, position kafka.Position) (int, error) {
	if !f.disk.inRun {
		f.disk.c.Error("a read that may hang cannot be abandoned")
	}
	return f.File.ReadNow(p, position)
}

// comparison is one case.
type comparison struct {
	c              *enumerate.Case
	inner          *hangingDisk
	guarded, model side
	// doomed is set once an invalid call has been accepted, which must fail the disk.
	doomed bool
}

func compare(c *enumerate.Case, length int) {
	loop := task.NewLoop(0)
	c.Cleanup(loop.Close)
	x := &comparison{c: c, inner: &hangingDisk{Disk: disktest.New(), c: c}}
	x.guarded.disk = diskguard.New(x.inner, loop, x.inner)
	x.model.disk = disktest.New()
	for _, s := range []*side{&x.guarded, &x.model} {
		s.file = suite.Must(s.disk.Create("a"))
		s.buffer = []byte("first")
		suite.NoError(c, s.file.WriteAt(s.buffer, 0))
	}
	x.inner.armed = true
	loop.Spawn("calls", func(t *task.Task) {
		all := calls()
		for i := 0; i < length && !x.doomed; i++ {
			if x.inner.finish != nil && c.Any("the hang continues", "the hang ends") == 1 {
				x.inner.thaw(t)
			}
			x.make(t, all[c.Pick(len(all), len(all), func(i int) string { return all[i].name })])
			copy(x.guarded.buffer, fmt.Sprint(i, "data"))
			copy(x.model.buffer, x.guarded.buffer)
		}
		x.finish(t)
	})
	for loop.NextDeadline() != kafka.Never {
		loop.Turn(loop.NextDeadline())
	}
	if loop.Tasks() > 0 {
		c.Errorf("tasks are stuck: %q", loop.Stories())
	}
}

// make makes a call on both disks.
func (x *comparison) make(t *task.Task, one call) {
	wasHung := x.inner.finish != nil
	var got error
	if one.waits {
		t.Loop().Spawn(one.name, func(t *task.Task) { suite.MustSucceed(one.run(&x.guarded, t)) })
	} else {
		got = one.run(&x.guarded, t)
	}
	isHung := x.inner.finish != nil
	if isHung && (errors.Is(got, env.ErrHung) || errors.Is(got, env.ErrCold)) {
		if one.partial && !wasHung {
			suite.MustSucceed(one.run(&x.model, t))
		}
		return
	}
	want := one.run(&x.model, t)
	x.doomed = isHung && got == nil && want != nil
	if !x.doomed && fmt.Sprint(got) != fmt.Sprint(want) {
		x.c.Errorf("%s returns %v, want %v", one.name, got, want)
	}
	x.compareBuffers()
}

func (x *comparison) compareBuffers() {
	if !bytes.Equal(x.guarded.buffer, x.model.buffer) {
		x.c.Errorf("the caller's buffer has %q, want %q", x.guarded.buffer, x.model.buffer)
	}
}

func (x *comparison) finish(t *task.Task) {
	suite.MustSucceed(x.guarded.file.Close())
	for x.inner.finish != nil {
		x.inner.thaw(t)
	}
	t.Sleep(time.Millisecond)
	x.inner.armed = false
	x.compareBuffers()
	if _, err := x.guarded.disk.List(""); errors.Is(err, env.ErrIO) != x.doomed {
		x.c.Errorf("List returns %v; a queued call has failed: %v", err, x.doomed)
	}
	if got, want := describe(x.inner.Disk), describe(x.model.disk.(*disktest.Disk)); got != want {
		x.c.Errorf("the disk has %s, want %s", got, want)
	}
	if open := x.inner.Handles(); len(open) > 0 {
		x.c.Errorf("%q are still open", open)
	}
}

func describe(d *disktest.Disk) string {
	durable := d.PowerLoss(func(int) int { return 0 })
	return fmt.Sprintf("%q, and durably %q", contents(d), contents(durable))
}

func contents(d *disktest.Disk) map[string]string {
	all := map[string]string{}
	for _, e := range suite.Must(d.List("")) {
		all[e.Name] = "a directory"
		if !e.Dir {
			all[e.Name] = string(suite.Must(d.Bytes(e.Name)))
		}
	}
	return all
}
