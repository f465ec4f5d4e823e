package main

import (
	"errors"
	"fmt"
	"os/exec"
	"path"
	"strconv"
	"strings"
)

// bugVariable is the environment variable that enables a bug, by its number, in a test binary.
const bugVariable = "ODRADEK_PLANTED_BUG"

// testDir returns the directory of the bug's directed test, relative to the repository root.
func (b *bug) testDir() string {
	dir, _, _ := strings.Cut(b.test, " ")
	return path.Clean(dir)
}

// testName returns the name of the bug's directed test.
func (b *bug) testName() string {
	_, name, _ := strings.Cut(b.test, " ")
	return name
}

// tryTest checks that a bug's directed test fails with the bug and passes without it.
//
// A patch names a test if fewer than 1 in 1,000 seeds detect its bug. A recorded seed would stop
// detecting such a rare bug after any change to the simulator, and finding another could take
// hours.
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
	case with != name:
		m.fail(b, fmt.Sprintf("survived %s %s", name, with))
	default:
		fmt.Printf(rowFormat, b.name, "test", b.test+" fails")
	}
	return err
}

// runTest runs one test of the package in dir with a bug enabled, or with none if number is 0. It
// returns "" if the test passes, and otherwise the test's name or the first line of output.
func (b *build) runTest(number int, dir, name string) (string, error) {
	command := exec.Command(b.testBinaries[dir], "-test.failfast", "-test.timeout", testTimeout,
		"-test.run", "^"+name+"$")
	command.Dir = dir
	command.Env = append(command.Environ(), longTests, bugVariable+"="+strconv.Itoa(number))
	out, err := command.CombinedOutput()
	if _, failed := errors.AsType[*exec.ExitError](err); failed {
		return firstFailure(out), nil
	}
	return "", err
}
