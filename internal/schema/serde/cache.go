package serde

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"odradek/internal/schema"
)

const (
	refreshInterval = time.Minute
	// cacheBytesMax bounds the cached schema texts. Their parsed forms are about ten times larger.
	cacheBytesMax = 16 << 20
	slotBytes     = 256 // the cost of a slot without a text
)

// ErrUnparsable means that a registry has a schema which package formats rejects.
var ErrUnparsable = errors.New("the registry's schema cannot be parsed")

// key is a lookup: by writer, by version, or else by identifier.
type key struct {
	subject string
	identifier
	origin  Origin
	version int
	writer  *Writer
}

type slot struct {
	entry   *Entry
	err     error
	expires time.Time
	loading chan struct{} // closed when the running lookup ends; nil if there is none
}

// cache runs one lookup at a time for each key. When it is full, it is emptied.
type cache struct {
	Options
	mutex sync.Mutex
	slots map[key]slot
	bytes int
}

func (c *cache) get(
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
		cached.expires = time.Time{}
		s.cache.slots[k] = cached
	}
}

// claim returns the slot of k, and whether the caller must load it.
func (c *cache) claim(k key) (slot, bool) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	s, ok := c.slots[k]
	if ok && (s.loading != nil || c.Now().Before(s.expires)) {
		return s, false
	}
	if c.slots == nil || !ok && c.bytes > cacheBytesMax {
		c.slots, c.bytes = map[key]slot{}, 0
	}
	if !ok {
		c.bytes += slotBytes + len(k.subject)
	}
	s.loading = make(chan struct{})
	c.slots[k] = s
	return s, true
}

// settle stores the result of a lookup that replaces old.
func (c *cache) settle(k key, old slot, entry *Entry, err error, cancelled bool) slot {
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
		ttl = c.MissTTL
	}
	if entry != nil && entry != old.entry {
		c.bytes += len(entry.source.Text)
		for _, imported := range entry.source.Imports {
			c.bytes += len(imported.Text)
		}
	}
	c.slots[k] = slot{entry: entry, err: err, expires: c.Now().Add(ttl)}
	return c.slots[k]
}
