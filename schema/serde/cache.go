package serde

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"odradek/schema"
)

const (
	refreshInterval = time.Minute
	// cacheBytesMax bounds the memory of a cache. A larger entry is the only one that it keeps.
	cacheBytesMax = 128 << 20
	slotBytes     = 1 << 10 // the cost of a slot without a schema
)

// ErrUnparsable means that a registry has a schema which package formats rejects.
var ErrUnparsable = errors.New("the registry's schema cannot be parsed")

// key is a lookup: by writer, by version, or else by identifier.
type key struct {
	owner   *Options // not the Serde, whose client can have the credentials of an ended session
	subject string
	identifier
	origin  Origin
	version int
	writer  *Writer
}

type slot struct {
	entry   *Entry
	err     error
	bytes   int
	expires time.Time
	loading chan struct{} // closed when the running lookup ends; nil if there is none
}

// Cache holds the lookups of one or more Serdes, none of which sees those of another. It runs one
// lookup at a time for each key. When it is full, it is emptied. The zero value is ready for use.
type Cache struct {
	mutex sync.Mutex
	slots map[key]slot
	bytes int
}

func (c *Cache) get(
	ctx context.Context, k key, load func(old *Entry) (*Entry, error),
) (*Entry, error) {
	for {
		s, mine := c.claim(k)
		switch {
		case mine:
			entry, err := load(s.entry)
			s = c.settle(k, s, entry, err, ctx.Err() != nil)
			return s.entry, s.err
		case s.loading == nil || s.entry != nil:
			return s.entry, s.err
		}
		select {
		case <-s.loading:
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: %w", schema.ErrUnavailable, ctx.Err())
		}
	}
}

// Expire makes each lookup go to the registry again. In an outage, the cached results stay in use.
func (s *Serde) Expire() {
	s.cache.mutex.Lock()
	defer s.cache.mutex.Unlock()
	for k, cached := range s.cache.slots {
		if k.owner == s.options {
			cached.expires = time.Time{}
			s.cache.slots[k] = cached
		}
	}
}

// claim returns the slot of k, and whether the caller must load it.
func (c *Cache) claim(k key) (slot, bool) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	s, ok := c.slots[k]
	if ok && (s.loading != nil || k.owner.Now().Before(s.expires)) {
		return s, false
	}
	s.loading = make(chan struct{})
	c.put(k, s)
	return s, true
}

// settle stores the result of a lookup that replaces old.
func (c *Cache) settle(k key, old slot, entry *Entry, err error, cancelled bool) slot {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	defer close(old.loading)
	ttl := refreshInterval
	switch {
	case old.entry != nil && errors.Is(err, schema.ErrUnavailable):
		entry, err = old.entry, nil
	case cancelled && err != nil:
		ttl = 0
	case err != nil && !errors.Is(err, ErrUnparsable):
		ttl = k.owner.MissTTL
	}
	s := slot{entry: entry, err: err, bytes: slotBytes + len(k.subject),
		expires: k.owner.Now().Add(ttl)}
	if err != nil {
		s.bytes += len(err.Error())
	} else {
		s.bytes += entry.MemoryBytes()
	}
	c.put(k, s)
	return s
}

func (c *Cache) put(k key, s slot) {
	growth := s.bytes - c.slots[k].bytes
	c.bytes += growth
	if c.slots == nil || (growth > 0 && c.bytes > cacheBytesMax) {
		c.slots = map[key]slot{}
		c.bytes = s.bytes
	}
	c.slots[k] = s
}

// MemoryBytes estimates the memory that an entry keeps alive.
func (e *Entry) MemoryBytes() int {
	bytes := e.Schema.MemoryBytes() + len(e.Text) + len(e.Metadata) + len(e.RuleSet)
	for _, imported := range e.source.Imports {
		bytes += len(imported.Text)
	}
	return bytes
}
