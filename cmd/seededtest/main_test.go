package main

import (
	"flag"
	"fmt"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

var seededRuntime = flag.Bool("seeded-runtime", false, "build and test the seeded runtime")

func TestArguments(t *testing.T) {
	for _, c := range []struct{ goflags, args, want string }{
		{"", "-v ./...", "[-tags=synctests -parallel=1 -v ./...]"},
		{"-tags=a", ". -tags b,c -v", "[-tags=b,c,synctests -parallel=1 . -v]"},
		{"-trimpath '-tags=a b'", "", "[-tags=a,b,synctests -parallel=1]"},
		{"", "--tags=synctests,a", "[-tags=synctests,a -parallel=1]"},
		{"", "-args -race -tags x", "[-tags=synctests -parallel=1 -args -race -tags x]"},
		{"-race", "-race=false", "[-tags=synctests -parallel=1 -race=false]"},
		{"-race", "", "does not support -race"},
		{"", ". -race=1", "does not support -race"},
		{"-overlay=x", "", "cannot be combined"},
		{"", "-C x", "go run -C"},
		{"", "-tags", "needs a value"},
	} {
		got := fmt.Sprint(testArguments(c.goflags, strings.Fields(c.args)))
		if !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestUnknownToolchain(t *testing.T) {
	root := t.TempDir()
	first := filepath.Join(root, "src", commonEdits[0].file)
	suite.NoError(t, os.MkdirAll(filepath.Dir(first), 0o700), os.WriteFile(first, nil, 0o600))
	for name, want := range map[string]string{
		"go1.25.3":             "not go1.25.3; set GOTOOLCHAIN=go1.",
		"go1.99.0":             "run `go mod edit -go=1.",
		"devel +abc":           "needs go1.26 or go1.27",
		"go1.26.99":            "unknown source text",
		"go1.27.0-X:something": "unknown source text",
		"go1.26.8 X:something": "unknown source text",
	} {
		cache := t.TempDir()
		_, err := toolchain{GOROOT: root, GOVERSION: name}.writeOverlay(cache)
		if !strings.Contains(fmt.Sprint(err), want) || len(suite.Must(os.ReadDir(cache))) > 0 {
			t.Errorf("%s: got %v, want %q and no file", name, err, want)
		}
	}
}

func TestEditsApply(t *testing.T) {
	goLine := regexp.MustCompile(`\ngo (\S+)`).FindSubmatch(suite.Must(os.ReadFile("../../go.mod")))
	required := toolchain{GOVERSION: "go" + string(goLine[1])}
	if _, err := required.edits(); err != nil {
		t.Fatalf("go.mod requires %s; add it as the package comment describes", required.GOVERSION)
	}
	tc := suite.Must(findToolchain())
	if _, err := tc.edits(); err != nil {
		t.Skip(err)
	}
	for file, text := range suite.Must(tc.editedSources()) {
		_, err := parser.ParseFile(token.NewFileSet(), file, text, parser.SkipObjectResolution)
		suite.NoError(t, err)
	}
}

// The go command downloads the toolchains that are not installed.
func TestSeededRuntime(t *testing.T) {
	if !*seededRuntime {
		t.Skip("needs -seeded-runtime")
	}
	for _, r := range releases {
		t.Run(r.tested, func(t *testing.T) {
			t.Setenv("GOTOOLCHAIN", r.tested)
			tc := suite.Must(findToolchain())
			if !strings.HasPrefix(tc.GOVERSION, r.tested) {
				t.Fatalf("the go command selected %s", tc.GOVERSION)
			}
			checkProbe(t, tc)
		})
	}
}

// The probe prints a digest of everything that the seed must determine. Its second process has a
// toolchain in the module cache, where a download puts it.
func checkProbe(t *testing.T, installed toolchain) {
	downloaded := installed
	downloaded.GOMODCACHE = t.TempDir()
	downloaded.GOROOT = filepath.Join(downloaded.GOMODCACHE, "toolchain")
	suite.NoError(t, os.Symlink(installed.GOROOT, downloaded.GOROOT))

	var digests []string
	for _, tc := range []toolchain{installed, downloaded} {
		command := suite.Must(tc.testCommand(t.TempDir(), []string{"-v", "-count=2", "-cpu=1,4"}))
		command.Dir = "testdata/probe"
		command.Env = append(command.Env, "GOMODCACHE="+tc.GOMODCACHE)
		output, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, output)
		}
		digests = append(digests, regexp.MustCompile(`digest \w+`).FindAllString(string(output), -1)...)
	}
	if len(digests) != 8 || len(slices.Compact(slices.Clone(digests))) != 1 {
		t.Errorf("want 8 equal digests, got %q", digests)
	}
}
