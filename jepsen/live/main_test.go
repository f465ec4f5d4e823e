package live

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"odradek/internal/testing/suite"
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
		binary := filepath.Join(dir, "odradek")
		return binary, run("go", "build", "-ldflags=-s", "-o", binary, "odradek/cmd/odradek")
	})
	m.Run()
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
