package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestDocumentation checks all references in the repository's Markdown files.
func TestDocumentation(t *testing.T) {
	root, err := findRoot()
	if err != nil {
		t.Fatal(err)
	}
	problems, err := check(root)
	if err != nil {
		t.Fatal(err)
	}
	for _, problem := range problems {
		t.Error(problem)
	}
}

// TestReferenceIsCurrent checks that the generated pages match the code.
func TestReferenceIsCurrent(t *testing.T) {
	root, err := findRoot()
	if err != nil {
		t.Fatal(err)
	}
	all, err := pages(root)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range all {
		got, err := os.ReadFile(filepath.Join(root, "docs", "reference", p.name))
		if err != nil {
			t.Errorf("%v: run `make docs`", err)
			continue
		}
		if diff := cmp.Diff(p.text, string(got)); diff != "" {
			t.Errorf("docs/reference/%s is stale, run `make docs` (-want +got):\n%s", p.name, diff)
		}
	}
}

// TestCheckFindsBrokenLinks runs the checks on a small repository with every kind of broken
// reference.
func TestCheckFindsBrokenLinks(t *testing.T) {
	root := t.TempDir()
	for name, text := range map[string]string{
		"go.mod": "module odradek\n",
		"core/log/log.go": "package log\n\ntype Log struct{ Size int }\n\nfunc (l *Log) Append() {}\n\n" +
			"func replay() {}\n\ntype Door interface{ Opened() }\n\n// See docs/log.md and\n" +
			"// docs/lost.md.\nconst Max = 1\n",
		"values.yaml":    "hint: see docs/log.md#the-log and docs/log.md#lost\n",
		"docs/README.md": "# Pages\n\n[one](log.md)\n",
		"docs/log.md": "# The log\n\n## What it is, in short\n\n" +
			"Good: `log.Log`, `log.(*Log).Append`, `core/log.Log.Size`, `log.replay()`, `log.Max`,\n" +
			"`log.Door.Opened`, `log.dirs`, `kgo.Client`, `core/log/log.go`, `core/log`, [a](#the-log),\n" +
			"[b](README.md#pages), [c](https://example.org/nowhere), [d](log.md#what-it-is-in-short)\n" +
			"Bad: `log.Lag`, `log.(*Log).Prepend`, `log.redo()`, `log.Door.Closed`, `core/log/gone.go`\n" +
			"Bad: [e](gone.md) [f](#nowhere) [g](README.md#nowhere)\n" +
			"```\n`log.Lag` in a block is a quotation\n```\n",
	} {
		path := filepath.Join(root, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := check(root)
	if err != nil {
		t.Fatal(err)
	}
	page := "docs/log.md"
	want := []string{
		page + ":8: core/log has no Lag",
		page + ":8: core/log has no Log.Prepend",
		page + ":8: core/log has no redo",
		page + ":8: core/log has no Door.Closed",
		page + ":8: core/log/gone.go does not exist",
		page + ":9: broken link gone.md: no such file",
		page + ":9: broken link #nowhere: no such heading in " + page,
		page + ":9: broken link README.md#nowhere: no such heading in docs/README.md",
		"core/log/log.go:12: docs/lost.md does not exist; docs/README.md lists the pages",
		"values.yaml:1: docs/log.md#lost does not exist; docs/README.md lists the pages",
	}
	slices.Sort(want)
	slices.Sort(got)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func TestWordsSeparateGeneratedText(t *testing.T) {
	root := t.TempDir()
	text := "one two\n<!-- begin of x -->\ntable\n<!-- end of x -->\nthree\n" +
		"<!-- The rest is generated -->\nlist\n"
	if err := os.WriteFile(filepath.Join(root, "README.md"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := printWords(&out, root, []string{"README.md", "CONTRIBUTING.md"}); err != nil {
		t.Fatal(err)
	}
	want := `written generated  page
      3        18  README.md
      3        18  total (hand-written pages: 1)
`
	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

// TestStories checks that a changed story is reported unless only its times differ, and that
// regenerating it preserves the rest of the page.
func TestStories(t *testing.T) {
	root := t.TempDir()
	page := "# Page\n\n<!-- story of seed 7 -->\n```\n1s broker dies\n```\n\nafter\n\n" +
		"<!-- story of seed 8 -->\nno block\n"
	path := filepath.Join(root, "page.md")
	if err := os.WriteFile(path, []byte(page), 0o644); err != nil {
		t.Fatal(err)
	}
	story := []string{"  2s  broker  dies"}
	problems := func() []string {
		r, err := open(root)
		if err == nil {
			err = r.checkStories("page.md", func(uint64) []string { return story })
		}
		if err != nil {
			t.Fatal(err)
		}
		return r.problems
	}
	lost := "page.md:10: a story marker must be followed by a code block"
	if diff := cmp.Diff([]string{lost}, problems()); diff != "" {
		t.Errorf("only times differ (-want +got):\n%s", diff)
	}
	story = append(story, "3s broker starts")
	stale := "page.md:5: the story of seed 7 is stale: run `go run ./dev/docs -stories` and check " +
		"that it still matches the surrounding text"
	if diff := cmp.Diff([]string{lost, stale}, problems()); diff != "" {
		t.Errorf("extra line (-want +got):\n%s", diff)
	}
	if err := writeStories(root, func(uint64) []string { return story }); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	want := strings.Replace(page, "1s broker dies", "  2s  broker  dies\n3s broker starts", 1)
	if diff := cmp.Diff(want, string(got)); diff != "" {
		t.Errorf("regenerated page (-want +got):\n%s", diff)
	}
	lost = strings.Replace(lost, ":10:", ":11:", 1)
	if diff := cmp.Diff([]string{lost}, problems()); diff != "" {
		t.Errorf("problems after regenerating (-want +got):\n%s", diff)
	}
}
