package records

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
)

// Parsing a record takes dozens of allocations, so their number shows how much work a pass does.
func TestSkimDoesNotParseTheRecords(t *testing.T) {
	const lines = 1000
	const line = `{"partition":1,"timestamp":5,"key":"k","value":"v","partitionCount":3}` + "\n"
	path := filepath.Join(t.TempDir(), "export.jsonl")
	suite.NoError(t, os.WriteFile(path, []byte(strings.Repeat(line, lines)), 0o600))
	var in inputs
	suite.NoError(t, in.open([]string{path}, nil))
	defer in.close()
	m := &importer{enabled: true}
	parser := &lineParser{delimiter: "\n", importer: m, notes: new(notes), values: new(encoder)}
	skim := func() { suite.NoError(t, m.skim(t.Context(), parser, in.list[0], true)) }
	if n := testing.AllocsPerRun(3, skim); n > lines/10 {
		t.Errorf("%v allocations with nothing to check", n)
	}
	m.checkAge = func(time.Time) error { return nil }
	if n := testing.AllocsPerRun(3, skim); n > 2*lines {
		t.Errorf("%v allocations to check the timestamps", n)
	}
}
