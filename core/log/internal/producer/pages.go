package producer

import (
	"cmp"
	"slices"
	"sort"

	"odradek/core/kafka"
)

// Most producers in a large table are idle, so entries are stored packed, in pages that are sorted
// by producer ID. Clones share pages, and copy one before they change it. The few producers that
// write continuously also have an unpacked, hot entry, which overrides the packed one.

const (
	// pageBytesMax bounds the bytes that a lookup scans and that an update moves.
	pageBytesMax = 1024
	// hotEntriesMax bounds the hot entries of a table.
	hotEntriesMax = 64
	// Estimated heap sizes. A page's overhead includes its share of the list's spare capacity.
	pageOverheadBytes    = 64
	hotEntryBytes        = 256
	openTransactionBytes = 32
)

// page is a non-empty run of packed entries.
type page struct {
	bytes []byte
	// last is the highest producer ID.
	last kafka.ProducerID
	// shared is set if bytes must not be changed.
	shared bool
}

// MemoryBytes estimates the memory that the table needs. Pages count twice, because a snapshot, a
// truncation or a recovery can hold a second version of each.
func (tb *Table) MemoryBytes() int64 {
	return int64(2*tb.packedBytes + pageOverheadBytes*len(tb.pages) + hotEntryBytes*len(tb.hot) +
		openTransactionBytes*len(tb.transactions.open))
}

// pageFrom returns the index of the first page with an ID that is at least id, or len(tb.pages).
func (tb *Table) pageFrom(id kafka.ProducerID) int {
	return sort.Search(len(tb.pages), func(i int) bool { return tb.pages[i].last >= id })
}

// locate returns the range of a producer's entry, or the empty range where it belongs.
func (g *page) locate(id kafka.ProducerID) (from, end int) {
	if id > g.last {
		return len(g.bytes), len(g.bytes)
	}
	for {
		found, size := peek(g.bytes[from:])
		if found == id {
			return from, from + size
		}
		if found > id {
			return from, from
		}
		from += size
	}
}

// packedOf returns a producer's packed entry, which is empty if it has none.
func (tb *Table) packedOf(id kafka.ProducerID) []byte {
	i := tb.pageFrom(id)
	if i == len(tb.pages) {
		return nil
	}
	from, end := tb.pages[i].locate(id)
	return tb.pages[i].bytes[from:end]
}

// Has reports whether the table has an entry for a producer.
func (tb *Table) Has(id kafka.ProducerID) bool {
	return tb.hotByID[id] != nil || len(tb.packedOf(id)) > 0
}

// find returns a producer's entry, or nil. Unless the entry is hot, it is unpacked into scratch.
// Pass it to store after a change.
func (tb *Table) find(id kafka.ProducerID, scratch *entry) *entry {
	if p := tb.hotByID[id]; p != nil {
		return p
	}
	if scratch.unpack(tb.packedOf(id)) == 0 {
		return nil
	}
	return scratch
}

// get is like find, but returns a new entry instead of nil.
func (tb *Table) get(id kafka.ProducerID, scratch *entry) *entry {
	if p := tb.find(id, scratch); p != nil {
		return p
	}
	*scratch = newEntry(id)
	return scratch
}

// all iterates over the entries in ID order. An entry is valid until the next one. The table must
// not change meanwhile.
func (tb *Table) all(yield func(*entry) bool) {
	var scratch entry
	for i := range tb.pages {
		for rest := tb.pages[i].bytes; len(rest) > 0; {
			rest = rest[scratch.unpack(rest):]
			if !yield(cmp.Or(tb.hotByID[scratch.id], &scratch)) {
				return
			}
		}
	}
}

// store saves a result of find or get.
func (tb *Table) store(p *entry) {
	if !p.hot {
		tb.put(p)
	}
}

// storeBusy is store for a known producer that is likely to write again.
func (tb *Table) storeBusy(p *entry) {
	if p.hot || len(tb.hot) == hotEntriesMax {
		tb.store(p)
		return
	}
	if tb.hotByID == nil {
		tb.hotByID = map[kafka.ProducerID]*entry{}
	}
	unpacked := *p
	unpacked.hot = true
	tb.hotByID[p.id] = &unpacked
	tb.hot = append(tb.hot, &unpacked)
}

// PackAll packs the hot entries, which makes room for the producers that are busy now.
func (tb *Table) PackAll() {
	for _, p := range tb.hot {
		tb.put(p)
	}
	tb.hot, tb.hotByID = nil, nil
}

// put adds or replaces a packed entry.
func (tb *Table) put(p *entry) {
	var buffer [packedBytesMax]byte
	packed := p.pack(buffer[:0])
	i := tb.pageFrom(p.id)
	if i == len(tb.pages) {
		tb.pages = appendEntry(tb.pages, p.id, packed)
		tb.packedBytes += len(packed)
		tb.count++
		return
	}
	g := &tb.pages[i]
	from, end := g.locate(p.id)
	if from == end {
		tb.count++
	}
	tb.packedBytes += len(packed) - (end - from)
	g.replace(from, end, packed)
	if len(g.bytes) > pageBytesMax {
		tb.pages = slices.Insert(tb.pages, i, g.splitFront())
	}
}

// appendEntry adds an entry whose ID is above those in pages.
func appendEntry(pages []page, id kafka.ProducerID, packed []byte) []page {
	if len(pages) == 0 {
		pages = append(pages, page{})
	} else if len(pages[len(pages)-1].bytes)+len(packed) > pageBytesMax {
		pages = append(pages, page{bytes: make([]byte, 0, pageBytesMax)})
	}
	g := &pages[len(pages)-1]
	g.replace(len(g.bytes), len(g.bytes), packed)
	g.last = id
	return pages
}

// replace replaces the bytes [from, end).
func (g *page) replace(from, end int, packed []byte) {
	old := g.bytes
	size := len(old) - (end - from) + len(packed)
	if g.shared || size > cap(old) {
		g.bytes = make([]byte, size, size+size/4)
		g.shared = false
		copy(g.bytes, old[:from])
	}
	g.bytes = g.bytes[:size]
	copy(g.bytes[from+len(packed):], old[end:])
	copy(g.bytes[from:], packed)
}

// splitFront removes the first half of a full page, and returns it.
func (g *page) splitFront() (front page) {
	at := 0
	for at < len(g.bytes)/2 {
		id, size := peek(g.bytes[at:])
		front.last = id
		at += size
	}
	front.bytes = slices.Clone(g.bytes[:at])
	g.bytes = slices.Clone(g.bytes[at:])
	return front
}

// Clone returns an independent table. It copies the list of pages, but not their entries.
func (tb *Table) Clone() Table {
	for i := range tb.pages {
		tb.pages[i].shared = true
	}
	clone := *tb
	clone.pages = slices.Clone(tb.pages)
	clone.transactions.open = slices.Clone(tb.transactions.open)
	clone.transactions.ended = slices.Clone(tb.transactions.ended)
	clone.PackAll()
	return clone
}
