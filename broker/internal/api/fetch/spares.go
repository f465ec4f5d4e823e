package fetch

import (
	"slices"
	"time"

	"odradek/core/shard"
	"odradek/core/task"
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

// parse decodes the request, on a worker thread if it is large and t is not nil.
func (f *fetch) parse(t *task.Task) error {
	if len(f.raw.Body) >= copiedBodyMin && cap(f.entries) <= wideEntries {
		spare := &f.handler.spares.request
		if spare.Entries() <= len(f.raw.Body)/8 { // a partition has at least 16 bytes
			f.request, *spare = *spare, wire.FetchRequest{}
		}
	}
	if t == nil || !f.hasLargeBody() {
		return f.decode()
	}
	var err error
	f.handler.World.OnWorker(t, func() { err = f.decode() })
	return err
}

func (f *fetch) decode() error {
	if len(f.raw.Body) >= copiedBodyMin && !f.ownsBody {
		f.raw.Body = slices.Clone(f.raw.Body)
		f.ownsBody = true
	}
	return f.request.Parse(f.raw.Header.Version, f.raw.Body)
}

// growEntries makes room in a fetch without entries.
func (f *fetch) growEntries(t *task.Task, count int) {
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
	f.names = reserve(t, f.handler, f.names, count)
	f.entries = reserve(t, f.handler, f.entries, count)
}

// borrowResponse gives the spare response to a fetch that will not be pooled.
func (f *fetch) borrowResponse() {
	if cap(f.entries) > shard.PooledEntriesMax {
		spare := &f.handler.spares.response
		f.response, *spare = *spare, wire.FetchResponse{}
	}
}

// donate keeps the large buffers of a fetch without entries, which must not use them again.
func (f *fetch) donate() {
	h, s := f.handler, &f.handler.spares
	if max(f.requested, cap(f.entries)) <= wideEntries {
		return
	}
	h.dropSpares.Set(h.World.Loop.Now().Plus(spareLifetime))
	if f.request.Entries() > wideEntries {
		s.request = f.request
	}
	if cap(f.entries) <= wideEntries {
		return
	}
	if len(f.response.Topics) > 0 {
		s.response = f.response
	}
	if cap(f.entries)*entryBytes > h.MemoryShare(gateDivisor, gateBytes) {
		s.lists = nil // a fetch of this size runs alone
	} else if len(s.lists) == spareListsMax {
		s.lists = slices.Delete(s.lists, 0, 1)
	}
	s.lists = append(s.lists, entryList{f.entries, f.names})
}
