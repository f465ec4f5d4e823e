package store

import (
	"bytes"
	"hash/maphash" //tidy:allow banned-import the buckets are never iterated
	"slices"
)

const (
	// cacheBytesMax bounds the clean entries that a store keeps after an eviction.
	cacheBytesMax = 1 << 20
	// entryOverheadBytes estimates the memory of an entry besides key and value.
	entryOverheadBytes = 112
	// A buffer is reused only if its capacity is at most twice the needed size plus slackBytesMax.
	slackBytesMax = 64
)

// presence records whether a key is in the backend.
type presence uint8

const (
	unread presence = iota
	absent
	stored
)

func presenceOf(found bool) presence {
	if found {
		return stored
	}
	return absent
}

// entry caches the current state of a key. If it is not dirty and its backend field equals unread,
// the key has not been loaded yet.
type entry struct {
	key     []byte
	stamped []byte // timestamp and value; only a timestamp after Delete
	next    *entry // next entry in the same bucket
	hash    uint32
	hits    uint8 // lookups, halved by each eviction
	backend presence
	present bool
	dirty   bool
	wasPut  bool
	short   [32]byte // holds a short key inline, which saves a CPU cache miss per lookup
}

func (e *entry) bytes() int { return entryOverheadBytes + len(e.key) + len(e.stamped) }

// cache is a hash table that, unlike a Go map, reuses the memory of evicted keys.
// The random seed affects only the buckets, which are never iterated.
type cache struct {
	seed       maphash.Seed
	buckets    []*entry // the length is a power of two
	entries    []*entry // in order of insertion
	free       []*entry // removed by the last eviction
	last       *entry   // the latest result; saves a lookup when a Put follows a Get
	addedBytes int      // bytes added since the last eviction
}

func newCache() cache {
	return cache{seed: maphash.MakeSeed(), buckets: make([]*entry, 8)}
}

// entry finds or adds the entry of key.
func (c *cache) entry(key []byte) *entry {
	if c.last != nil && bytes.Equal(c.last.key, key) {
		return c.last
	}
	hash := uint32(maphash.Bytes(c.seed, key))
	if c.last = c.find(key, hash); c.last == nil {
		c.last = c.add(key, hash)
	} else if c.last.hits < 3 {
		c.last.hits++
	}
	return c.last
}

func (c *cache) find(key []byte, hash uint32) *entry {
	e := *c.bucket(hash)
	for e != nil && (e.hash != hash || !bytes.Equal(e.key, key)) {
		e = e.next
	}
	return e
}

func (c *cache) bucket(hash uint32) **entry { return &c.buckets[hash&uint32(len(c.buckets)-1)] }

func (c *cache) add(key []byte, hash uint32) *entry {
	if 2*len(c.entries) >= len(c.buckets) {
		c.buckets = make([]*entry, 2*len(c.buckets))
		for _, e := range c.entries {
			c.link(e)
		}
	}
	var e *entry
	if n := len(c.free) - 1; n >= 0 {
		e, c.free[n], c.free = c.free[n], nil, c.free[:n]
	} else {
		e = new(entry)
	}
	buffer := e.short[:0]
	if len(key) > len(e.short) {
		buffer = reuse(e.key, len(key))
	}
	*e = entry{stamped: e.stamped[:0], hash: hash}
	e.key = append(buffer, key...)
	c.link(e)
	c.entries = append(c.entries, e)
	c.addedBytes += e.bytes()
	return e
}

func (c *cache) link(e *entry) {
	bucket := c.bucket(e.hash)
	e.next, *bucket = *bucket, e
}

// invalidate makes the next read of a clean key go to the backend.
func (c *cache) invalidate(key []byte) {
	if e := c.find(key, uint32(maphash.Bytes(c.seed, key))); e != nil {
		e.backend, e.present = unread, false
	}
}

// evict keeps the dirty entries, and as many recently reused ones as fit.
func (c *cache) evict() {
	clear(c.buckets)
	clear(c.free)
	c.free, c.last, c.addedBytes = c.free[:0], nil, 0
	keptBytes := 0
	c.entries = slices.DeleteFunc(c.entries, func(e *entry) bool {
		if !e.dirty {
			if e.hits == 0 || keptBytes+e.bytes() > cacheBytesMax {
				e.next, e.stamped = nil, reuse(e.stamped, len(e.stamped))
				c.free = append(c.free, e)
				return true
			}
			keptBytes += e.bytes()
			e.hits /= 2
		}
		c.link(e)
		return false
	})
}

// reuse returns an empty, non-nil slice with capacity for size bytes. It reuses buffer unless that
// is too small or much too large.
func reuse(buffer []byte, size int) []byte {
	if buffer == nil || cap(buffer) < size || cap(buffer) > 2*size+slackBytesMax {
		return make([]byte, 0, (size+15)&^15)
	}
	return buffer[:0]
}
