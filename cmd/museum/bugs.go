package main

import (
	"fmt"
	"os"
	"os/exec"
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
	// binary is the program that has the bug when it is told number.
	binary string
	number int
	// problem is why there is no such program.
	problem error
}

// readBugs reads the bugs whose names begin with one of some prefixes. Dir is for its own use.
func readBugs(dir string, prefixes []string) (bugs []*bug, err error) {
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
		b.files, b.problem = patched(filepath.Join(dir, b.name), string(text))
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

// patched applies a patch to copies of its files in a new directory, and returns them.
func patched(dir, patch string) (files map[string][]byte, err error) {
	files = map[string][]byte{}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	for line := range strings.SplitSeq(patch, "\n") {
		line, _, _ = strings.Cut(line, "\t") // a time may follow the name
		if name, is := strings.CutPrefix(line, "+++ b/"); is {
			files[name] = nil
		} else if name, is := strings.CutPrefix(line, "--- a/"); is {
			if err := copyFile(name, filepath.Join(dir, name)); err != nil {
				return nil, fmt.Errorf("the patch does not apply: %w", err)
			}
		}
	}
	command := exec.Command("git", "apply")
	command.Dir, command.Stdin = dir, strings.NewReader(patch)
	// Without a repository around it, git apply takes paths as they are.
	command.Env = append(os.Environ(), "GIT_CEILING_DIRECTORIES="+filepath.Dir(dir))
	if out, err := command.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("the patch does not apply: %s (%w)", firstLine(out), err)
	}
	for name := range files {
		if files[name], err = os.ReadFile(filepath.Join(dir, name)); err != nil {
			return nil, err
		}
	}
	return files, nil
}

func copyFile(from, to string) error {
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	return os.WriteFile(to, text, 0o644)
}

// buildBugs builds one program for all bugs that change only the bodies of functions, and one for
// each other bug. It returns the first, which has no bug when it is told the number 0.
func buildBugs(dir string, bugs []*bug) (shared string, err error) {
	var patterns []string
	for _, b := range bugs {
		for name := range b.files {
			patterns = append(patterns, "./"+filepath.Dir(name))
		}
	}
	var packages []*mutate.Package
	if len(patterns) > 0 {
		if packages, err = mutate.Load(".", patterns...); err != nil {
			return "", err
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
		return "", err
	}
	for _, b := range bugs {
		if b.binary = shared; b.number == 0 && b.problem == nil {
			fmt.Fprintf(os.Stderr, "museum: %s needs a separate build\n", b.name)
			b.binary, b.problem = buildSeeds(filepath.Join(dir, b.name), b.files)
		}
	}
	return shared, nil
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
