package fetch

import (
	"slices"
	"time"

	"odradek/core/shard"
	"odradek/core/wire"
)

const (
	// spareListsMax is the number of entry lists that a shard keeps.
	spareListsMax = 4
	// spareLifetime is how long the spares outlive the last wide fetch.
	spareLifetime = 2 * time.Second
)

// spares passes large buffers from one wide fetch to the next. Such fetches are too large for the
// pool, and their garbage would otherwise make the collector delay every client.
type spares struct {
	request  wire.FetchRequest
	response wire.FetchResponse
	// lists are empty, and the newest is last.
	lists []entryList
}

type entryList struct {
	entries []fetchEntry
	names   []fetchName
}

// borrowRequest gives the spare request to a fetch that is about to parse a body of similar size.
func (f *fetch) borrowRequest() {
	if len(f.raw.Body) < copiedBodyMin || cap(f.entries) > wideEntries {
		return
	}
	s := &f.handler.spares
	if s.request.Entries() <= len(f.raw.Body)/8 { // a partition has at least 16 bytes
		f.request = s.request
		s.request = wire.FetchRequest{}
	}
}

// growEntries makes room in a fetch without entries.
func (f *fetch) growEntries(r runner, count int) {
	if count <= cap(f.entries) {
		return
	}
	s := &f.handler.spares
	for i, list := range s.lists {
		if count <= cap(list.entries) && cap(list.entries) <= 2*count {
			f.entries, f.names = list.entries, list.names
			s.lists = slices.Delete(s.lists, i, i+1)
			return
		}
	}
	f.names = reserve(r, f.handler, f.names, count)
	f.entries = reserve(r, f.handler, f.entries, count)
}

// borrowResponse gives the spare response to a fetch that will not be pooled.
func (f *fetch) borrowResponse() {
	if cap(f.entries) > shard.PooledEntriesMax {
		s := &f.handler.spares
		f.reply.response = s.response
		s.response = wire.FetchResponse{}
	}
}

// donate keeps the large buffers of a fetch without entries, which must not use them again.
func (f *fetch) donate() {
	h := f.handler
	s := &h.spares
	if max(f.counts.requested, cap(f.entries)) <= wideEntries {
		return
	}
	h.dropSpares.Set(h.World.Loop.Now().Plus(spareLifetime))
	if f.request.Entries() > wideEntries {
		s.request = f.request
	}
	if cap(f.entries) <= wideEntries {
		return
	}
	if len(f.reply.response.Topics) > 0 {
		s.response = f.reply.response
	}
	if cap(f.entries)*entryBytes > h.MemoryShare(gateDivisor, gateBytes) {
		s.lists = nil // a fetch of this size runs alone
	} else if len(s.lists) == spareListsMax {
		s.lists = slices.Delete(s.lists, 0, 1)
	}
	s.lists = append(s.lists, entryList{f.entries, f.names})
}
