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
	"sync"
	"time"

	"odradek/cmd/museum/mutate"
)

// cleanRunMost is the processor time that a run of the tree without mutations may take.
const cleanRunMost = 5 * time.Minute

// reach knows, of the tree without mutations, what each seed comes to and which code it
// reaches. A run is the same, event for event, until it reaches a mutation: a seed that
// does not reach it need not be run.
//
// It finds out when it is asked, and remembers in the user's cache directory, by what the
// program that makes the runs is made of.
type reach struct {
	packages []*mutate.Package
	dir      string
	jobs     int

	lock   sync.Mutex
	cache  *os.File
	binary string // with counters; built when it is needed
	blocks []block
	runs   map[uint64]answer
}

// openReach prepares a reach; dir is for its own use.
func openReach(packages []*mutate.Package, dir string, jobs int) (*reach, error) {
	r := &reach{packages: packages, dir: dir, jobs: jobs, runs: map[uint64]answer{}}
	clean, err := buildSeeds(dir, nil)
	if err != nil {
		return nil, err
	}
	program, err := os.ReadFile(clean.binary)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(program)
	home, err := cacheDir()
	if err != nil {
		return nil, err
	}
	name := filepath.Join(home, hex.EncodeToString(sum[:8]))
	known, err := readLines[answer](name + ".jsonl")
	if err != nil {
		return nil, err
	}
	for _, a := range known {
		r.runs[a.Seed] = a
	}
	if r.cache, err = openLines(name + ".jsonl"); err != nil {
		return nil, err
	}
	return r, r.readBlocks(name + "-" + r.sources() + ".jsonl")
}

// sources names the text of the packages: a variable with a longer name moves blocks, and
// leaves the program as it was.
func (r *reach) sources() string {
	hash := sha256.New()
	for _, p := range r.packages {
		for _, name := range p.Files() {
			hash.Write(p.Source(name))
		}
	}
	return hex.EncodeToString(hash.Sum(nil)[:8])
}

// cacheDir is the directory of what is known about trees. What was not written to for a
// week is removed: it is about a tree that has changed since.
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
		if err != nil && !errors.Is(err, os.ErrNotExist) { // another museum was faster
			return "", err
		}
	}
	return home, nil
}

// readBlocks reads the blocks from a file, or finds them and writes it.
func (r *reach) readBlocks(name string) (err error) {
	if r.blocks, err = readLines[block](name); err != nil || len(r.blocks) > 0 {
		return err
	}
	if err := r.build(); err != nil {
		return err
	}
	var text bytes.Buffer
	for _, b := range r.blocks {
		if err := json.NewEncoder(&text).Encode(b); err != nil {
			return err
		}
	}
	// A file that is only half there would shift the counters.
	if err := os.WriteFile(name+".new", text.Bytes(), 0o644); err != nil {
		return err
	}
	return os.Rename(name+".new", name)
}

// build builds the program that counts what it reaches.
func (r *reach) build() error {
	replaced, blocks, err := instrument(r.packages)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp(r.dir, "counting-")
	if err != nil {
		return err
	}
	r.blocks = blocks
	built, err := buildSeeds(dir, replaced)
	r.binary = built.binary
	return err
}

// learn runs the seeds [from, to] that are not known yet.
func (r *reach) learn(ctx context.Context, from, to uint64) error {
	r.lock.Lock()
	defer r.lock.Unlock()
	seeds := make(chan uint64, to-from+1)
	for seed := from; seed <= to; seed++ {
		if _, known := r.runs[seed]; !known {
			seeds <- seed
		}
	}
	close(seeds)
	if len(seeds) == 0 {
		return nil
	}
	if r.binary == "" {
		if err := r.build(); err != nil {
			return err
		}
	}
	fmt.Printf("# measuring the coverage of %d seeds\n", len(seeds))
	answers, failed := make(chan answer), make(chan error, r.jobs)
	for range r.jobs {
		go func() { failed <- r.follow(ctx, seeds, answers) }()
	}
	for left := r.jobs; left > 0; {
		select {
		case a := <-answers:
			r.runs[a.Seed] = a
			if err := appendLine(r.cache, a); err != nil {
				return err
			}
		case err := <-failed:
			if left--; err != nil {
				return err
			}
		}
	}
	return nil
}

// follow runs seeds with one process.
func (r *reach) follow(ctx context.Context, seeds <-chan uint64, answers chan<- answer) error {
	p, err := startProcess(ctx, r.binary)
	if err != nil {
		return err
	}
	defer p.end()
	for seed := range seeds {
		a, err := p.run(seed, cleanRunMost, anyRun())
		if err == nil && a.ended() {
			err = fmt.Errorf("seed %d of the tree without mutations: %s", seed, a.Reason)
		}
		if err != nil {
			return err
		}
		select {
		case answers <- a:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// reaching returns the runs with seeds [from, to] that reach a mutation and pass without
// it: others prove nothing.
func (r *reach) reaching(m *mutate.Mutation, from, to uint64) (runs []answer) {
	r.lock.Lock()
	defer r.lock.Unlock()
	counters := countersOf(r.blocks, m)
	for seed := from; seed <= to; seed++ {
		if a := r.runs[seed]; a.Verdict == "pass" && hasAny(a.Reached, counters) {
			runs = append(runs, a)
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

// countersOf are the counters of which one is above zero in each run that reaches a
// mutation: that of the smallest block around it, or, between blocks, all of the function.
func countersOf(blocks []block, m *mutate.Mutation) []int {
	at := place{m.At.Line, m.At.Column}
	from := place{m.FunctionFrom.Line, m.FunctionFrom.Column}
	to := place{m.FunctionTo.Line, m.FunctionTo.Column}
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
