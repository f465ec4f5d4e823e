package main

import (
	"os"
	"path"
	"regexp"
	"testing"
	"testing/fstest"
)

func TestCheck(t *testing.T) {
	const (
		hunk  = "--- a/p/p.go\n@@\n"
		valid = hunk + "-return n\n+return 0\n"
		rules = "# rules: I-One\n"
	)
	// want is empty for a valid bug.
	cases := []struct{ name, patch, want string }{
		{"1-seed", rules + valid, ""},
		{"2-test", "# test: ./p TestIt\n" + valid, ""},
		{"unfound/3-neither", valid, ""},
		{"unfound/4-constant", hunk + "-const n = 1\n+const n = 2\n", ""},
		{"5-subtest", "# test: ./p TestIt/case\n" + valid, ""},
		{"6-renamed", "# test: ./p TestI\n" + valid, "has no test"},
		{"7-moved", "# test: ./q TestIt\n" + valid, "find the directed test"},
		{"unfound/8-stale", hunk + "-return 5\n", "does not apply"},
		{"unfound/9-mistyped", hunk + "-return n\n+return m\n", `\n.*undefined: m`},
		{"10-any-failure", valid, "add a rules header"},
		{"11-unknown-rule", "# rules: I-One, I-Two\n" + valid, `has no rule "I-Two"`},
		{"12-scenario", "# nodes: 3\n# scenario: failover\n" + rules + valid, ""},
		{"13-too-few-nodes", "# scenario: failover\n" + rules + valid, "needs at least 3 brokers"},
	}
	root := fstest.MapFS{
		"go.mod":      {Data: []byte("module example\n")},
		rulesFile:     {Data: []byte("| [`I-One`](one.go) | A rule. |\n")},
		"p/p.go":      {Data: []byte("package p\nconst n = 1\nfunc f() int {\nreturn n\n}\n")},
		"p/p_test.go": {Data: []byte("package p\nfunc TestIt(t *testing.T) {}\n")},
	}
	for _, c := range cases {
		root[breaksDir+"/"+c.name+".patch"] = &fstest.MapFile{Data: []byte("# A bug.\n" + c.patch)}
	}
	t.Chdir(t.TempDir())
	if err := os.CopyFS(".", root); err != nil {
		t.Fatal(err)
	}
	err := runSelected(&selection{unfound: true}, checkBugs)
	if err == nil {
		t.Fatal("no bug is invalid")
	}
	for _, c := range cases {
		reported := regexp.MustCompile(path.Base(c.name) + ": .*" + c.want).MatchString(err.Error())
		if reported != (c.want != "") {
			t.Errorf("%s: want %q, got\n%v", c.name, c.want, err)
		}
	}
}
