package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// knownFile caches the seeds that have detected each bug.
const knownFile = breaksDir + "/seeds.txt"

const knownHeader = "# A cache of the seeds that have detected each bug, the latest first.\n" +
	"# Do not edit: `make museum-seeds` regenerates it.\n"

// seedsKept limits the seeds of a bug. Former seeds are worth trying, because a code change moves a
// seed's timing but keeps its settings, clients and kinds of faults.
const seedsKept = 6

// seedCache is the content of a seeds file. It is safe for concurrent use.
type seedCache struct {
	file  string
	lock  sync.Mutex
	seeds map[string][]uint64
}

// readCache reads lines of the form "NAME SEED...". A cache miss only costs a search, so it ignores
// a missing file, malformed lines, and bugs whose patch is gone.
func readCache(file string) (*seedCache, error) {
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	c := &seedCache{file: file, seeds: map[string][]uint64{}}
	for line := range strings.Lines(string(text)) {
		name, seeds, _ := strings.Cut(line, " ")
		if !c.needsSeed(name) {
			continue
		}
		for field := range strings.FieldsSeq(seeds) {
			seed, err := strconv.ParseUint(field, 10, 64)
			if err == nil && !slices.Contains(c.seeds[name], seed) {
				c.seeds[name] = append(c.seeds[name], seed)
			}
		}
	}
	return c, nil
}

// needsSeed reports whether a bug exists and has no directed test.
func (c *seedCache) needsSeed(name string) bool {
	for _, dir := range []string{".", filepath.Base(unfoundDir)} {
		patch, err := os.ReadFile(filepath.Join(filepath.Dir(c.file), dir, name+".patch"))
		if err == nil {
			return header(string(patch), "test", "") == ""
		}
	}
	return false
}

// get returns the seeds of a bug, the latest first.
func (c *seedCache) get(name string) []uint64 {
	c.lock.Lock()
	defer c.lock.Unlock()
	return slices.Clone(c.seeds[name])
}

// put makes seed the latest of a bug and rewrites the file, so that an interrupted search keeps its
// results.
func (c *seedCache) put(name string, seed uint64) error {
	c.lock.Lock()
	defer c.lock.Unlock()
	seeds := slices.DeleteFunc(c.seeds[name], func(other uint64) bool { return other == seed })
	seeds = slices.Insert(seeds, 0, seed)
	c.seeds[name] = seeds[:min(len(seeds), seedsKept)]
	text := []byte(knownHeader)
	for _, name := range slices.Sorted(maps.Keys(c.seeds)) {
		text = append(text, name...)
		for _, seed := range c.seeds[name] {
			text = fmt.Appendf(text, " %d", seed)
		}
		text = append(text, '\n')
	}
	return os.WriteFile(c.file, text, 0o644)
}
