package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"odradek/cmd/museum/mutate"
)

// breaksDir is where the bugs are, each a patch that begins with its story.
const breaksDir = "docs/breaks"

// bug is one of breaksDir.
type bug struct {
	name string
	// runs are those that can show it. Its patch may say "# nodes: 3" and "# workload: model"; else
	// they have one node and the mixed workload. With "# rules: A, B" one of those has to find it.
	runs runKind
	// test is what follows "# test: " in its patch: a package and a test that replaces the seed.
	test string
	// files are the patched sources, by their names from the root of the repository.
	files map[string][]byte
	// build contains the bug, and number enables it. number is 0 if the build is for this bug alone.
	build
	number int
	// problem is why there is no such program.
	problem error
}

// readBugs reads the bugs whose names start with one of the prefixes.
func readBugs(prefixes []string) (bugs []*bug, err error) {
	var patches []string
	for _, prefix := range prefixes {
		found, err := filepath.Glob(breaksDir + "/" + prefix + "*.patch")
		if err != nil {
			return nil, err
		}
		if len(found) == 0 {
			return nil, fmt.Errorf("no %s/%s*.patch found under the working directory", breaksDir, prefix)
		}
		patches = append(patches, found...)
	}
	slices.Sort(patches)
	for _, name := range slices.Compact(patches) {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		b := &bug{name: strings.TrimSuffix(filepath.Base(name), ".patch")}
		if b.runs, err = runsOf(string(text)); err != nil {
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

// runsOf reads what the head of a patch says of the runs that can show its bug.
func runsOf(patch string) (runs runKind, err error) {
	if runs.nodes, err = strconv.Atoi(header(patch, "nodes", "1")); err != nil {
		return runs, fmt.Errorf("the number of nodes: %w", err)
	}
	runs.workload = header(patch, "workload", "mixed")
	runs.rules = strings.ReplaceAll(header(patch, "rules", ""), " ", "")
	return runs, nil
}

// header returns the value of a line "# key: value" of a patch.
func header(patch, key, otherwise string) string {
	if _, after, found := strings.Cut(patch, "\n# "+key+": "); found {
		return firstLine([]byte(after))
	}
	return otherwise
}

// buildBugs makes one build for all bugs that change only function bodies, and returns it. Every
// other bug gets a build of its own.
func buildBugs(dir string, bugs []*bug) (shared build, err error) {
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
			}
		}
	}
	if shared, err = buildSeeds(dir, all.sources(packages)); err != nil {
		return build{}, err
	}
	for _, b := range bugs {
		if b.build = shared; b.number == 0 && b.problem == nil {
			fmt.Fprintf(os.Stderr, "museum: %s needs a separate build\n", b.name)
			b.build, b.problem = buildSeeds(filepath.Join(dir, b.name), b.files)
		}
	}
	return shared, nil
}

// printDiffs prints the bugs as patches for git apply.
func printDiffs(prefixes []string) error {
	bugs, err := readBugs(prefixes)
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

// compare finds what the bug changes in each file; false if it can't share a program.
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
