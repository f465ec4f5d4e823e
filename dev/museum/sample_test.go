package main

import (
	"bytes"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/dev/museum/internal/mutate"
)

func TestPatch(t *testing.T) {
	const before = "1\n2\n3\n4\n5\n6\n7\n8\n9\n"
	for _, c := range []struct{ name, after, want string }{
		{"a line in the middle", "1\n2\n3\n4\nfive\n6\n7\n8\n9\n",
			"@@ -2,7 +2,7 @@\n 2\n 3\n 4\n-5\n+five\n 6\n 7\n 8\n"},
		{"the first line", "one\n2\n3\n4\n5\n6\n7\n8\n9\n",
			"@@ -1,4 +1,4 @@\n-1\n+one\n 2\n 3\n 4\n"},
		{"lines deleted at the end", "1\n2\n3\n4\n5\n6\n7\n",
			"@@ -5,5 +5,3 @@\n 5\n 6\n 7\n-8\n-9\n"},
		{"a duplicated line", "1\n2\n2\n3\n4\n5\n6\n7\n8\n9\n",
			"@@ -1,5 +1,6 @@\n 1\n 2\n+2\n 3\n 4\n 5\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := patch("n.txt", []byte(before), []byte(c.after))
			if want := "--- a/n.txt\n+++ b/n.txt\n" + c.want; got != want {
				t.Errorf("got\n%s\nwant\n%s", got, want)
			}
			if applied := apply(t, before, got); applied != c.after {
				t.Errorf("git apply makes\n%s", applied)
			}
		})
	}
}

// apply runs git apply on the file n.txt and returns the result.
func apply(t *testing.T, before, patch string) string {
	dir := t.TempDir()
	name := filepath.Join(dir, "n.txt")
	if err := os.WriteFile(name, []byte(before), 0o600); err != nil {
		t.Fatal(err)
	}
	command := exec.Command("git", "apply", "-")
	command.Dir, command.Stdin = dir, strings.NewReader(patch)
	command.Env = append(os.Environ(), "GIT_CEILING_DIRECTORIES="+filepath.Dir(dir))
	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("git apply: %s", out)
	}
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestCounters instruments a function with the cover tool and checks which counters are selected
// for each position.
func TestCounters(t *testing.T) {
	const source = `package p

func f(a, b int) int {
	if a < b {
		a++
	} else if a > 2*b {
		b++
	}
	switch a {
	case b - 1:
		return b
	}
	return a
}
`
	name := filepath.Join(t.TempDir(), "p.go")
	if err := os.WriteFile(name, []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command("go", "tool", "cover", "-mode=set", "-var=C", name).Output()
	if err != nil {
		t.Fatal(err)
	}
	blocks := blocksOf("p.go", out)
	at := func(text string) position {
		before := source[:strings.Index(source, text)]
		return position{strings.Count(before, "\n") + 1, len(before) - strings.LastIndex(before, "\n")}
	}
	for _, c := range []struct{ text, begins string }{
		{"a < b", "if a < b"},
		{"a++", "a++"},
		{"b++", "b++"},
		{"return b", "return b"},
		{"return a", "return a"},
		{"b - 1", ""}, // a case expression is in no block, so all counters are selected
	} {
		p := at(c.text)
		counters := countersOf(blocks, &mutate.Mutation{File: "p.go",
			At:           token.Position{Line: p.Line, Column: p.Column},
			FunctionFrom: token.Position{Line: 3, Column: 1},
			FunctionTo:   token.Position{Line: 14, Column: 2}})
		switch {
		case c.begins == "" && len(counters) != len(blocks):
			t.Errorf("%s: %d counters, want all %d", c.text, len(counters), len(blocks))
		case c.begins != "" && (len(counters) != 1 || blocks[counters[0]].From != at(c.begins)):
			t.Errorf("%s: counters %v of blocks %v, want the one from %v", c.text, counters, blocks,
				at(c.begins))
		}
	}
}

// A partial line left by a killed process must not affect other lines.
func TestLines(t *testing.T) {
	name := filepath.Join(t.TempDir(), "results.jsonl")
	if empty, err := readLines[outcome](name); err != nil || empty != nil {
		t.Errorf("no file is %v, %v", empty, err)
	}
	if err := os.WriteFile(name, []byte("{\"id\":\"a\"}\n{\"id\":\"b"), 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := openLines(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := appendLine(file, &outcome{ID: "c"}); err != nil {
		t.Fatal(err)
	}
	all, err := readLines[outcome](name)
	var ids []string
	for _, j := range all {
		ids = append(ids, j.ID)
	}
	if err != nil || !slices.Equal(ids, []string{"a", "c"}) {
		t.Errorf("read %q, %v", ids, err)
	}
}

func TestTable(t *testing.T) {
	var out bytes.Buffer
	printTable(&out, []*outcome{
		{Kind: mutate.Negate, Package: "core/log", Found: true, Runs: 3, Seeds: 100},
		{Kind: mutate.Negate, Package: "broker", Found: true, Runs: 200, Seeds: 300},
		{Kind: mutate.DropCall, Package: "broker", Test: "broker TestIt", Runs: 9, Seeds: 500},
		{Kind: mutate.DropCall, Package: "broker", Seeds: 500},
		{Kind: mutate.DropCall, Package: "broker", Runs: 400, Seeds: 500},
		{Kind: mutate.DropCall, Package: "broker", Runs: 400, Seeds: 500, Differed: 1},
		{Kind: mutate.DropCall, Package: "replica", Seeds: 100},
	}, (&sample{budget: 500}).finished)
	const want = `
                                            found within runs     by  by nothing
                                      made     10   100  1500  tests    all unreached no change
negate-condition                         2      1     1     2      0      0         0         0
drop-call                                4      0     0     0      1      3         1         1

broker                                   5      0     0     1      1      3         1         1
core/log                                 1      1     1     1      0      0         0         0

all                                      6      1     1     2      1      3         1         1
1 more are not judged yet
`
	if out.String() != want {
		t.Errorf("got%s\nwant%s", &out, want)
	}
}
