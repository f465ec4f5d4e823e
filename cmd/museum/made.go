package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"odradek/cmd/museum/mutate"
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

	// lock guards the judgements, the results file and the output.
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
	if s.jobs <= 0 {
		s.jobs = runtime.GOMAXPROCS(0)
	}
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
	judgements, err := s.resume(mutations)
	if err != nil {
		return err
	}
	defer s.results.Close()
	if s.coverage, err = openCoverage(packages, s.dir, s.jobs); err != nil {
		return err
	}
	if s.binary, err = s.build(packages, mutations, judgements); err != nil {
		return err
	}
	var all []*candidate
	for i, m := range mutations {
		all = append(all, &candidate{judgements[i], m, i + 1})
	}
	began := time.Now()
	if err = s.evaluateAll(ctx, all); err == nil && s.tests {
		err = s.testSurvivors(ctx, all)
	}
	fmt.Printf("\n%d mutations in %v\n", s.done, time.Since(began).Round(time.Second))
	printTable(os.Stdout, judgements, s.finished)
	printSurvivors(os.Stdout, judgements)
	return err
}

// build builds the seeds program with the unfinished mutations.
func (s *sample) build(packages []*mutate.Package, mutations []*mutate.Mutation,
	judgements []*judgement) (string, error) {
	wanted := slices.Clone(mutations)
	for i, j := range judgements {
		if s.finished(j) {
			wanted[i] = nil
		}
	}
	dir, err := os.MkdirTemp(s.dir, "planted-")
	if err != nil {
		return "", err
	}
	built, err := buildSeeds(dir, plant(packages, wanted))
	return built.binary, err
}

// finished reports whether a mutation needs no more simulator runs.
func (s *sample) finished(j *judgement) bool {
	return j.Found || j.Seeds >= s.budget || s.abandoned(j)
}

// abandoned reports whether a mutation has changed --differing runs without being detected.
func (s *sample) abandoned(j *judgement) bool {
	return !j.Found && s.differing > 0 && j.Differed >= s.differing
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

// resume returns the mutations' judgements, restored from the results file if it has them.
func (s *sample) resume(mutations []*mutate.Mutation) ([]*judgement, error) {
	if s.out == "" {
		s.out = fmt.Sprintf("%s/museum-%d.jsonl", os.TempDir(), s.draw)
	}
	known := map[string]*judgement{}
	earlier, err := readLines[*judgement](s.out)
	if err != nil {
		return nil, err
	}
	for _, j := range earlier {
		known[j.ID] = j
	}
	var all []*judgement
	for _, m := range mutations {
		j := newJudgement(m, s.sources[m.File])
		if before := known[j.ID]; before != nil {
			before.Line = j.Line // lines above it may have been added or removed
			j = before
		}
		all = append(all, j)
	}
	s.results, err = openLines(s.out)
	fmt.Printf("# %d mutations, results in %s\n", len(all), s.out)
	return all, err
}

// testSurvivors runs the Go tests on the mutations that the simulator did not detect.
func (s *sample) testSurvivors(ctx context.Context, all []*candidate) error {
	var taken atomic.Int64
	others := &otherTests{}
	return inParallel(s.jobs, func() error {
		for i := taken.Add(1) - 1; i < int64(len(all)); i = taken.Add(1) - 1 {
			c := all[i]
			if c.Found || c.Tested != nil {
				continue
			}
			if err := others.judge(ctx, s.dir, c.mutation, s.sources[c.File], c.judgement); err != nil {
				return fmt.Errorf("%s: %w", c.mutation, err)
			}
			fmt.Println(c.judgement)
			if err := s.save(c.judgement); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *sample) save(j *judgement) error {
	s.lock.Lock()
	defer s.lock.Unlock()
	return appendLine(s.results, j)
}

func (s *sample) printProgress(j *judgement, total int) {
	s.lock.Lock()
	defer s.lock.Unlock()
	s.done++
	fmt.Printf("%4d/%d  %s\n", s.done, total, j)
}
