package scenarios

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"odradek/dev/testkit/script"
	"odradek/dev/testkit/suite"
)

var externalModule = flag.Bool("external-module", false,
	"build and run the module in the manual, which may download dependencies")

const (
	checkout = "../../.."
	rulePage = checkout + "/docs/lab/your-own-rule.md"
	// documentedRepository is the target of the page's replace directive.
	documentedRepository = "HOST/OWNER/odradek COMMIT"
)

// The module in docs/lab/your-own-rule.md is examples/twocopies. With -external-module, which
// `make embedding` passes, the page's commands also run in it, outside the checkout. Adding
// -rewrite updates the sweep's output.
func TestDocumentedRuleModule(t *testing.T) {
	page := read(t, rulePage)
	find := func(pattern string) []string {
		match := regexp.MustCompile("(?s)" + pattern).FindStringSubmatch(page)
		if match == nil {
			t.Fatalf("nothing in %s matches %q", rulePage, pattern)
		}
		return match
	}
	program := find("```go\n// main.go\n(.*?)```")[1]
	if program != read(t, checkout+"/examples/twocopies/main.go") {
		t.Errorf("%s differs from examples/twocopies/main.go", rulePage)
	}
	module := find("```\n// go.mod\n(.*?)```")[1]
	goVersion := regexp.MustCompile(`\ngo .*\n`).FindString(read(t, checkout+"/go.mod"))
	expectText(t, module, goVersion, documentedRepository)
	setup := find("```\n(go mod tidy\n.*?)```")[1]
	example := find("\n\\$ (go run \\. sweep [^\n]*)\n(.*?)```")
	sweep, documented := example[1], example[2]
	if !*externalModule {
		return
	}

	dir := t.TempDir()
	target := `"` + suite.Must(filepath.Abs(checkout)) + `"`
	module = strings.Replace(module, documentedRepository, target, 1)
	suite.NoError(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte(module), 0o666))
	suite.NoError(t, os.WriteFile(filepath.Join(dir, "main.go"), []byte(program), 0o666))
	runShell(t, dir, setup, 0)

	output := runShell(t, dir, sweep, 1) // two-copies loses records
	script.Check(t, rulePage, strings.Replace(page, documented, output, 1))
	lines := strings.Split(strings.TrimSpace(output), "\n")
	replay := lines[len(lines)-1]
	expectText(t, runShell(t, dir, replay, 1), "violates I-", "variant two-copies")

	// A user must not wait for the compilation of the other commands, or of the real network.
	unwanted := regexp.MustCompile(`odradek/(cmd/odradek|netio|connect|streams|lab/playground).*`)
	if found := unwanted.FindAllString(runShell(t, dir, "go list -deps", 0), -1); found != nil {
		t.Errorf("the module links %v", found)
	}
}

// runShell requires an exit status, and returns the standard output.
func runShell(t *testing.T, dir, commands string, status int) string {
	t.Helper()
	var stderr strings.Builder
	shell := exec.CommandContext(t.Context(), "sh", "-ec", commands)
	shell.Dir = dir
	shell.Stderr = &stderr
	stdout, err := shell.Output()
	failedEarly := status != 0 && len(stdout) == 0 // go run also exits with 1 if the build fails
	if shell.ProcessState.ExitCode() != status || failedEarly {
		t.Fatalf("%s: %v, want status %d\n%s%s", commands, err, status, stdout, &stderr)
	}
	return string(stdout)
}
