package explore

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/dev/testkit/suite"
)

const validFinding = `{"format": 1, "seed": 18446744073709551615, "nodes": 3, "workload": "queues",
	"without": ["disk.full"], "branches": [{"at": 5, "seed": 1, "follow": 7, "quiet": true,
	"event": {"after": "task: scrub", "node": 1, "effect": "pause", "step": 2, "lasts": 9}}]}`

func TestFindingRoundTrip(t *testing.T) {
	want, err := ParseFinding([]byte(validFinding))
	path := filepath.Join(t.TempDir(), "finding.json")
	if err == nil {
		err = want.Save(path)
	}
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, readFinding(t, path)); diff != "" {
		t.Error(diff)
	}
	// A write that fails leaves the earlier file.
	if err := os.Mkdir(path+".tmp", 0o777); err != nil {
		t.Fatal(err)
	}
	if (Finding{}).Save(path) == nil || readFinding(t, path).Seed != want.Seed {
		t.Error("the file was overwritten in place")
	}
}

func TestInvalidFindings(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{`"format": 1,`, ``, "not a finding"},
		{`"format": 1`, `"format": 2`, "format 2"},
		{`}}]}`, `}}]} {}`, "not a finding"},
		{`"seed": 18446744073709551615,`, ``, "needs a format and a seed"},
		{`18446744073709551615`, `null`, "needs a format and a seed"},
		{`18446744073709551615`, `1.8e19`, "line 1: seed cannot be a JSON number 1.8e19"},
		{`"lasts": 9`, `"lasts": "9ms"`, "line 3: lasts cannot be a JSON string; write a whole"},
		{`"quiet": true,`, `"quiet": true,,`, "line 2: invalid character"},
		{`"nodes": 3`, `"nodes": 0`, "nodes"},
		{`"queues"`, `"queue"`, "unknown workload"},
		{`"disk.full"`, `"disk"`, "unknown fault"},
		{`"quiet"`, `"quite"`, "unknown field"},
		{`"at": 5`, `"at": -5`, "branch 1: at"},
		{`"follow": 7`, `"follow": 7000000000000`, "follow"},
		{`"pause"`, `"stop"`, "unknown effect"},
		{`"step": 2`, `"step": -2`, "step"},
	} {
		_, err := ParseFinding([]byte(strings.Replace(validFinding, c.old, c.new, 1)))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.new, err, c.want)
		}
	}
}

func FuzzParseFinding(f *testing.F) {
	f.Add([]byte(validFinding))
	f.Fuzz(func(t *testing.T, text []byte) {
		if found, err := ParseFinding(text); err == nil && found.Config().Nodes < 1 {
			t.Errorf("accepted %+v", found)
		}
	})
}

func readFinding(t *testing.T, path string) Finding {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	f, err := ParseFinding(text)
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return f
}

// The findings in sim/seeds/findings once failed.
func TestRecordedFindingsPass(t *testing.T) {
	suite.LongOnly(t)
	paths, err := filepath.Glob("../seeds/findings/*.json")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no findings: %v", err)
	}
	for _, path := range paths {
		if o := Run(readFinding(t, path).Config()); !o.Passed() {
			t.Errorf("%s: %s", path, o.Summary())
		}
	}
}
