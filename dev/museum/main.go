package main

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"runtime"
	"strings"

	"odradek/core/base/readable"
)

func main() {
	known := flag.Bool("known", false, "try the seeds in "+knownFile+" first")
	write := flag.Bool("write", false, "record newly found seeds in "+knownFile)
	diff := flag.Bool("diff", false, "print the selected bugs as a patch for git apply, and exit")
	only := flag.String("only", "",
		"select bugs by number or name prefix, such as 3,17-accept, or all in unfound with \"unfound\"; "+
			"with --made, packages by prefix")
	var selected selection
	flag.Func("packages", "select the bugs that patch, or have their test in, one of these `DIRS`, "+
		"such as core/log,replica; adds to --only", selected.addPackages)
	check := flag.Bool("check", false,
		"verify that the bugs apply and type-check, and that their headers are valid")
	budget := flag.Uint64("budget", 0,
		"maximum seeds per bug (default: 200; with --made 1,500)")
	s := &sample{}
	flag.IntVar(&s.count, "made", 0, "number of generated mutations to test")
	flag.Uint64Var(&s.draw, "draw", 1, "with --made: random seed")
	flag.IntVar(&s.differing, "differing", 0,
		"with --made: abandon a mutation that changes this many runs undetected (default: never)")
	flag.IntVar(&s.jobs, "jobs", 0, "number of parallel runs (default: one per core)")
	flag.BoolVar(&s.tests, "tests", false, "with --made: run Go tests on surviving mutations")
	flag.StringVar(&s.out, "out", "", "with --made: results file, also used to resume")
	flag.Parse()
	sampling := s.count > 0
	switch {
	case flag.NArg() > 0:
		exitUsage(fmt.Sprintf("unexpected argument %q; select bugs with --only", flag.Arg(0)))
	case sampling && selected.packages != nil:
		exitUsage("--packages excludes --made")
	case *check && (sampling || *known || *write || *diff):
		exitUsage("--check excludes --known, --write, --diff and --made")
	}
	if s.jobs <= 0 {
		s.jobs = runtime.GOMAXPROCS(0)
	}
	if sampling {
		s.only, s.budget = *only, cmp.Or(*budget, 1500)
		if err := s.run(); err != nil {
			fmt.Fprintln(os.Stderr, "museum:", err)
			os.Exit(1)
		}
		return
	}
	m := &museum{known: *known, write: *write, budget: cmp.Or(*budget, 200), jobs: s.jobs}
	run := m.run
	if *diff {
		run = printDiffs
	} else if *check {
		run = checkBugs
	}
	selected.only = *only
	selected.unfound = *check
	err := runSelected(&selected, run)
	if err != nil {
		fmt.Fprintln(os.Stderr, "museum:", err)
	}
	if err != nil || m.failed.Load() {
		os.Exit(1)
	}
}

func exitUsage(message string) {
	fmt.Fprintln(os.Stderr, "museum:", message)
	os.Exit(2)
}

// runSelected calls run with the selected bugs, unless there are none.
func runSelected(selected *selection, run func([]*bug) error) error {
	patches, err := selected.patches(os.DirFS("."))
	if err != nil {
		return err
	}
	if len(patches) == 0 {
		fmt.Fprintln(os.Stderr, "museum: no planted bug or directed test is in these packages")
		return nil
	}
	bugs, err := readPatches(patches)
	if err != nil {
		return err
	}
	return run(bugs)
}

// summary returns the first two lines of a failure reason: its origin and the first violation.
func summary(reason string) string {
	lines := strings.SplitN(reason, "\n", 3)
	text := readable.Line(strings.Join(lines[:min(2, len(lines))], " "))
	if len(text) > 160 {
		text = strings.ToValidUTF8(text[:160], "") + "..."
	}
	return text
}

func firstLine(out []byte) string {
	line, _, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
	return line
}
