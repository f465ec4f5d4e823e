package fetch

import "slices"

// fetchLeg is the part of a fetch for one shard. That shard owns the leg and its entries until it
// returns the leg.
type fetchLeg struct {
	fetch   *fetch
	shard   int
	handler *Handler
	entries []int
	limits  fetchLimits
	copies  copyBuffer
	// checkedBytesMax is the size up to which copies takes checked records.
	checkedBytesMax int64
	// rereadFrom is the index of the first entry to reread with a lower size limit; see fetch.shrink.
	// It is 0 if there is nothing to reread, because entry 0 is never reread.
	rereadFrom int
	// barrier is set if the leg runs even without entries; see fetch.beginBarrier.
	barrier bool
	// parks is set if the leg waits on its shard when its first read finds nothing.
	parks bool
	// asleep is set while the leg is parked and has not been woken. Only the leg's shard ever uses it.
	asleep bool
	// remote watches the partitions of another shard's leg while the fetch waits.
	remote *remoteWatch
}

func (leg *fetchLeg) isNeeded() bool { return len(leg.entries) > 0 || leg.barrier }

// isLocal reports whether the connection's shard owns the leg's partitions.
func (leg *fetchLeg) isLocal() bool { return leg.shard == leg.fetch.handler.Index() }

// isOnlyLeg reports whether the fetch needs no other leg.
func (leg *fetchLeg) isOnlyLeg() bool {
	for i := range leg.fetch.legs {
		other := &leg.fetch.legs[i]
		if other != leg && other.isNeeded() {
			return false
		}
	}
	return true
}

// dispatch passes a leg to its shard. The leg is pending until it calls fetch.legReturned.
func (leg *fetchLeg) dispatch() {
	h := leg.fetch.handler
	leg.fetch.pendingLegs++
	if leg.isLocal() {
		leg.begin(h)
		return
	}
	h.sendEvents(leg.shard)
	h.World.Shards.Send(leg.shard, leg)
}

// receiveLeg takes over a leg that another shard has dispatched.
func (h *Handler) receiveLeg(leg *fetchLeg) {
	direct := leg.fetch.isFollower() || h.takeDirect(len(leg.entries))
	if direct {
		h.beginRemote(leg)
		return
	}
	leg.handler = h
	leg.parks = false // a recall that arrives before the read would be lost
	leg.readInTask()
}

// beginRemote begins the leg of another shard's fetch, and charges it to the request time quota.
func (h *Handler) beginRemote(leg *fetchLeg) {
	h.quotas.Timed(leg.fetch.raw.TimeQuota, func() { leg.begin(h) })
}

// begin starts a leg on the shard that owns its partitions.
func (leg *fetchLeg) begin(h *Handler) {
	leg.handler = h
	if h.isWide(len(leg.entries)) {
		leg.readInTask()
	} else {
		leg.readEntries(inline{})
	}
}

// readEntries reads each entry without waiting for the disk, and then passes the leg on.
func (leg *fetchLeg) readEntries(r runner) {
	h := leg.handler
	parks := leg.parks
	leg.parks = false
	cold := false
	left := leg.limits
	left.copies = &leg.copies
	for _, i := range leg.unsettled() {
		e := &leg.fetch.entries[i]
		if leg.rereadFrom > 0 {
			leg.unread(e)
		}
		hosted := leg.partitionOf(e)
		if hosted == nil {
			e.outcome = failedFetch(h.partitions.AbsentCode(e.id))
			continue
		}
		e.outcome.cold = hosted.read(e, left, leg.mayBeFirst(&left))
		if h.World.Verifies {
			e.auditRead(hosted.Hosted, &leg.limits)
		}
		if e.outcome.copied != nil { // remote records; see copy.go
			left.bytesLeft = min(left.bytesLeft, h.copiedPerLeg)
		}
		left.bytesLeft -= e.outcome.bytes()
		cold = cold || e.outcome.cold != notCold
		r.paceRead(&e.outcome)
	}

	switch {
	case cold:
		leg.pin()
		h.World.Loop.SpawnIn(leg.fetch.class, "cold fetch", leg.readCold)
	case parks && !leg.hasResult():
		leg.park()
	default:
		leg.finish()
	}
}

// unsettled returns the entries to read: all of them, or those from rereadFrom on.
func (leg *fetchLeg) unsettled() []int {
	from, _ := slices.BinarySearch(leg.entries, leg.rereadFrom)
	return leg.entries[from:]
}

// mayBeFirst reports whether the next records may be the first of the response, whose first batch
// may exceed the size limits. left is what remains of the leg's limits.
func (leg *fetchLeg) mayBeFirst(left *fetchLimits) bool {
	return leg.rereadFrom == 0 && left.bytesLeft == leg.limits.bytesLeft
}

// partitionOf returns the partition of an entry, or nil if it is not open.
func (leg *fetchLeg) partitionOf(e *fetchEntry) *partition {
	hosted := e.local
	if hosted == nil {
		hosted = leg.handler.get(e.id)
	}
	if hosted == nil || hosted.Retired {
		return nil
	}
	return hosted
}

// finish returns the leg to the connection's shard. If the response must wait for another shard, it
// first pins the records' files, so that retention or compaction cannot close them in the meantime.
func (leg *fetchLeg) finish() {
	origin := leg.fetch.handler
	leg.rereadFrom = 0
	if !leg.isOnlyLocalLeg() {
		leg.pin()
	}
	if leg.handler == origin {
		leg.fetch.legReturned()
		return
	}
	leg.handler.sendEvents(origin.Index())
	leg.handler.World.Shards.Send(origin.Index(), legDone{leg})
}

// isOnlyLocalLeg reports whether this is the only leg and runs on the connection's shard.
func (leg *fetchLeg) isOnlyLocalLeg() bool {
	return leg.isOnlyLeg() && leg.handler == leg.fetch.handler
}

// legDone returns a leg to the connection's shard.
type legDone struct{ leg *fetchLeg }

func (m legDone) apply(*Handler) { m.leg.fetch.legReturned() }

// pin keeps the leg's segment files open until the records are sent.
func (leg *fetchLeg) pin() {
	for _, i := range leg.entries {
		leg.fetch.entries[i].outcome.pin()
	}
}

// releaseRecords unpins the files that the legs have pinned, and takes back their buffers.
func (f *fetch) releaseRecords() {
	for i := range f.entries {
		f.entries[i].outcome.unpin()
		f.entries[i].outcome.buffered = nil
	}
	for i := range f.legs {
		f.handler.copyPool.take(&f.legs[i].copies)
	}
}
