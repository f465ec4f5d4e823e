package main

import (
	"cmp"
	"errors"
	"fmt"
	"os/exec"
	"path"
	"strconv"
	"strings"
	"time"
)

// bugVariable is the environment variable that enables a bug, by its number, in a test binary.
const bugVariable = "ODRADEK_PLANTED_BUG"

// noFailFile keeps a property test from saving its failure in the source tree.
const noFailFile = "RAPID_NOFAILFILE=true"

// testDir returns the directory of the bug's directed test, relative to the repository root.
func (b *bug) testDir() string {
	dir, _, _ := strings.Cut(b.test, " ")
	return path.Clean(dir)
}

// testName returns the name of the bug's directed test, such as "TestScripts/waits".
func (b *bug) testName() string {
	_, name, _ := strings.Cut(b.test, " ")
	return name
}

// testFunction returns the name of the function that contains the bug's directed test.
func (b *bug) testFunction() string {
	function, _, _ := strings.Cut(b.testName(), "/")
	return function
}

// tryTest checks that a bug's directed test fails with the bug and passes without it.
//
// A patch names a test if fewer than about 1 in 50 seeds detect its bug. A recorded seed stops
// detecting such a bug after most changes to the simulator, and the search for another would take
// most of the museum's time.
func (m *museum) tryTest(b *bug) error {
	dir, name := b.testDir(), b.testName()
	with, err := b.build.runTest(b.number, dir, name)
	if err != nil {
		return err
	}
	without, err := m.testBaselines.get(b.test, func() (string, error) {
		return m.shared.runTest(0, dir, name)
	})
	switch {
	case err != nil:
	case without != "":
		m.fail(b, "without the bug, its test fails too: "+without)
	case with != b.testFunction():
		m.fail(b, fmt.Sprintf("survived %s %s", name, with))
	default:
		fmt.Printf(rowFormat, b.name, "test", b.test+" fails")
	}
	return err
}

// runTest runs one test of the package in dir with a bug enabled, or with none if number is 0. It
// returns "" if the test passes, and otherwise its function's name or the first line of output.
func (b *build) runTest(number int, dir, name string) (string, error) {
	// The limit is on CPU time, so that a busy machine cannot end the test.
	script := fmt.Sprintf(`ulimit -t %d && exec "$@"`, runCPUMax/time.Second)
	command := exec.Command("sh", "-c", script, "sh", b.testBinaries[dir], "-test.failfast",
		"-test.run", "^"+strings.ReplaceAll(name, "/", "$/^")+"$")
	command.Dir = dir
	command.Env = append(command.Environ(), longTests, noFailFile,
		bugVariable+"="+strconv.Itoa(number))
	out, err := command.CombinedOutput()
	exit, failed := errors.AsType[*exec.ExitError](err)
	if !failed {
		return "", err
	}
	return cmp.Or(firstFailure(out), exit.String()), nil // a killed test may have printed nothing
}
