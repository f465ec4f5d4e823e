package main

import (
	"context"
	"fmt"
	"os"
	"path"
	"slices"

	"odradek/dev/museum/internal/mutate"
	"odradek/sim/seedrun"
)

// build is a version of the repository in which some files are replaced.
type build struct {
	replaced map[string][]byte
	// binary is the seeds program, if a bug needs it.
	binary string
	// testBinaries holds the binaries of the directed tests, by package directory.
	testBinaries map[string]string
}

// buildBugs builds the programs that the bugs need, and returns the build that is shared by all
// bugs that change only function bodies. Every other bug gets its own build.
func buildBugs(dir string, bugs []*bug) (*build, error) {
	packages, all, err := shareBugs(bugs)
	if err != nil {
		return nil, err
	}
	// Bugs in streams and connectors have directed tests, so the seeds program need not link them.
	runsSeeds := func(number int) bool { return bugs[number-1].test == "" }
	shared := &build{replaced: all.sources(packages, runsSeeds)}
	for _, b := range bugs {
		b.build = shared
		if b.number == 0 && b.problem == nil {
			fmt.Fprintf(os.Stderr, "museum: %s needs a separate build\n", b.name)
			b.build = &build{replaced: b.files}
			b.problem = b.build.compile(dir, b)
		}
	}
	return shared, shared.compile(dir, bugs...)
}

// compile builds the programs that the bugs need, below dir.
func (b *build) compile(dir string, bugs ...*bug) (err error) {
	var tested []string
	needsSeeds := false
	for _, one := range bugs {
		if one.problem != nil {
			continue
		}
		if one.test == "" {
			needsSeeds = true
		} else {
			tested = append(tested, one.testDir())
		}
	}
	if needsSeeds {
		if b.binary, err = buildSeeds(dir, b.replaced); err != nil {
			return err
		}
	}
	slices.Sort(tested)
	tool := seedrun.GoTool{Scratch: dir}
	b.testBinaries, err = tool.BuildTests(context.Background(), b.replaced, slices.Compact(tested))
	return err
}

// buildSeeds builds the seeds program below dir, with the given files replaced.
func buildSeeds(dir string, replaced map[string][]byte) (binary string, err error) {
	return seedrun.Build(context.Background(), seedrun.GoTool{Scratch: dir}, replaced)
}

// shareBugs numbers the bugs that can share a build by their position, from 1. It returns the
// patched packages and the changes of those bugs.
func shareBugs(bugs []*bug) (packages []*mutate.Package, all changes, err error) {
	if patterns := patchedPackages(bugs...); len(patterns) > 0 {
		if packages, err = mutate.Load(".", patterns...); err != nil {
			return nil, nil, err
		}
	}
	all = changes{}
	for i, b := range bugs {
		if found, ok := b.compare(packages); ok {
			b.number = i + 1
			for name, c := range found {
				all.add(name, b.number, c)
			}
		}
	}
	return packages, all, nil
}

// patchedPackages returns the packages that the bugs change, as arguments of the go command.
func patchedPackages(bugs ...*bug) (patterns []string) {
	for _, b := range bugs {
		for name := range b.files {
			patterns = append(patterns, "./"+path.Dir(name))
		}
	}
	slices.Sort(patterns)
	return slices.Compact(patterns)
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
