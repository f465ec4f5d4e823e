package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	gobuild "go/build"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"odradek/core/base/units"
	"odradek/sim/seedrun"
)

// rulesFile is the generated page that lists the simulator's rules.
const rulesFile = "docs/reference/simulation-rules.md"

// checkBugs implements --check. It verifies that the bugs apply and type-check, and that their
// directed tests, scenarios and rules exist. It links and runs nothing.
func checkBugs(bugs []*bug) error {
	if _, _, err := shareBugs(bugs); err != nil {
		return err
	}
	rules, err := os.ReadFile(rulesFile)
	if err != nil {
		return err
	}
	var problems []error
	for _, b := range bugs {
		if err := errors.Join(b.checkPatch(), b.checkTest(), b.checkRuns(rules)); err != nil {
			problems = append(problems, fmt.Errorf("%s: %w", b.name, err))
		}
	}
	fmt.Printf("checked %s: %d invalid\n", units.Plural(int64(len(bugs)), "planted bug"),
		len(problems))
	return errors.Join(problems...)
}

// checkPatch verifies that a bug applies and type-checks. shareBugs has type-checked the bugs that
// it numbered. For any other bug, the patched packages are compiled, but not their importers.
func (b *bug) checkPatch() error {
	if b.problem != nil || b.number > 0 {
		return b.problem
	}
	dir, err := os.MkdirTemp("", "museum-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	tool := seedrun.GoTool{Scratch: dir}
	overlay, err := tool.WriteOverlay(b.files)
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "museum: %s needs a separate build\n", b.name)
	arguments := append([]string{"build", "-overlay", overlay, "-o", os.DevNull},
		patchedPackages(b)...)
	_, err = tool.Run(context.Background(), arguments...)
	return err
}

// checkTest verifies that a bug's directed test exists, if it names one.
func (b *bug) checkTest() error {
	if b.test == "" {
		return nil
	}
	dir, name := b.testDir(), b.testFunction()
	p, err := gobuild.ImportDir(dir, 0)
	if err != nil {
		return fmt.Errorf("find the directed test %s: %w", name, err)
	}
	for _, file := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
		source, err := os.ReadFile(filepath.Join(dir, file))
		if err != nil {
			return err
		}
		if strings.HasPrefix(name, "Test") && bytes.Contains(source, []byte("\nfunc "+name+"(")) {
			return nil
		}
	}
	return fmt.Errorf("%s has no test %q; correct the patch's test header", dir, name)
}

// checkRuns verifies the headers of a bug that seeds detect. rules is the text of rulesFile.
func (b *bug) checkRuns(rules []byte) error {
	if b.test != "" {
		return nil
	}
	if b.runs.rules == "" && !b.unfound {
		return errors.New("any failure would count as detecting it; add a rules header")
	}
	for _, name := range b.runs.ruleNames() {
		if !bytes.Contains(rules, []byte("| [`"+name+"`]")) {
			return fmt.Errorf("%s has no rule %q; correct the patch's rules header, or run make docs",
				rulesFile, name)
		}
	}
	return b.runs.recipe(1).Validate()
}
