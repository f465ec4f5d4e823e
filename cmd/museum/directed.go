package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
)

// bugVariable is the environment variable that enables a bug, by its number, in a test binary.
const bugVariable = "ODRADEK_PLANTED_BUG"

// directedTests runs the tests that patches name in their "test" header. A patch names a test if
// fewer than 1 in 1,000 seeds detect its bug. A recorded seed would stop detecting such a rare bug
// after any change to the simulator, and finding another could take hours.
type directedTests struct {
	// dir holds the test binaries.
	dir string
	// results caches builds and runs. Its values are functions made by sync.OnceValues.
	results sync.Map
}

// tryTest checks that a bug's directed test fails with the bug and passes without it.
func (m *museum) tryTest(b *bug) error {
	path, name, _ := strings.Cut(b.test, " ")
	with, err := m.tests.run(b.build, b.number, path, name)
	if err != nil {
		return err
	}
	without, err := m.tests.run(m.shared, 0, path, name)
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

// run runs one test of the package at path with a bug enabled, or with none if number is 0. It
// returns "" if the test passes, and otherwise the test's name or the first line of output.
func (d *directedTests) run(b build, number int, path, name string) (string, error) {
	binary, err := d.once(fmt.Sprintln(b.overlay, path), func() (string, error) {
		return d.compile(b.overlay, path)
	})
	if err != nil {
		return "", err
	}
	return d.once(fmt.Sprintln(binary, number, name), func() (string, error) {
		command := exec.Command(binary, "-test.failfast", "-test.timeout", testTimeout,
			"-test.run", "^"+name+"$")
		command.Dir = path
		command.Env = append(command.Environ(), longTests, bugVariable+"="+strconv.Itoa(number))
		out, err := command.CombinedOutput()
		if _, failed := errors.AsType[*exec.ExitError](err); failed {
			return firstFailure(out), nil
		}
		return "", err
	})
}

// compile builds the test binary of the package at path.
func (d *directedTests) compile(overlay, path string) (binary string, err error) {
	dir, err := os.MkdirTemp(d.dir, "test-")
	if err != nil {
		return "", err
	}
	binary = filepath.Join(dir, "test")
	out, err := exec.Command("go", "test", "-c", "-vet=off", "-ldflags=-s -w", "-overlay", overlay,
		"-o", binary, path).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("building the tests of %s: %s", path, out)
	}
	return binary, nil
}

// once calls f the first time that it sees key, and returns the same results afterwards.
func (d *directedTests) once(key string, f func() (string, error)) (string, error) {
	cached, _ := d.results.LoadOrStore(key, sync.OnceValues(f))
	return cached.(func() (string, error))()
}
