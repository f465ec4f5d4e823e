package partitions

import (
	"time"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/replica/storage"
)

// Metadata is applied without waiting for an unresponsive directory. Opening, removing or changing
// the role of a partition in such a directory is detached: it continues in the background, and the
// partition then catches up with the latest image.

// reopenInterval is the interval between checks for a directory that accepts new logs.
const reopenInterval = 250 * time.Millisecond

// fullDiskReopenInterval is the interval between attempts to open partitions on a full disk.
const fullDiskReopenInterval = time.Second

// dirs returns the directories that the partition's log may wait for.
func (h *Hosted) dirs() []*storage.Dir {
	if h.switchesTo != nil {
		return []*storage.Dir{h.Dir, h.switchesTo}
	}
	return []*storage.Dir{h.Dir}
}

// IsUnresponsive reports whether the partition's directory, or the one that it is switching to, is
// unresponsive.
func (h *Hosted) IsUnresponsive() bool {
	return h.Dir.IsUnresponsive() || h.switchesTo != nil && h.switchesTo.IsUnresponsive()
}

// IsBusy reports whether a truncation or a directory switch is blocking role changes.
func (h *Hosted) IsBusy() bool { return h.Truncating || h.switchesTo != nil }

// awaitIdle waits until IsBusy is false.
func (h *Hosted) awaitIdle(t *task.Task) {
	for h.IsBusy() {
		_ = h.truncated.Wait(t, kafka.Never, "a truncation") // cannot fail without a deadline
	}
}

// tryAwaitIdle is like awaitIdle, but stops waiting and returns false if a directory is
// unresponsive. In that case it calls the late callback, if not nil, once the partition is idle.
func (h *Hosted) tryAwaitIdle(t *task.Task, late func(t *task.Task)) bool {
	for h.IsBusy() {
		if !h.table.store.Attempt(t, storage.Step{Name: "await a truncation", Dirs: h.dirs(),
			Work: h.awaitIdle, Late: late}) {
			return false
		}
	}
	return true
}

// mayAssign waits until the partition's role may change. If it returns false, the role change is
// deferred.
func (h *Hosted) mayAssign(t *task.Task) bool {
	if h.roleDeferred {
		return false
	}
	if !h.IsBusy() {
		return true
	}
	h.roleDeferred = !h.tryAwaitIdle(t, func(t *task.Task) {
		h.table.catchUp(t, h.Partition.Topic, func() { h.roleDeferred = false })
	})
	return !h.roleDeferred
}

// catchUp calls prepare and applies the current image to a topic, under the BeginChange lock.
func (tbl *Table) catchUp(t *task.Task, id kafka.TopicID, prepare func()) {
	tbl.BeginChange(t)
	defer tbl.EndChange()
	prepare()
	if topic := tbl.Image.TopicByID(id); topic != nil && !tbl.Stopping {
		tbl.Reopen(t, topic)
		tbl.observer.UpdateFetchers()
	}
}

// dispose retires a partition and calls remove, which deletes its log or sets it aside.
func (tbl *Table) dispose(t *task.Task, h *Hosted, remove func(t *task.Task)) {
	tbl.retire(t, h)
	id := h.Partition
	tbl.detached[id] = true
	if tbl.store.Change(t, storage.Step{Name: "remove a log", Dirs: h.dirs(),
		Work: func(t *task.Task) {
			h.awaitIdle(t)
			remove(t)
		},
		Late: func(t *task.Task) { tbl.catchUp(t, id.Topic, func() { delete(tbl.detached, id) }) },
	}) {
		delete(tbl.detached, id)
	}
}

// adopt receives a log whose creation was detached, that is, finished in the background. It hosts
// the log if the replica is still assigned to this broker, and otherwise removes the log.
func (tbl *Table) adopt(t *task.Task, topic string, id kafka.TopicPartition, l *log.Log,
	dir *storage.Dir) {
	tbl.catchUp(t, id.Topic, func() {
		delete(tbl.detached, id)
		if l == nil || dir.Failed() != nil {
			return
		}
		h := tbl.host(topic, id, l, dir, controller.ViewOf(tbl.Context).TopicConfig(topic))
		tbl.add(id, h)
		tbl.store.Place(id, dir)
		if p := tbl.Image.Partition(id); p == nil || !tbl.HasReplica(id, p) {
			tbl.store.Unplace(id)
			tbl.Drop(t, h)
		}
	})
}

// reopenLater retries the unopened partitions after a delay, once a directory accepts logs.
func (tbl *Table) reopenLater(delay time.Duration) {
	if tbl.reopening {
		return
	}
	tbl.reopening = true
	tbl.World.Loop.Spawn("open partitions when a directory responds", func(t *task.Task) {
		t.Sleep(delay)
		for !tbl.store.AcceptsLogs() {
			t.Sleep(reopenInterval)
		}
		tbl.reopening = false
		tbl.retryUnopened(t)
	})
}

// Switch calls work, which switches a replica to another directory. If a directory is unresponsive,
// Switch returns early and work continues after the caller's EndChange.
func (h *Hosted) Switch(t *task.Task, target *storage.Dir, work func(t *task.Task)) {
	h.switchesTo = target
	h.table.store.Change(t, storage.Step{Name: "switch directories", Dirs: h.dirs(),
		Work: func(t *task.Task) {
			work(t)
			h.switchesTo = nil
			h.truncated.Broadcast()
		}})
}

// IsSwitching reports whether a Switch is running.
func (h *Hosted) IsSwitching() bool { return h.switchesTo != nil }
