package disk

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/internal/schedule"
)

// freeze snapshots the dirty pages and marks them clean. A sync calls it at its start, and persists
// this snapshot regardless of later writes.
func (n *inode) freeze(into []frozenPage) []frozenPage {
	for _, i := range n.dirtyPages {
		into = append(into, frozenPage{i, n.cache[i].hold()})
		n.flags[i] &^= dirty
	}
	n.dirtyPages = n.dirtyPages[:0]
	n.dirtySince = n.disk.scheduler.Now()
	n.syncs++
	return into
}

// settle writes a snapshot from freeze to the platter, the device's durable copy.
func (n *inode) settle(frozen []frozenPage) {
	for _, f := range frozen {
		n.disk.pages.drop(n.platter[f.index])
		n.platter[f.index] = f.page
	}
	n.syncs--
}

// discard drops a snapshot after a failed write. Its pages stay in the cache, marked clean.
func (n *inode) discard(frozen []frozenPage) {
	for _, f := range frozen {
		if n.flags[f.index]&dirty == 0 {
			n.flags[f.index] |= diverged
		}
		n.disk.pages.drop(f.page)
	}
	n.syncs--
}

// settleSize makes the file size durable.
func (n *inode) settleSize(size int64) {
	n.durableSize = size
	if len(n.dirtyPages) == 0 && n.size == size && n.syncs == 0 {
		n.unclean = false
		n.disk.markClean(n)
	}
}

func (d *Disk) markClean(n *inode) {
	for i, other := range d.unclean {
		if other == n {
			last := len(d.unclean) - 1
			copy(d.unclean[i:], d.unclean[i+1:])
			d.unclean[last] = nil
			d.unclean = d.unclean[:last]
			return
		}
	}
}

func (o *operation) finishSync() {
	n := o.file
	if o.fails != nil {
		n.discard(o.frozen)
		n.failures++
		return
	}
	n.store(o.frozen)
	n.settleSize(o.size)
}

// writesUntil returns the completion time of a write that starts now and has the given latency. A
// file's writes complete in order, so a sync covers earlier write-behinds and an old version of a
// page never replaces a newer one.
func (n *inode) writesUntil(takes time.Duration) kafka.Instant {
	n.lastWrite = max(n.lastWrite, n.disk.scheduler.Now().Plus(takes))
	return n.lastWrite
}

// writeBehind is an in-flight StartWriteback.
type writeBehind struct {
	file   *inode
	frozen []frozenPage
	fails  bool
}

// startWriteback starts writing the dirty pages of [first, end).
func (n *inode) startWriteback(first, end int, lane *schedule.Lane) {
	w := &writeBehind{file: n}
	place := &n.kind.places[StartWriteback]
	kept := n.dirtyPages[:0]
	for _, i := range n.dirtyPages {
		if int(i) < first || int(i) >= end {
			kept = append(kept, i)
			continue
		}
		w.frozen = append(w.frozen, frozenPage{i, n.cache[i].hold()})
		n.flags[i] &^= dirty
	}
	n.dirtyPages = kept
	if len(w.frozen) == 0 {
		return
	}
	n.syncs++
	d := n.disk
	if _, w.fails = d.plan.Draw(fault.DiskWritebackError, d.node); w.fails {
		d.plan.Fired(fault.DiskWritebackError)
		d.alarm(fault.DiskWritebackError, n)
	}
	d.writeBehinds = append(d.writeBehinds, w)
	ends := n.writesUntil(d.latency(d.config.Sync, len(w.frozen)))
	d.scheduler.At(ends, schedule.WriteBehind, w, lane, n.number, uint64(first))
	place.Times++
	d.crashDuring(place, ends.Since(d.scheduler.Now()))
}

// Act completes the write-behind.
func (w *writeBehind) Act(*schedule.Event) {
	if !w.file.disk.removeWriteBehind(w) {
		return // a crash has already resolved the write
	}
	if w.fails {
		w.file.discard(w.frozen)
		w.file.failures++
		return
	}
	w.file.store(w.frozen)
	w.file.disk.crashAt(&w.file.kind.places[StartWriteback], After)
}

func (d *Disk) removeWriteBehind(w *writeBehind) bool {
	for i, other := range d.writeBehinds {
		if other == w {
			d.writeBehinds = slices.Delete(d.writeBehinds, i, i+1)
			return true
		}
	}
	return false
}

// finishThrough applies a write-through to the platter and the cache. A failed one applies an
// arbitrary subset of its blocks.
func (o *operation) finishThrough() {
	if o.fails != nil {
		o.tear(o.failure)
		return
	}
	o.file.storeThrough(int(o.position/pageSize), o.data)
	d := o.file.disk
	d.throughs++
	o.file.lastThrough = through{number: d.throughs, ended: d.scheduler.Now(),
		from: o.position, to: o.position + int64(len(o.data))}
}

// through writes one block to the platter and the cache at once.
func (n *inode) through(i int, block []byte) {
	n.grow(i + 1)
	g := n.platter[i]
	if g == nil || g != n.cache[i] || g.holders != 2 {
		if n.cache[i] == nil && i >= n.reserved {
			n.allocate(1)
		}
		n.disk.pages.drop(n.platter[i])
		n.disk.pages.drop(n.cache[i])
		g = n.disk.pages.take()
		n.platter[i], n.cache[i] = g, g.hold()
	}
	copy(g.data[:], block)
	n.flags[i] &^= cold | diverged | bad
	n.durableSize = max(n.durableSize, min(n.size, int64(i+1)*pageSize))
}

// tear writes a subset of a write-through's blocks. value selects none, all, a prefix or a random
// subset.
func (o *operation) tear(value uint64) {
	pick := chance.New(value, "tear")
	blocks := len(o.data) / pageSize
	mode, prefix := pick.Below(4), int(pick.Below(uint64(blocks+1)))
	for i := range blocks {
		written := mode == 1 || mode == 2 && i < prefix || mode == 3 && pick.OneIn(2)
		if written {
			o.file.through(int(o.position/pageSize)+i, o.data[i*pageSize:(i+1)*pageSize])
		}
	}
}

// failedSince returns an error if a failure has not yet been reported through this handle.
func (f *file) failedSince() error {
	if f.node.failures != f.reportedFailures {
		f.reportedFailures = f.node.failures
		return f.mount.disk.injectedError()
	}
	return nil
}
