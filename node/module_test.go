package node

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var externalModule = flag.Bool("external-module", false,
	"build and test the module of docs/embedding.md, which may download dependencies")

// The module consists of the page's code blocks that begin with a file name. See `make embedding`.
func TestDocumentedModule(t *testing.T) {
	dir, checkout := t.TempDir(), must(filepath.Abs(".."))
	page := string(must(os.ReadFile("../docs/embedding.md")))
	directives := regexp.MustCompile(`(?m)^(go|godebug) .*\n`)
	for _, line := range directives.FindAllString(string(must(os.ReadFile("../go.mod"))), -1) {
		if !strings.Contains(page, line) {
			t.Errorf("docs/embedding.md lacks %q from go.mod", line)
		}
	}
	if !*externalModule {
		return
	}
	files := regexp.MustCompile("(?s)```\\w*\n// (\\w+\\.\\w+)\n(.*?)```")
	for _, file := range files.FindAllStringSubmatch(page, -1) {
		text := strings.Replace(file[2], "../odradek", `"`+checkout+`"`, 1)
		if err := os.WriteFile(filepath.Join(dir, file[1]), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	run := func(args ...string) string {
		command := exec.CommandContext(t.Context(), "go", args...)
		command.Dir = dir
		output, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("go %v: %v\n%s", args, err, output)
		}
		return string(output)
	}
	run("mod", "tidy")
	if output := run("test", "-v"); !strings.Contains(output, "--- PASS: TestFailover") {
		t.Error(output)
	}
	unwanted := regexp.MustCompile(`odradek/(sim|cmd|jepsen).*|spf13.*`)
	if found := unwanted.FindAllString(run("list", "-deps", "-test"), -1); found != nil {
		t.Errorf("the module links %v", found)
	}
}
