package main

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"runtime"
	"strings"
)

func main() {
	known := flag.Bool("known", false, "try the seeds in "+knownFile+" first")
	write := flag.Bool("write", false, "enter the seeds that are found anew in "+knownFile)
	only := flag.String("only", "",
		"only the bugs whose names begin so, as 03,17; with --made, the packages with one such prefix")
	budget := flag.Uint64("budget", 0,
		"how many seeds a bug may take (default: 1,000; with --made 1,500)")
	s := &sample{}
	flag.IntVar(&s.count, "made", 0, "judge so many bugs made by a machine")
	flag.Uint64Var(&s.draw, "draw", 1, "with --made: which sample to draw")
	flag.IntVar(&s.differing, "differing", 0,
		"with --made: give a mutation up when it has changed so many runs unnoticed (default: never)")
	flag.IntVar(&s.jobs, "jobs", 0, "how many runs at a time (default: one for each core)")
	flag.BoolVar(&s.tests, "tests", false, "with --made: run other tests on what survives")
	flag.StringVar(&s.out, "out", "", "with --made: the file of results, from which it goes on")
	flag.Parse()
	if s.count > 0 {
		s.only, s.budget = *only, cmp.Or(*budget, 1500)
		if err := s.visit(); err != nil {
			fmt.Fprintln(os.Stderr, "museum:", err)
			os.Exit(1)
		}
		return
	}
	m := &museum{known: *known, write: *write, budget: cmp.Or(*budget, 1000),
		jobs: cmp.Or(max(s.jobs, 0), runtime.GOMAXPROCS(0))}
	err := m.visit(strings.Split(*only, ","))
	if err != nil {
		fmt.Fprintln(os.Stderr, "museum:", err)
	}
	if err != nil || m.failed.Load() {
		os.Exit(1)
	}
}

// summary is the first two lines of a reason: who, and the first violation.
func summary(reason string) string {
	lines := strings.SplitN(reason, "\n", 3)
	text := strings.Join(lines[:min(2, len(lines))], " ")
	if len(text) > 160 {
		text = text[:160] + "..."
	}
	return text
}

func firstLine(out []byte) string {
	line, _, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
	return line
}
