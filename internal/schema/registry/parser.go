package registry

import (
	"crypto/sha256"
	"fmt"
	"runtime"
	"sync"

	"odradek/internal/schema"
	"odradek/internal/schema/formats"
	"odradek/internal/schema/registry/state"
)

const (
	// parsedBytesMax bounds the texts of one generation of parsed schemas. A parsed schema is many
	// times as large as its text, and counts as at least parsedBytesMin.
	parsedBytesMax = 4 << 20
	parsedBytesMin = 1 << 10
	printsMax      = 50_000
)

// parser is a state.Parser with bounded caches. Their keys are hashes of the source, so no change
// of the registry makes an entry wrong.
type parser struct {
	slots  chan struct{} // bounds the CPU and memory of concurrent parses
	parsed cache[parseResult]
	prints cache[printsResult]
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
	return &parser{slots: make(chan struct{}, max(2, runtime.GOMAXPROCS(0))),
		parsed: cache[parseResult]{costMax: parsedBytesMax},
		prints: cache[printsResult]{costMax: printsMax}}
}

// Parse implements state.Parser.
func (p *parser) Parse(source schema.Source) (schema.Schema, error) {
	key, size := hashSource(source)
	result := p.parsed.get(key, max(size, parsedBytesMin), func() parseResult {
		p.slots <- struct{}{}
		defer func() { <-p.slots }()
		parsed, err := formats.Parse(source)
		return parseResult{parsed, err}
	})
	return result.schema, result.err
}

// Prints implements state.Parser.
func (p *parser) Prints(source schema.Source) (state.Prints, bool) {
	key, _ := hashSource(source)
	result := p.prints.get(key, 1, func() printsResult {
		parsed, err := p.Parse(source)
		if err != nil {
			return printsResult{}
		}
		return printsResult{state.PrintsOf(parsed), true}
	})
	return result.prints, result.valid
}

type sourceHash [sha256.Size]byte

func hashSource(source schema.Source) (key sourceHash, size int) {
	h := sha256.New()
	add := func(name, text string) {
		fmt.Fprintf(h, "%d %d %s%s", len(name), len(text), name, text)
		size += len(text)
	}
	add(string(source.Type), source.Text)
	for _, i := range source.Imports {
		add(i.Name, i.Text)
	}
	return sourceHash(h.Sum(nil)), size
}

// cache keeps the values that were used in this generation or the previous one.
type cache[V any] struct {
	costMax int // of a generation

	mutex      sync.Mutex
	young, old map[sourceHash]func() V
	cost       int
}

// get calls compute without the lock, and once for concurrent calls with the same key.
func (c *cache[V]) get(key sourceHash, cost int, compute func() V) V {
	c.mutex.Lock()
	value, ok := c.young[key]
	if !ok {
		if value, ok = c.old[key]; !ok {
			value = sync.OnceValue(compute)
		}
		if c.cost += cost; c.young == nil || c.cost > c.costMax {
			c.young, c.old, c.cost = map[sourceHash]func() V{}, c.young, cost
		}
		c.young[key] = value
	}
	c.mutex.Unlock()
	return value()
}
