package sim

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/sim/explore"
)

func openTestDir(t *testing.T, name string) *exploreDir {
	t.Helper()
	d, err := openExploreDir(name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.close() })
	return d
}

func TestADirectoryHasOneSearch(t *testing.T) {
	name := filepath.Join(t.TempDir(), "search")
	first := openTestDir(t, name)
	if _, err := openExploreDir(name); err == nil || !strings.Contains(err.Error(), "in use") {
		t.Errorf("a second search: %v", err)
	}
	if err := os.RemoveAll(name); err != nil {
		t.Fatal(err)
	}
	openTestDir(t, name)
	if err := first.saveCorpus(); err == nil || !strings.Contains(err.Error(), "moved or removed") {
		t.Errorf("saving over another search's corpus: %v", err)
	}
}

func TestAFindingThatCannotBeWrittenIsPrinted(t *testing.T) {
	var notes strings.Builder
	r := &exploration{console: cli.NewConsole(), dir: openTestDir(t, t.TempDir()), asJSON: new(bool)}
	r.console.Err = &notes
	r.report = newExploreReport(r)
	if err := os.WriteFile(r.dir.path(findingsDir), nil, 0o666); err != nil {
		t.Fatal(err)
	}
	recipe := explore.Recipe{Seed: 7, Nodes: 1, Workload: "model"}
	if r.completed(recipe, explore.Outcome{Verdict: "fail"}) == nil {
		t.Error("the search continues")
	}
	lines := strings.Split(strings.TrimSpace(notes.String()), "\n")
	if f, err := explore.ParseFinding([]byte(lines[len(lines)-1])); err != nil ||
		f.ID() != recipe.ID() {
		t.Errorf("%v: %s", err, &notes)
	}
}

func TestOutputThatCannotBeWrittenIsAnError(t *testing.T) {
	for _, asJSON := range []bool{false, true} {
		r := &exploration{console: cli.NewConsole(), dirName: t.TempDir(), asJSON: &asJSON, jobs: 1,
			runs: 1, targets: []explore.Target{{Workload: "model", Nodes: 1}}}
		reader, writer := io.Pipe()
		reader.Close()
		if r.console.Out = writer; !errors.Is(r.run(t.Context()), io.ErrClosedPipe) {
			t.Errorf("json %v: the write error is lost", asJSON)
		}
	}
}
