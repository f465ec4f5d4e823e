package remote

import (
	"cmp"
	"errors"
	"slices"

	"odradek/core/kafka"
	"odradek/core/task"
)

// A manifest stays small however many segments it has, because runs of entries of one level move
// into a page of the next level. With pages of 3 entries, and digits for levels:
//
//	0 0 0 0     ->  0 1
//	0 1 1 1     ->  0 2
//	0 2 1 0 0       has 1 + 9 + 3 + 2 segments

const (
	// DefaultPageEntries gives three levels of pages for 2 TiB of full segments.
	DefaultPageEntries = 64
	// cachedPagesMax bounds a Bucket's cache to about 2 MiB.
	cachedPagesMax = 256
)

// fold moves the last entries into a page for as long as they fill one.
func (b *Bucket) fold(t *task.Task, next *Manifest) error {
	for size := cmp.Or(b.PageEntries, DefaultPageEntries); len(next.Entries) > size; {
		at := len(next.Entries) - size
		run := slices.Clone(next.Entries[at:])
		if slices.ContainsFunc(run, func(e Entry) bool { return e.Level != run[0].Level }) {
			break
		}
		page := total(run)
		page.Writer, page.Random, page.Level = next.Writer, b.Random.Uint64(), run[0].Level+1
		key := next.Key(page.Name)
		if err := b.put(t, key, encodeDocument(key, 0, run)); err != nil {
			return err
		}
		b.pages.add(key, run)
		next.Entries = append(next.Entries[:at], page)
	}
	return nil
}

// page returns the entries of a page, which the caller must not modify.
func (b *Bucket) page(t *task.Task, m *Manifest, e Entry) ([]Entry, error) {
	key := m.Key(e.Name)
	entries, ok := b.pages.entries[key]
	if ok {
		return entries, nil
	}
	if _, err := b.Read(t, key, &entries); err != nil {
		return nil, err
	}
	err := checkEntries(entries, e.Base, e.End)
	loops := slices.ContainsFunc(entries, func(one Entry) bool { return one.Level >= e.Level })
	if err != nil || loops {
		return nil, wrap("read", key, errors.Join(ErrCorrupt, err))
	}
	b.pages.add(key, entries)
	return entries, nil
}

// pageCache keeps the pages that were added last.
type pageCache struct {
	entries map[string][]Entry
	keys    []string
}

func (c *pageCache) add(key string, entries []Entry) {
	if c.entries == nil {
		c.entries = map[string][]Entry{}
	}
	if len(c.keys) == cachedPagesMax {
		delete(c.entries, c.keys[0])
		c.keys = c.keys[1:]
	}
	c.entries[key], c.keys = entries, append(c.keys, key)
}

// Step is a visitor's decision about an entry.
type Step uint8

const (
	// Enter continues with a page's entries, or with the entry after a segment.
	Enter Step = iota
	// Skip continues after the entry, without reading it if it is a page.
	Skip
	// Stop ends the walk.
	Stop
)

// Walk visits the entries that end after an offset, in order, each page before its entries. It
// fails with env.ErrNotExist if a page is lost, or if the manifest is outdated.
func (b *Bucket) Walk(t *task.Task, m *Manifest, from kafka.Offset, visit func(Entry) Step) error {
	_, err := b.walk(t, m, m.Entries, from, visit)
	return err
}

func (b *Bucket) walk(t *task.Task, m *Manifest, entries []Entry, from kafka.Offset,
	visit func(Entry) Step) (stopped bool, _ error) {
	for _, e := range entries {
		if e.End <= from {
			continue
		}
		step := visit(e)
		if step == Stop {
			return true, nil
		} else if step == Skip || e.Level == 0 {
			continue
		}
		inner, err := b.page(t, m, e)
		if err == nil {
			stopped, err = b.walk(t, m, inner, from, visit)
		}
		if stopped || err != nil {
			return stopped, err
		}
	}
	return false, nil
}

// Segments returns up to count segments, starting with the first that ends after an offset. If it
// cannot read a page, it returns the segments before that page and an error.
func (b *Bucket) Segments(t *task.Task, m *Manifest, from kafka.Offset, count int) (
	found []Entry, err error) {
	err = b.Walk(t, m, from, func(e Entry) Step {
		if e.Level == 0 {
			if found = append(found, e); len(found) == count {
				return Stop
			}
		}
		return Enter
	})
	return found, err
}
