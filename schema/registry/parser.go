package registry

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"

	"odradek/schema"
	"odradek/schema/formats"
	"odradek/schema/registry/state"
)

const (
	// parsedBytesMax bounds the memory of one generation of parsed schemas.
	parsedBytesMax = 32 << 20
	entryBytes     = 512 // the cost of an entry without its schema or error
	printsMax      = 50_000
	// admittedMax bounds the requests that hold parsed schemas, which the cache may have dropped.
	// Each holds its own and one other, and compares them.
	admittedMax = 2
)

// parser is a state.Parser with bounded caches. Their keys are hashes of the source, so no change
// of the registry makes an entry wrong.
type parser struct {
	admitted chan struct{}
	parsed   cache[parseResult]
	prints   cache[printsResult]
}

type parseResult struct {
	schema schema.Schema
	err    error
}

type printsResult struct {
	prints state.Prints
	valid  bool
}

func newParser() *parser {
	return &parser{admitted: make(chan struct{}, admittedMax),
		parsed: cache[parseResult]{costMax: parsedBytesMax},
		prints: cache[printsResult]{costMax: printsMax}}
}

// Admit implements state.Parser.
func (p *parser) Admit() (release func()) {
	p.admitted <- struct{}{}
	return func() { <-p.admitted }
}

// Parse implements state.Parser.
func (p *parser) Parse(source schema.Source) (schema.Schema, error) {
	result := p.parsed.get(hashSource(source), func() (parseResult, int) {
		parsed, err := formats.Parse(source)
		if err != nil {
			message := err.Error() // the error itself can refer to a syntax tree
			return parseResult{err: errors.New(message)}, entryBytes + len(message)
		}
		return parseResult{schema: parsed}, entryBytes + parsed.MemoryBytes()
	})
	return result.schema, result.err
}

// Prints implements state.Parser.
func (p *parser) Prints(source schema.Source) (state.Prints, bool) {
	result := p.prints.get(hashSource(source), func() (printsResult, int) {
		parsed, err := p.Parse(source)
		if err != nil {
			return printsResult{}, 1
		}
		return printsResult{state.PrintsOf(parsed), true}, 1
	})
	return result.prints, result.valid
}

type sourceHash [sha256.Size]byte

func hashSource(source schema.Source) sourceHash {
	h := sha256.New()
	add := func(name, text string) {
		fmt.Fprintf(h, "%d %d %s%s", len(name), len(text), name, text)
	}
	fmt.Fprint(h, source.Stored)
	add(string(source.Type), source.Text)
	for _, i := range source.Imports {
		add(i.Name, i.Text)
	}
	return sourceHash(h.Sum(nil))
}

// cache keeps the values that were used in this generation or the previous one.
type cache[V any] struct {
	costMax int // of a generation; a more expensive value is the only one that is kept

	mutex      sync.Mutex
	young, old map[sourceHash]computation[V]
	pending    map[sourceHash]computation[V]
	cost       int // of young
}

type computation[V any] func() (value V, cost int)

// get calls compute without the lock, and once for concurrent calls with the same key.
func (c *cache[V]) get(key sourceHash, compute computation[V]) V {
	once := c.find(key, compute)
	value, cost := once()
	c.keep(key, once, cost)
	return value
}

func (c *cache[V]) find(key sourceHash, compute computation[V]) computation[V] {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	for _, known := range []computation[V]{c.young[key], c.old[key], c.pending[key]} {
		if known != nil {
			return known
		}
	}
	if c.pending == nil {
		c.pending = map[sourceHash]computation[V]{}
	}
	c.pending[key] = sync.OnceValues(compute)
	return c.pending[key]
}

func (c *cache[V]) keep(key sourceHash, once computation[V], cost int) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	delete(c.pending, key)
	if c.young[key] != nil {
		return
	}
	if c.young == nil || c.cost+cost > c.costMax {
		c.old = c.young
		if max(c.cost, cost) > c.costMax {
			c.old = nil
		}
		c.young = map[sourceHash]computation[V]{}
		c.cost = 0
	}
	c.young[key] = once
	c.cost += cost
}
