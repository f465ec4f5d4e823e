//go:build !linux || portable

package diskio

import "odradek/core/task"

// The portable backend has neither io_uring nor direct I/O: every file uses WayCached.

func (d *Disk) openRing() error { return nil }

func (d *Disk) closeRing() {}

func (f *File) chooseWay() { f.way = WayCached }

func (f *File) writeDurably(t *task.Task, p []byte, position int64) error {
	return f.writeOnWorker(t, p, position)
}
