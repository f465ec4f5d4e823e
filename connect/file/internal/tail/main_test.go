package tail

import (
	"flag"
	"os"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

func TestMain(m *testing.M) {
	m.Run()
	if path := flag.Lookup("test.testlogfile").Value.String(); path != "" {
		suite.MustSucceed(trimAccessLog(path))
	}
}

// trimAccessLog removes temporary files from the log of accesses by which `go test` decides whether
// a cached result is valid. The go command ignores them too, but only after resolving the links in
// each path, which takes longer than the tests. Input files must be in testdata.
func trimAccessLog(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var kept []byte
	for line := range strings.Lines(string(text)) {
		operation, name, _ := strings.Cut(line, " ")
		isFile := operation == "stat" || operation == "open" || operation == "chdir"
		if !isFile || strings.Contains(name, "testdata") {
			kept = append(kept, line...)
		}
	}
	return os.WriteFile(path, kept, 0o600)
}
