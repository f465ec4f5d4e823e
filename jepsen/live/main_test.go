package live

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"odradek/dev/testkit/suite"
)

// brokerBinary builds the broker on its first call and returns the path.
var brokerBinary func() (string, error)

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "odradek-live-test-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer os.RemoveAll(dir)
	brokerBinary = sync.OnceValues(func() (string, error) {
		if err := dependOnSources(); err != nil {
			return "", err
		}
		binary := filepath.Join(dir, "odradek")
		return binary, run("go", "build", "-ldflags=-s", "-o", binary, "odradek/cmd/odradek")
	})
	m.Run()
}

// dependOnSources opens the directories of the binary's packages. The test cache does not see what
// a child process reads, and would otherwise keep a result after the broker has changed.
func dependOnSources() error {
	dirs, err := exec.Command("go", "list", "-deps", "-f", "{{.Dir}}", "odradek/cmd/odradek").Output()
	if err != nil {
		return fmt.Errorf("list the packages of the binary: %w", err)
	}
	for dir := range strings.Lines(string(dirs)) {
		if _, err := os.ReadDir(strings.TrimSuffix(dir, "\n")); err != nil {
			return err
		}
	}
	return nil
}

// buildBroker returns a binary of this tree that all tests share. The quick suite skips the test.
func buildBroker(t *testing.T) string {
	t.Helper()
	suite.LongOnly(t)
	binary, err := brokerBinary()
	if err != nil {
		t.Fatal(err)
	}
	return binary
}
