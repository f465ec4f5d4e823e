package diskguard

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/task"
)

// Disk implements env.Disk for one shard.
type Disk struct {
	env.Disk
	queue
	// free and total are the last result of Space.
	free, total int64
	write       write
	// read is the buffer of the current read that may block.
	read []byte
}

// New returns a Disk that guards disk. The runner may call disk and its files on another thread.
func New(disk env.Disk, loop *task.Loop, runner Runner) *Disk {
	d := &Disk{Disk: disk, queue: queue{loop: loop, runner: runner}}
	d.onReturn, d.write.call = d.returned, d.write.run
	return d
}

// Hung implements env.Disk.
func (d *Disk) Hung() bool { return d.hung }

// CheckFiles implements env.Disk. It finds nothing while the disk is hung, because the
// files do not reflect the queued calls yet.
func (d *Disk) CheckFiles(files []env.WatchedFile, done func(found []error)) {
	if d.unavailable() != nil {
		done(make([]error, len(files)))
		return
	}
	d.Disk.CheckFiles(files, done)
}

// Create implements env.Disk.
func (d *Disk) Create(name string) (env.File, error) {
	var inner env.File
	err := d.try("create", name, func() (err error) {
		inner, err = d.Disk.Create(name)
		return err
	}, func() error { return errors.Join(inner.Close(), d.Disk.Remove(name)) })
	if err != nil {
		return nil, err
	}
	return &file{File: inner, disk: d}, nil
}

// Open implements env.Disk.
func (d *Disk) Open(name string) (env.File, error) {
	var inner env.File
	err := d.try("open", name, func() (err error) {
		inner, err = d.Disk.Open(name)
		return err
	}, func() error { return inner.Close() })
	if err != nil {
		return nil, err
	}
	return &file{File: inner, disk: d}, nil
}

// MakeDir implements env.Disk.
func (d *Disk) MakeDir(name string) error {
	return d.try("create directory", name, func() error { return d.Disk.MakeDir(name) },
		func() error { return d.Disk.Remove(name) })
}

// List implements env.Disk.
func (d *Disk) List(dir string) ([]env.Entry, error) {
	var entries []env.Entry
	err := d.try("list", dir, func() (err error) {
		entries, err = d.Disk.List(dir)
		return err
	}, nil)
	if err != nil {
		return nil, err
	}
	return entries, nil
}

// Space implements env.Disk. While the disk is hung, it returns the result of the last call that
// completed.
func (d *Disk) Space() (free, total int64) {
	var now struct{ free, total int64 }
	if d.unavailable() == nil && d.run(func() { now.free, now.total = d.Disk.Space() }) {
		d.free, d.total = now.free, now.total
	}
	return d.free, d.total
}

// Rename implements env.Disk.
func (d *Disk) Rename(from, to string) error {
	clear(d.removed)
	return d.complete(func() error { return d.Disk.Rename(from, to) }, nil)
}

// Remove implements env.Disk. A queued removal ignores the errors for a missing name and a
// non-empty directory.
func (d *Disk) Remove(name string) error {
	if d.hung {
		if d.removed[name] {
			return d.failed
		}
		d.removed[name] = true
	}
	return d.complete(func() error { return d.Disk.Remove(name) }, func(err error) bool {
		return errors.Is(err, env.ErrNotExist) || errors.Is(err, env.ErrExist)
	})
}

// SyncDir implements env.Disk.
func (d *Disk) SyncDir(t *task.Task, dir string) error {
	if err := d.await(t); err != nil {
		return fmt.Errorf("sync directory %s: %w", dir, err)
	}
	return d.Disk.SyncDir(t, dir)
}
