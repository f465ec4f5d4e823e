package node

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

var externalModule = flag.Bool("external-module", false,
	"build and test the modules in the manual, which may download dependencies")

// documentedRepository is the target of the manual's replace directive. The tests put the checkout
// in its place.
const documentedRepository = "HOST/OWNER/odradek COMMIT"

// The module in docs/guides/embedding.md has the same go and godebug directives as go.mod. With
// -external-module, which `make embedding` passes, it is also built and tested.
func TestDocumentedModule(t *testing.T) {
	page := string(suite.Must(os.ReadFile("../docs/guides/embedding.md")))
	directives := regexp.MustCompile(`(?m)^(go|godebug) .*\n`)
	for _, line := range directives.FindAllString(string(suite.Must(os.ReadFile("../go.mod"))), -1) {
		if !strings.Contains(page, line) {
			t.Errorf("docs/guides/embedding.md lacks %q from go.mod", line)
		}
	}
	if !strings.Contains(documentedFiles("embedding.md")["go.mod"], documentedRepository) {
		t.Errorf("the go.mod in docs/guides/embedding.md lacks %q", documentedRepository)
	}
	if *externalModule {
		dir := testModule(t, documentedFiles("embedding.md"), "TestFailover")
		checkNotLinked(t, runGo(t, dir, "list", "-deps", "-test"), `odradek/(sim|cmd|jepsen)|spf13`)
	}
}

func TestDocumentedStreamsModule(t *testing.T) {
	files := documentedFiles("streams.md")
	for _, name := range []string{"main.go", "main_test.go"} {
		if files[name] != string(suite.Must(os.ReadFile("../examples/wordcount/"+name))) {
			t.Errorf("docs/guides/streams.md differs from examples/wordcount/%s", name)
		}
	}
	if *externalModule {
		files["go.mod"] = documentedFiles("embedding.md")["go.mod"]
		dir := testModule(t, files, "TestUnderFaults")
		checkNotLinked(t, runGo(t, dir, "list", "-deps"), `odradek/(sim|broker)|pebble`)
	}
}

// documentedFiles returns a page's code blocks that begin with a file name.
func documentedFiles(page string) map[string]string {
	blocks := regexp.MustCompile("(?s)```\\w*\n// (\\w+\\.\\w+)\n(.*?)```")
	files := map[string]string{}
	for _, block := range blocks.FindAllSubmatch(suite.Must(os.ReadFile("../docs/guides/"+page)), -1) {
		files[string(block[1])] = string(block[2])
	}
	return files
}

// testModule writes a module outside the checkout, and requires that the named test passes there.
func testModule(t *testing.T, files map[string]string, test string) (dir string) {
	dir = t.TempDir()
	checkout := `"` + suite.Must(filepath.Abs("..")) + `"`
	for name, text := range files {
		text = strings.Replace(text, documentedRepository, checkout, 1)
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	runGo(t, dir, "mod", "tidy")
	if output := runGo(t, dir, "test", "-v"); !strings.Contains(output, "--- PASS: "+test) {
		t.Error(output)
	}
	return dir
}

func checkNotLinked(t *testing.T, packages, unwanted string) {
	if found := regexp.MustCompile("("+unwanted+").*").FindAllString(packages, -1); found != nil {
		t.Errorf("the module links %v", found)
	}
}

func runGo(t *testing.T, dir string, args ...string) string {
	command := exec.CommandContext(t.Context(), "go", args...)
	command.Dir = dir
	output, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("go %v: %v\n%s", args, err, output)
	}
	return string(output)
}
