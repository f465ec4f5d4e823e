package store

import "bytes"

// lookaheadMax is the number of dirty entries that a scan takes per index search.
const lookaheadMax = 16

// Visitor receives an entry and reports whether to continue. The slices are
// read-only, and valid until it returns.
type Visitor = func(key, value []byte, timestamp int64) bool

// Range visits the keys in [from, to) in ascending order. A nil bound is
// unlimited. The visitor may read, scan and write the store, and the scan sees
// writes to keys that it has not reached yet.
//
// A scan steps over deleted keys one by one, so a caller that consumes a queue
// should start after the keys that it has deleted.
func (s *Store) Range(from, to []byte, visit Visitor) { s.scan(from, to, false, visit) }

// ReverseRange is Range in descending order.
func (s *Store) ReverseRange(from, to []byte, visit Visitor) { s.scan(from, to, true, visit) }

// scan merges the dirty entries with the backend's entries.
type scan struct {
	store    *Store
	bounds   []byte // copy of from and to, since the visitor may modify the caller's slices
	from, to []byte
	reverse  bool
	visit    Visitor
	stopped  bool

	ahead      []*entry // the next dirty entries; a slice of lookahead
	lookahead  [lookaheadMax]*entry
	more       bool // there may be more dirty entries after those in ahead
	dirtyCount int  // len(store.dirty) when ahead was filled

	onBackend func(key, stamped []byte) bool // c.merge, bound once to avoid an allocation
}

func (s *Store) scan(from, to []byte, reverse bool, visit Visitor) {
	var c *scan
	if n := len(s.scans) - 1; n >= 0 {
		c, s.scans = s.scans[n], s.scans[:n]
	} else {
		c = &scan{store: s, bounds: []byte{}}
		c.onBackend = c.merge
	}
	c.bounds = append(append(c.bounds[:0], from...), to...)
	c.from, c.to = c.bounds[:len(from)], nil
	if to != nil {
		c.to = c.bounds[len(from):]
	}
	c.reverse, c.visit, c.stopped = reverse, visit, false
	if reverse {
		c.seek(c.to, to == nil)
	} else {
		c.seek(c.from, true)
	}
	s.fail(s.backend.Range(c.from, c.to, reverse, c.onBackend))
	for !c.stopped && len(c.ahead) > 0 {
		c.emitDirty()
	}
	s.scans = append(s.scans, c)
}

// seek fills ahead with the dirty entries from key on.
func (c *scan) seek(key []byte, inclusive bool) {
	c.ahead, c.more, c.dirtyCount = c.lookahead[:0], false, len(c.store.dirty)
	c.store.index.update(c.store.dirty)
	c.store.index.walk(key, c.reverse, func(e *entry) bool {
		if !inclusive && len(c.ahead) == 0 && bytes.Equal(e.key, key) {
			return true
		}
		if c.reverse && bytes.Compare(e.key, c.from) < 0 ||
			!c.reverse && c.to != nil && bytes.Compare(e.key, c.to) >= 0 {
			return false
		}
		c.ahead = append(c.ahead, e)
		c.more = len(c.ahead) == lookaheadMax
		return !c.more
	})
}

// merge emits the dirty entries that precede an entry of the backend, and then
// that entry or its replacement.
func (c *scan) merge(key, stamped []byte) bool {
	for len(c.ahead) > 0 {
		order := bytes.Compare(c.ahead[0].key, key)
		if order != 0 && (order < 0) == c.reverse {
			break
		}
		if c.emitDirty(); c.stopped || order == 0 {
			return !c.stopped
		}
	}
	if key == nil {
		key = []byte{} // the empty key, not an unlimited bound
	}
	c.emit(key, stamped)
	c.refill(key)
	return !c.stopped
}

func (c *scan) emitDirty() {
	e := c.ahead[0]
	c.ahead = c.ahead[1:]
	if e.present {
		c.emit(e.key, e.stamped)
	}
	c.refill(e.key)
}

func (c *scan) emit(key, stamped []byte) {
	if value, timestamp := unstamp(stamped); !c.store.hides(timestamp) {
		c.stopped = !c.visit(key[:len(key):len(key)], value, timestamp)
	}
}

// refill reloads c.ahead with the dirty entries after key, if c.ahead is used up or the visitor has
// written new keys.
func (c *scan) refill(key []byte) {
	if !c.stopped && (len(c.ahead) == 0 && c.more || c.dirtyCount != len(c.store.dirty)) {
		c.seek(key, false)
	}
}
