package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"odradek/dev/museum/internal/mutate"
)

// mutatedCode lists the packages that are mutated.
var mutatedCode = []string{"./core/...", "./broker/...", "./replica/...", "./controller/..."}

// sample evaluates a random sample of generated mutations.
type sample struct {
	// Command-line flags.
	count     int
	draw      uint64
	budget    uint64
	differing int
	jobs      int
	only      string
	tests     bool
	out       string

	dir      string
	sources  map[string][]byte
	coverage *seedCoverage
	// binary is the seeds program with all unfinished mutations built in.
	binary string

	// lock guards the outcomes, the results file and the output.
	lock    sync.Mutex
	results *os.File
	done    int
}

// run draws the sample, evaluates its unfinished mutations, and prints the report.
func (s *sample) run() (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	defer func() {
		if ctx.Err() != nil {
			err = fmt.Errorf("interrupted; repeat the command with --out %s to resume", s.out)
		}
	}()
	if s.dir, err = os.MkdirTemp("", "museum-"); err != nil {
		return err
	}
	defer os.RemoveAll(s.dir)
	packages, err := mutate.Load(".", mutatedCode...)
	if err != nil {
		return err
	}
	mutations := mutate.Draw(s.selectPackages(packages), s.count, s.draw)
	s.sources = map[string][]byte{}
	for _, p := range packages {
		for _, name := range p.Files() {
			s.sources[name] = p.Source(name)
		}
	}
	outcomes, err := s.resume(mutations)
	if err != nil {
		return err
	}
	defer s.results.Close()
	if s.coverage, err = openCoverage(packages, s.dir, s.jobs); err != nil {
		return err
	}
	if s.binary, err = s.build(packages, mutations, outcomes); err != nil {
		return err
	}
	var all []*candidate
	for i, m := range mutations {
		all = append(all, &candidate{outcomes[i], m, i + 1})
	}
	began := time.Now()
	if err = s.evaluateAll(ctx, all); err == nil && s.tests {
		err = s.testSurvivors(ctx, all)
	}
	fmt.Printf("\n%d mutations in %v\n", s.done, time.Since(began).Round(time.Second))
	printTable(os.Stdout, outcomes, s.finished)
	printSurvivors(os.Stdout, outcomes)
	return err
}

// build builds the seeds program with the unfinished mutations.
func (s *sample) build(packages []*mutate.Package, mutations []*mutate.Mutation,
	outcomes []*outcome) (string, error) {
	wanted := slices.Clone(mutations)
	for i, o := range outcomes {
		if s.finished(o) {
			wanted[i] = nil
		}
	}
	return buildSeeds(s.dir, plant(packages, wanted))
}

// finished reports whether a mutation needs no more simulator runs.
func (s *sample) finished(o *outcome) bool {
	return o.Found || o.Seeds >= s.budget || s.abandoned(o)
}

// abandoned reports whether a mutation is still undetected after changing as many runs as
// --differing allows.
func (s *sample) abandoned(o *outcome) bool {
	return !o.Found && s.differing > 0 && o.Differed >= s.differing
}

// selectPackages returns the packages that match --only.
func (s *sample) selectPackages(packages []*mutate.Package) (chosen []*mutate.Package) {
	for _, p := range packages {
		if strings.HasPrefix(strings.TrimPrefix(p.Path, "odradek/"), s.only) {
			chosen = append(chosen, p)
		}
	}
	return chosen
}

// resume returns the mutations' outcomes, restored from the results file if it has them.
func (s *sample) resume(mutations []*mutate.Mutation) ([]*outcome, error) {
	if s.out == "" {
		s.out = fmt.Sprintf("%s/museum-%d.jsonl", os.TempDir(), s.draw)
	}
	known := map[string]*outcome{}
	earlier, err := readLines[*outcome](s.out)
	if err != nil {
		return nil, err
	}
	for _, o := range earlier {
		known[o.ID] = o
	}
	var all []*outcome
	for _, m := range mutations {
		o := newOutcome(m, s.sources[m.File])
		if before := known[o.ID]; before != nil {
			before.Line = o.Line // lines above the mutation may have been added or removed
			o = before
		}
		all = append(all, o)
	}
	s.results, err = openLines(s.out)
	fmt.Printf("# %d mutations, results in %s\n", len(all), s.out)
	return all, err
}

// testSurvivors runs the Go tests on the mutations that the simulator did not detect.
func (s *sample) testSurvivors(ctx context.Context, all []*candidate) error {
	var taken atomic.Int64
	others := &unitTests{}
	return inParallel(s.jobs, func() error {
		for i := taken.Add(1) - 1; i < int64(len(all)); i = taken.Add(1) - 1 {
			c := all[i]
			if c.Found || c.Tested != nil {
				continue
			}
			if err := others.evaluate(ctx, s.dir, c.mutation, s.sources[c.File], c.outcome); err != nil {
				return fmt.Errorf("%s: %w", c.mutation, err)
			}
			fmt.Println(c.outcome)
			if err := s.save(c.outcome); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *sample) save(o *outcome) error {
	s.lock.Lock()
	defer s.lock.Unlock()
	return appendLine(s.results, o)
}

func (s *sample) printProgress(o *outcome, total int) {
	s.lock.Lock()
	defer s.lock.Unlock()
	s.done++
	fmt.Printf("%4d/%d  %s\n", s.done, total, o)
}
