package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"odradek/sim/campaign"
)

// breaksDir holds the planted bugs. Each is a patch that starts with a description.
//
// Seeds or directed tests detect 35 of the 42 replication and quorum bugs that were collected from
// other systems, and 21 of the 23 transaction bugs. KAFKA-18345, in which candidates retry in
// lockstep, has no patch, because the differing latencies of the links break the tie.
const breaksDir = "dev/museum/bugs"

// unfoundDir holds the planted bugs that neither a known seed nor a directed test detects.
const unfoundDir = breaksDir + "/unfound"

// bug is a planted bug from breaksDir.
type bug struct {
	name string
	// unfound is set for a bug in unfoundDir.
	unfound bool
	// runs describes the simulations that can trigger the bug. The default is one node with the mixed
	// workload and no scenario; the patch headers "nodes", "workload" and "scenario" override it. Only
	// a violation of a rule in the header "rules" counts as detecting the bug.
	runs runKind
	// test is the patch's "# test:" header: a package and a directed test to run instead of seeds.
	test string
	// files holds the patched sources, keyed by path relative to the repository root.
	files map[string][]byte
	// build is the build that contains the bug. If several bugs share it, number selects this bug at
	// run time. number is 0 if the bug has a build of its own.
	*build
	number int
	// problem is set if the patch does not apply or build.
	problem error
}

// readPatches reads bugs from their files and applies them in memory.
func readPatches(patches []string) (bugs []*bug, err error) {
	for _, name := range patches {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		b := &bug{name: strings.TrimSuffix(filepath.Base(name), ".patch"),
			unfound: filepath.ToSlash(filepath.Dir(name)) == unfoundDir}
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
	runs.scenario = header(patch, "scenario", campaign.NoScenario)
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

// printDiffs prints the bugs as patches for git apply.
func printDiffs(bugs []*bug) error {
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
