package enumerate

import (
	"odradek/core/env"
	"odradek/core/task"
)

// Disk returns a disk whose calls are steps of the process.
func (p *Process) Disk(inner env.Disk) env.Disk { return &disk{inner, p} }

// OpenFiles returns the names under which the process has opened the files that it has not closed.
func (p *Process) OpenFiles() (names []string) {
	for _, f := range p.files {
		names = append(names, f.Name())
	}
	return names
}

// do makes a call that does not block, unless its step fails.
func (p *Process) do(verb Verb, name string, call func() error) error {
	if err := p.step(verb, name).Err; err != nil {
		return err
	}
	return call()
}

// flush makes a durable call. It holds the step afterwards, so that the call does not cover what
// another request writes meanwhile.
func (p *Process) flush(t *task.Task, verb Verb, name string, call func() error) error {
	outcome := p.step(verb, name)
	if outcome.Err != nil {
		t.Yield()
		return outcome.Err
	}
	err := call()
	p.hold(t, outcome)
	return err
}

// await is a step that is held before its call, which then sees the effects of another request.
func (p *Process) await(t *task.Task, verb Verb, name string) error {
	outcome := p.step(verb, name)
	p.hold(t, outcome)
	return outcome.Err
}

type disk struct {
	env.Disk
	process *Process
}

// Create implements env.Disk.
func (d *disk) Create(name string) (env.File, error) { return d.open(Create, name, d.Disk.Create) }

// Open implements env.Disk.
func (d *disk) Open(name string) (env.File, error) { return d.open(Open, name, d.Disk.Open) }

func (d *disk) open(verb Verb, name string, call func(string) (env.File, error)) (env.File, error) {
	if err := d.process.step(verb, name).Err; err != nil {
		return nil, err
	}
	inner, err := call(name)
	if err != nil {
		return nil, err
	}
	f := &file{inner, d.process}
	d.process.files = append(d.process.files, f)
	return f, nil
}

// Rename implements env.Disk.
func (d *disk) Rename(from, to string) error {
	return d.process.do(Rename, from, func() error { return d.Disk.Rename(from, to) })
}

// Remove implements env.Disk.
func (d *disk) Remove(name string) error {
	return d.process.do(Remove, name, func() error { return d.Disk.Remove(name) })
}

// MakeDir implements env.Disk.
func (d *disk) MakeDir(name string) error {
	return d.process.do(MakeDir, name, func() error { return d.Disk.MakeDir(name) })
}

// List implements env.Disk.
func (d *disk) List(dir string) ([]env.Entry, error) {
	if err := d.process.step(List, dir).Err; err != nil {
		return nil, err
	}
	return d.Disk.List(dir)
}

// SyncDir implements env.Disk.
func (d *disk) SyncDir(t *task.Task, dir string) error {
	return d.process.flush(t, SyncDir, dir, func() error { return d.Disk.SyncDir(t, dir) })
}

// Full implements env.Disk.
func (d *disk) Full() bool {
	lacksSpace := d.process.isShort() && d.process.shortage.err == env.ErrNoSpace
	return lacksSpace || d.Disk.Full()
}
