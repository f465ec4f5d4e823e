package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"odradek/cmd/internal/gotool"
	"odradek/cmd/museum/mutate"
)

// breaksDir holds the planted bugs. Each is a patch that starts with a description.
const breaksDir = "docs/breaks"

// unfoundDir holds the planted bugs that neither a known seed nor a directed test detects.
const unfoundDir = breaksDir + "/unfound"

// bug is a planted bug from breaksDir.
type bug struct {
	name string
	// runs describes the simulations that can trigger the bug. The default is one node with the mixed
	// workload; the patch headers "nodes" and "workload" override it. If the header "rules" names some
	// of the simulator's correctness rules, only a violation of one of those counts as detecting the
	// bug.
	runs runKind
	// test is the patch's "# test:" header: a package and a directed test to run instead of seeds.
	test string
	// files holds the patched sources, keyed by path relative to the repository root.
	files map[string][]byte
	// build is the build that contains the bug. If several bugs share it, number selects this bug at
	// run time. number is 0 if the bug has a build of its own.
	build
	number int
	// functions identifies the functions that the bug changes in the shared build.
	functions []string
	// problem is set if the patch does not apply or build.
	problem error
}

// readBugs reads the bugs that the items of --only select; see selectPatches.
func readBugs(items []string) (bugs []*bug, err error) {
	patches, err := selectPatches(os.DirFS("."), items)
	if err != nil {
		return nil, err
	}
	for _, name := range patches {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		b := &bug{name: strings.TrimSuffix(filepath.Base(name), ".patch")}
		if b.runs, err = parseRunKind(string(text)); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		b.test = header(string(text), "test", "")
		if b.files, err = applyPatch(string(text), os.ReadFile); err != nil {
			b.problem = fmt.Errorf("the patch does not apply: %w", err)
		}
		bugs = append(bugs, b)
	}
	return bugs, nil
}

// parseRunKind parses the patch headers that describe the runs for a bug.
func parseRunKind(patch string) (runs runKind, err error) {
	if runs.nodes, err = strconv.Atoi(header(patch, "nodes", "1")); err != nil {
		return runs, fmt.Errorf("the number of nodes: %w", err)
	}
	runs.workload = header(patch, "workload", "mixed")
	runs.rules = strings.ReplaceAll(header(patch, "rules", ""), " ", "")
	return runs, nil
}

// header returns the value of a patch's "# key: value" line, or fallback.
func header(patch, key, fallback string) string {
	if _, after, found := strings.Cut(patch, "\n# "+key+": "); found {
		return firstLine([]byte(after))
	}
	return fallback
}

// build is a version of the repository in which some files are replaced.
type build struct {
	// overlay is the argument of the go command's -overlay flag.
	overlay string
	// binary is the seeds program.
	binary string
}

func newBuild(dir string, replaced map[string][]byte) (b build, err error) {
	b.overlay, err = gotool.Tool{Scratch: dir}.WriteOverlay(replaced)
	if err != nil {
		return build{}, err
	}
	b.binary, err = buildSeeds(dir, replaced)
	return b, err
}

// buildBugs creates and returns one shared build for all bugs that change only function bodies.
// Every other bug gets its own build.
func buildBugs(dir string, bugs []*bug) (shared build, err error) {
	if shared, err = buildShared(dir, bugs); err != nil {
		return build{}, err
	}
	for _, b := range bugs {
		if b.build = shared; b.number == 0 && b.problem == nil {
			fmt.Fprintf(os.Stderr, "museum: %s needs a separate build\n", b.name)
			b.build, b.problem = newBuild(dir, b.files)
		}
	}
	return shared, nil
}

// buildShared creates the shared build, and numbers the bugs that it contains.
func buildShared(dir string, bugs []*bug) (shared build, err error) {
	var patterns []string
	for _, b := range bugs {
		for name := range b.files {
			patterns = append(patterns, "./"+filepath.Dir(name))
		}
	}
	var packages []*mutate.Package
	if len(patterns) > 0 {
		if packages, err = mutate.Load(".", patterns...); err != nil {
			return build{}, err
		}
	}
	all := changes{}
	for i, b := range bugs {
		if found, ok := b.compare(packages); ok {
			b.number = i + 1
			for name, c := range found {
				all.add(name, b.number, c)
				b.functions = append(b.functions, c.Functions()...)
			}
		}
	}
	return newBuild(dir, all.sources(packages))
}

// printDiffs prints the bugs as patches for git apply.
func printDiffs(items []string) error {
	bugs, err := readBugs(items)
	if err != nil {
		return err
	}
	for _, b := range bugs {
		if b.problem != nil {
			return fmt.Errorf("%s: %w", b.name, b.problem)
		}
		for _, name := range slices.Sorted(maps.Keys(b.files)) {
			source, err := os.ReadFile(name)
			if err != nil {
				return err
			}
			fmt.Print(patch(name, source, b.files[name]))
		}
	}
	return nil
}

// compare returns the bug's change to each file, and reports whether the bug can use the shared
// build. It can if it compiles and changes only imports and function bodies.
func (b *bug) compare(packages []*mutate.Package) (map[string]mutate.Change, bool) {
	found := map[string]mutate.Change{}
	for _, p := range packages {
		for _, name := range p.Files() {
			if source := b.files[name]; source != nil {
				if c, ok := p.Compare(name, source); ok {
					found[name] = c
				}
			}
		}
	}
	return found, len(found) == len(b.files)
}
