package fetch

import (
	"time"

	"odradek/core/assert"
	"odradek/core/wire"
)

// A consumer's long poll is charged to its application, unless it is narrow. A poll that does not
// fit responds at once, and its connection is muted for up to pollBackoff, so that the client does
// not spin.
//
// A charged poll releases its frame, so that long polls do not use up the memory for requests.

const (
	// narrowEntries is the number of partitions up to which a poll may always wait.
	narrowEntries = 32
	// entryBytes is the memory for one partition of a fetch, with its request, response and watch.
	entryBytes = 576
	// copiedBodyMin is the size from which a request is parsed from a copy of its frame.
	copiedBodyMin = 2 << 10
	// pollBackoff is the default of fetch.max.wait.ms.
	pollBackoff = 500 * time.Millisecond
)

// chargePoll charges the memory that the fetch holds while it waits, and reports whether there was
// enough. No leg may be running.
func (f *fetch) chargePoll() bool {
	if cap(f.entries) <= narrowEntries || f.isFollower() {
		return true
	}
	memory := f.handler.pollMemory
	owner := f.charge.Owner
	bytes := int64(cap(f.entries)*entryBytes + len(f.raw.Body))
	switch {
	case bytes <= f.charge.Bytes():
	case len(f.entries) <= narrowEntries && !memory.Fits(owner, bytes):
		f.dropBuffers() // their size is left over from an earlier request
	case memory.Admits(owner, bytes):
		memory.Set(&f.charge, bytes)
		if f.copiesBody() {
			f.releaseFrame()
		}
	default:
		return false
	}
	return true
}

// copiesBody reports whether the request is parsed from a copy, and so can release its frame.
func (f *fetch) copiesBody() bool { return len(f.raw.Body) >= copiedBodyMin }

// backOff mutes the connection of a fetch that has no memory to wait.
func (f *fetch) backOff() {
	now := f.handler.World.Loop.Now()
	f.ticket.Session.BackOff(min(f.poll.deadline, now.Plus(pollBackoff)))
}

// shed frees the memory of a fetch without entries, apart from its encoded request.
func (f *fetch) shed() {
	f.donate()
	f.dropBuffers()
	f.handler.pollMemory.Set(&f.charge, min(f.charge.Bytes(), int64(len(f.raw.Body))))
}

// dropBuffers frees the spare capacity of the entries, and the parsed partitions; see reparse.
func (f *fetch) dropBuffers() {
	f.entries = append([]fetchEntry(nil), f.entries...)
	f.names = append([]fetchName(nil), f.names...)
	for i := range f.legs {
		f.legs[i].entries = append([]int(nil), f.legs[i].entries...)
	}
	f.reply = reply{}
	f.request = wire.FetchRequest{ReplicaID: f.request.ReplicaID, MinBytes: f.request.MinBytes,
		MaxWaitMillis: f.request.MaxWaitMillis, IsolationLevel: f.request.IsolationLevel}
}

// reparse restores the request's partitions if dropBuffers has freed them.
func (f *fetch) reparse(r runner) {
	if f.request.Entries() < f.counts.requested {
		err := f.parse(r)
		assert.That(err == nil, "a request that was valid stays valid")
	}
}
