package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"odradek/dev/museum/internal/mutate"
	"odradek/sim/seedrun"
)

// runCPUMax is the CPU time limit of a run when no unmutated run of the same seed is available to
// derive a limit from.
const runCPUMax = 5 * time.Minute

// seedCoverage holds each seed's result and code coverage on the unmutated source: the seed's
// baseline. A mutated run is identical to its baseline until it reaches the mutation, so seeds that
// never reach it can be skipped.
//
// Seeds are measured on demand. The results are cached in the user's cache directory, keyed by a
// hash of the binary built from sim/seedrun/seeds.
type seedCoverage struct {
	packages []*mutate.Package
	dir      string
	jobs     int

	lock   sync.Mutex
	cache  *os.File
	binary string // instrumented; built on demand
	blocks []block
	runs   map[uint64]seedrun.Result
}

// openCoverage loads the cached coverage. dir is a scratch directory.
func openCoverage(packages []*mutate.Package, dir string, jobs int) (*seedCoverage, error) {
	r := &seedCoverage{packages: packages, dir: dir, jobs: jobs, runs: map[uint64]seedrun.Result{}}
	baseline, err := buildSeeds(dir, nil)
	if err != nil {
		return nil, err
	}
	program, err := os.ReadFile(baseline)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(program)
	home, err := cacheDir()
	if err != nil {
		return nil, err
	}
	name := filepath.Join(home, hex.EncodeToString(sum[:8]))
	known, err := readLines[seedrun.Result](name + ".jsonl")
	if err != nil {
		return nil, err
	}
	for _, result := range known {
		r.runs[result.Seed] = result
	}
	if r.cache, err = openLines(name + ".jsonl"); err != nil {
		return nil, err
	}
	return r, r.readBlocks(name + "-" + r.sourceHash() + ".jsonl")
}

// sourceHash returns a hash of the packages' source text, which keys the cached block positions.
// The binary's hash would not do, because renaming a variable can move blocks without changing the
// binary.
func (c *seedCoverage) sourceHash() string {
	hash := sha256.New()
	for _, p := range c.packages {
		for _, name := range p.Files() {
			hash.Write(p.Source(name))
		}
	}
	return hex.EncodeToString(hash.Sum(nil)[:8])
}

// cacheDir returns the coverage cache directory. It deletes files that have not been modified for a
// week, because they describe outdated trees.
func cacheDir() (string, error) {
	home, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	home = filepath.Join(home, "odradek-museum")
	if err := os.MkdirAll(home, 0o755); err != nil {
		return "", err
	}
	entries, err := os.ReadDir(home)
	if err != nil {
		return "", err
	}
	for _, entry := range entries {
		info, err := entry.Info()
		if err == nil && time.Since(info.ModTime()) > 7*24*time.Hour {
			err = os.Remove(filepath.Join(home, entry.Name()))
		}
		if err != nil && !errors.Is(err, os.ErrNotExist) { // a concurrent museum may have deleted it
			return "", err
		}
	}
	return home, nil
}

// readBlocks loads the blocks from a cache file, or computes them and writes the file.
func (c *seedCoverage) readBlocks(name string) (err error) {
	if c.blocks, err = readLines[block](name); err != nil || len(c.blocks) > 0 {
		return err
	}
	if err := c.build(); err != nil {
		return err
	}
	var text bytes.Buffer
	for _, b := range c.blocks {
		if err := json.NewEncoder(&text).Encode(b); err != nil {
			return err
		}
	}
	// Write atomically: a block's index in the file is the index of its coverage counter, so the list
	// must be complete.
	if err := os.WriteFile(name+".new", text.Bytes(), 0o644); err != nil {
		return err
	}
	return os.Rename(name+".new", name)
}

// build builds the seeds program with coverage counters.
func (c *seedCoverage) build() error {
	replaced, blocks, err := instrument(c.packages)
	if err != nil {
		return err
	}
	c.blocks = blocks
	c.binary, err = buildSeeds(c.dir, replaced)
	return err
}

// measure runs the seeds in [from, to] that are not cached yet.
func (c *seedCoverage) measure(ctx context.Context, from, to uint64) error {
	c.lock.Lock()
	defer c.lock.Unlock()
	var requests []seedrun.Request
	for seed := from; seed <= to; seed++ {
		if _, known := c.runs[seed]; !known {
			requests = append(requests, defaultRun().request(seed, runCPUMax))
		}
	}
	if len(requests) == 0 {
		return nil
	}
	if c.binary == "" {
		if err := c.build(); err != nil {
			return err
		}
	}
	fmt.Printf("# measuring the coverage of %d seeds\n", len(requests))
	return seedrun.RunAll(ctx, c.binary, c.jobs, slices.Values(requests), c.record)
}

// record caches a seed's baseline.
func (c *seedCoverage) record(result seedrun.Result) error {
	if result.KilledProcess() {
		return fmt.Errorf("seed %d of the tree without mutations: %s", result.Seed, result.Reason)
	}
	c.runs[result.Seed] = result
	return appendLine(c.cache, result)
}

// reaching returns the baseline runs in [from, to] that reach a mutation. It omits seeds that fail
// even without a mutation.
func (c *seedCoverage) reaching(m *mutate.Mutation, from, to uint64) (runs []seedrun.Result) {
	c.lock.Lock()
	defer c.lock.Unlock()
	counters := countersOf(c.blocks, m)
	for seed := from; seed <= to; seed++ {
		if result := c.runs[seed]; result.Verdict == "pass" && hasAny(result.Reached, counters) {
			runs = append(runs, result)
		}
	}
	return runs
}

func hasAny(reached []byte, counters []int) bool {
	for _, i := range counters {
		if reached[i/8]&(1<<(i%8)) != 0 {
			return true
		}
	}
	return false
}

// countersOf returns the indexes of the coverage counters that show whether a run may have reached
// a mutation. If they are all zero, the run did not reach it. The result is the counter of the
// innermost enclosing block or, if the mutation is in no block, all counters of its function.
func countersOf(blocks []block, m *mutate.Mutation) []int {
	at := position{m.At.Line, m.At.Column}
	from := position{m.FunctionFrom.Line, m.FunctionFrom.Column}
	to := position{m.FunctionTo.Line, m.FunctionTo.Column}
	var all []int
	smallest := -1
	for i, b := range blocks {
		if b.File != m.File || b.From.before(from) || to.before(b.To) {
			continue
		}
		all = append(all, i)
		if !at.before(b.From) && at.before(b.To) &&
			(smallest < 0 || !b.From.before(blocks[smallest].From)) {
			smallest = i
		}
	}
	if smallest >= 0 {
		return []int{smallest}
	}
	return all
}
