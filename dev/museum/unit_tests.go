package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"

	"odradek/dev/museum/internal/mutate"
	"odradek/sim/seedrun"
)

// testTimeout bounds the tests of one package.
const testTimeout = "5m"

// longTests makes tests run at full size; see dev/testkit/suite.
const longTests = "LONG_TESTS=1"

// unitTests evaluates a mutation with the Go tests of its package and of the packages that import
// it, except the simulator's packages.
type unitTests struct {
	lock sync.Mutex
	// importers maps an import path to the packages whose code or tests import it.
	importers map[string][]string
}

// evaluate runs the tests with the mutation applied and records the outcome in j.
func (o *unitTests) evaluate(ctx context.Context, dir string, m *mutate.Mutation, source []byte,
	j *outcome) error {
	importers, err := o.importersOf(ctx, m.Package)
	if err != nil {
		return err
	}
	own, err := os.MkdirTemp(dir, "tests-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(own)
	mutated := map[string][]byte{m.File: m.Apply(source)}
	overlay, err := seedrun.GoTool{Scratch: own}.WriteOverlay(mutated)
	if err != nil {
		return err
	}
	for _, p := range append([]string{m.Package}, importers...) {
		failed, err := runTests(ctx, p, "-overlay", overlay)
		if err != nil {
			return err
		}
		j.Tested = append(j.Tested, strings.TrimPrefix(p, "odradek/"))
		if failed == "" {
			continue
		}
		// Count the failure only if the tests pass without the mutation. The go command caches a passing
		// result, so this second run is not repeated for later mutations.
		if clean, err := runTests(ctx, p); err != nil || clean == "" {
			j.Test = strings.TrimPrefix(p, "odradek/") + " " + failed
			return err
		}
	}
	return nil
}

var failedTest = regexp.MustCompile(`(?m)^\s*--- FAIL: (\S+)|^(panic: .*)`)

// runTests runs a package's tests and returns the first failure, or "".
func runTests(ctx context.Context, path string, flags ...string) (string, error) {
	args := append([]string{"test", "-failfast", "-timeout", testTimeout}, flags...)
	command := exec.CommandContext(ctx, "go", append(args, path)...)
	command.Env = append(command.Environ(), longTests)
	out, err := command.CombinedOutput()
	var exited *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return "", ctx.Err()
	case err == nil:
		return "", nil
	case !errors.As(err, &exited):
		return "", err
	}
	return firstFailure(out), nil
}

// firstFailure returns the name of the first failed test in the output of go test, or else the
// output's first line.
func firstFailure(out []byte) string {
	if found := failedTest.FindSubmatch(out); found != nil {
		return string(found[1]) + string(found[2])
	}
	return firstLine(out)
}

// importersOf returns the packages whose tests may detect a mutation in the package at path.
func (o *unitTests) importersOf(ctx context.Context, path string) ([]string, error) {
	o.lock.Lock()
	defer o.lock.Unlock()
	if o.importers != nil {
		return o.importers[path], nil
	}
	packages, err := seedrun.GoTool{}.List(ctx, "ImportPath,Imports,TestImports,XTestImports", "./...")
	if err != nil {
		return nil, err
	}
	o.importers = map[string][]string{}
	for _, p := range packages {
		if strings.HasPrefix(p.ImportPath, "odradek/sim") ||
			strings.HasPrefix(p.ImportPath, "odradek/lab") ||
			strings.HasPrefix(p.ImportPath, "odradek/dev/museum") {
			continue
		}
		imports := slices.Concat(p.Imports, p.TestImports, p.XTestImports)
		slices.Sort(imports)
		for _, imported := range slices.Compact(imports) {
			if imported != p.ImportPath {
				o.importers[imported] = append(o.importers[imported], p.ImportPath)
			}
		}
	}
	return o.importers[path], nil
}
