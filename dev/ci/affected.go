package main

import (
	"maps"
	"slices"
	"strings"
)

// buildFiles can affect every target.
var buildFiles = []string{"go.mod", "go.sum", "Makefile", "dev/make", ".ci"}

// museumDirs has the code that builds, provokes and detects the planted bugs.
var museumDirs = []string{"sim", "jepsen/check", "jepsen/oracle", "dev/museum"}

// inputs describes what a target runs. The import graph supplies the rest.
type inputs struct {
	// perPackage means that the target accepts PACKAGES.
	perPackage bool
	// tests has the directories whose packages, at any depth, the target tests.
	tests []string
	// programs has the packages whose code the target runs.
	programs []string
	// servers means that it runs bin/odradek, but not the commands sim, learn and bench.
	servers bool
	// files has the other files and directories that it reads.
	files []string
}

const (
	binaryDir   = "cmd/odradek"
	commandsDir = binaryDir + "/internal/"
	// scenariosDir has the commands sim play and sim sweep.
	scenariosDir = "cmd/internal/scenarios"
)

// targetInputs describes the targets of `make affected`. One that is missing runs after any change.
var targetInputs = map[string]inputs{
	"long-rest":   {perPackage: true},
	"race":        {perPackage: true},
	"race-build":  {perPackage: true},
	"conformance": {servers: true, programs: []string{"dev/conformance"}},
	"browser": {servers: true,
		programs: []string{commandsDir + "sim", commandsDir + "simserve", commandsDir + "learn",
			scenariosDir, "dev/browser/populate"},
		files: []string{"dev/browser", "dev/package.json", "dev/package-lock.json",
			"docs/internals/simulation.md", "examples/scenarios/stale-leader.scenario",
			"docs/guides/console.md"}},
	"browser-site": {programs: []string{commandsDir + "simserve", commandsDir + "learn", scenariosDir},
		files: []string{"dev/browser", "lab/playground", "dev/package.json",
			"dev/package-lock.json"}},
	"deploy": {servers: true, tests: []string{"deploy"}},
	"embedding": {tests: []string{"node", "examples/wordcount", "examples/twocopies", scenariosDir},
		files: []string{"docs/lab/your-own-rule.md", "examples/variants"}},
	"portable-tests": {tests: []string{"netio", "diskio", "node"}, files: []string{"dev/tools.mod"}},
	"connectors": {servers: true,
		tests: []string{"connect/postgres", "connect/s3", "connect/file", "netio/objectstore",
			"jepsen/testserver", "connect/internal/integration"},
		files: []string{"jepsen/live", binaryDir + "/connect_snapshot_test.go"}},
	"kerberos": {tests: []string{"netio/kerberos", "jepsen/testserver", "node",
		"connect/mirror", binaryDir}},
	"upgrade": {servers: true,
		tests:    []string{"connect/internal/integration", commandsDir + "servers"},
		programs: []string{"streams"},
		files:    []string{"streams/upgrade_test.go", "streams/testdata/upgrade"}},
	"platform": {servers: true, tests: []string{"dev/platform"}},
	"healing":  {servers: true, files: []string{"jepsen/live"}},
	"seeds": {programs: []string{commandsDir + "sim"},
		tests: []string{"sim/campaign", "streams/streamstest/internal/simulation",
			"connect/internal/simulation", "schema/registry/internal/simulation"}},
	"explore": {programs: []string{commandsDir + "sim"}},
	"wasm-hashes": {programs: []string{"dev/simhash"}, tests: []string{"core/batch"},
		files: []string{"examples/scenarios"}},
	"simtest": {tests: []string{"sim/simtest", "examples/billing", "cmd/seededtest"}},
	"applications": {programs: []string{commandsDir + "sim", commandsDir + "simserve"},
		tests: []string{"dev/conformance/internal/applications"},
		files: []string{"examples/billing/python", "examples/database", "examples/aggregation",
			"examples/ci", binaryDir + "/main.go"}},
}

// affectedSince returns the targets that the changes since a commit can affect, including
// uncommitted changes and untracked files.
func affectedSince(commit string, targets []*target) ([]*target, error) {
	changed, err := output("git", "diff", "--name-only", "--no-renames", "-z",
		"--end-of-options", commit, "--")
	if err != nil {
		return nil, err
	}
	untracked, err := output("git", "ls-files", "--others", "--exclude-standard", "-z")
	if err != nil {
		return nil, err
	}
	g, err := loadGraph()
	if err != nil {
		return nil, err
	}
	files := strings.FieldsFunc(string(changed)+string(untracked), func(r rune) bool { return r == 0 })
	i := g.impactOf(files)
	return slices.DeleteFunc(targets, func(t *target) bool { return !i.narrow(t) }), nil
}

// narrow reports whether a target is affected, and limits it to the affected packages if it can.
func (i *impact) narrow(t *target) bool {
	in, described := targetInputs[t.Name]
	switch {
	case i.touches(buildFiles...):
		return true
	case t.Name == "museum":
		return i.narrowMuseum(t)
	case !described:
		return len(i.files) > 0
	case in.perPackage:
		t.Packages = slices.Sorted(maps.Keys(i.tests))
		return len(t.Packages) > 0
	case in.servers && i.affectsServers():
		return true
	}
	for dir := range i.tests {
		if under(dir, in.tests...) {
			return true
		}
	}
	runs := slices.ContainsFunc(in.programs, func(dir string) bool { return i.code[dir] })
	return runs || i.touches(in.files...)
}

func (i *impact) affectsServers() bool {
	binary := i.graph[binaryDir]
	if binary == nil || i.edited[binaryDir] {
		return true
	}
	return slices.ContainsFunc(binary.code.packages, func(dir string) bool {
		return i.code[dir] && !under(dir, commandsDir+"sim", commandsDir+"simserve", commandsDir+"learn",
			commandsDir+"bench", scenariosDir)
	})
}

// narrowMuseum selects the planted bugs in the affected packages. A change to the simulator or its
// checkers can hide any bug, and selects all of them.
func (i *impact) narrowMuseum(t *target) bool {
	for dir := range i.edited {
		if under(dir, museumDirs...) {
			return true
		}
	}
	if i.touches("dev/museum/bugs") {
		return true
	}
	t.Packages = slices.Sorted(maps.Keys(i.tests))
	return len(t.Packages) > 0
}
