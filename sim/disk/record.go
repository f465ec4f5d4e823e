package disk

import (
	"odradek/core/kafka"
	"odradek/sim/trace"
)

// record adds an instantaneous operation to the run's recording, if there is one. Writes use
// recordWrite.
func (m *Mount) record(what, name string) {
	s := m.disk.scheduler
	if s.Trace.Recording != nil && what != "write" {
		s.Trace.Recording.Operate(trace.DiskOperation{Who: m.lane.Name, What: what, File: name,
			From: s.Now(), Until: s.Now()})
	}
}

// recordWrite records a write to the page cache.
func (f *file) recordWrite(position int64, length int) {
	s := f.mount.disk.scheduler
	if s.Trace.Recording != nil {
		s.Trace.Recording.Operate(trace.DiskOperation{Who: f.mount.lane.Name, What: "write",
			File: f.name, From: s.Now(), Until: s.Now(), Position: position, Bytes: int64(length)})
	}
}

// record records an operation that completes at until.
func (o *operation) record(until kafka.Instant) {
	s := o.mount.disk.scheduler
	if s.Trace.Recording == nil {
		return
	}
	names := [...]string{doSync: "sync", doSyncDir: "sync directory", doThrough: "write through",
		doRead: "read"}
	one := trace.DiskOperation{Who: o.mount.lane.Name, What: names[o.action], From: s.Now(),
		Until: until, Position: o.position, Bytes: int64(len(o.data)), Failed: o.fails != nil}
	if o.file != nil {
		one.File = o.file.label
	}
	if o.action == doSync {
		one.Bytes = int64(len(o.frozen)) * pageSize
	}
	s.Trace.Recording.Operate(one)
}
