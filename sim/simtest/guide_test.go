package simtest

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

const guidePath = "../../docs/guides/simtest.md"

var (
	externalModule = flag.Bool("external-module", false,
		"build and test the module in the guide, which may download dependencies")
	withSeededRuntime = flag.Bool("seeded-runtime", false,
		"like -external-module, but with the seeded runtime, which recompiles every package")
)

func TestDocumentedModule(t *testing.T) {
	if !*externalModule {
		t.Skip("needs -external-module")
	}
	output := runGo(t, writeModule(t, nil), 0, "test", "-tags", "synctests", "-v")
	expectText(t, output, "--- PASS: TestBilling", "--- PASS: TestLeaderCrash", "seed 20: pass")
}

// The guide's application loses records if it commits before it writes its output. The module
// keeps the guide's old version of franz-go, so this also fails if simtest needs a later one.
func TestDocumentedModuleShrinks(t *testing.T) {
	if !*withSeededRuntime {
		t.Skip("needs -seeded-runtime")
	}
	const produce = "if err := client.ProduceSync(ctx, invoices...)"
	const require = "require odradek v0.0.0\n"
	page := string(suite.Must(os.ReadFile(guidePath)))
	keepFranz := regexp.MustCompile(`replace github.com/twmb/franz-go => .*\n`).FindString(page)
	dir := writeModule(t, []string{
		produce, "client.CommitRecords(ctx, orders...)\n" + produce,
		require, require + keepFranz,
	})
	expectText(t, runGo(t, dir, 0, "list", "-m", "github.com/twmb/franz-go"), " => ")
	output := runGo(t, dir, 1, "run", "odradek/cmd/seededtest", "-run", "TestBilling")
	expectText(t, output, "at-least-once is violated", "the replay was exact", "Script: []string{",
		"simtest-seed-", "go run odradek/cmd/seededtest -tags synctests")
}

// writeModule writes the guide's files outside the checkout. edits has pairs of old and new text.
func writeModule(t *testing.T, edits []string) (dir string) {
	dir = t.TempDir()
	checkout := strconv.Quote(suite.Must(filepath.Abs("../..")))
	replacer := strings.NewReplacer(append(edits, "../odradek", checkout)...)
	page := replacer.Replace(string(suite.Must(os.ReadFile(guidePath))))
	blocks := regexp.MustCompile("(?s)```\\w*\n// (\\w+\\.\\w+)\n(.*?)```")
	for _, block := range blocks.FindAllStringSubmatch(page, -1) {
		suite.NoError(t, os.WriteFile(filepath.Join(dir, block[1]), []byte(block[2]), 0o600))
	}
	runGo(t, dir, 0, "mod", "tidy")
	return dir
}

func runGo(t *testing.T, dir string, exitCode int, args ...string) string {
	command := exec.CommandContext(t.Context(), "go", args...)
	command.Dir = dir
	command.Env = append(command.Environ(), "TMPDIR="+t.TempDir())
	output, err := command.CombinedOutput()
	t.Logf("go %v:\n%s", args, output)
	if command.ProcessState.ExitCode() != exitCode {
		t.Fatalf("got %v, want exit code %d", err, exitCode)
	}
	return string(output)
}
