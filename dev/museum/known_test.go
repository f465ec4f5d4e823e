package main

import (
	"os"
	"testing"
	"testing/fstest"

	"odradek/dev/testkit/suite"
	"odradek/sim/seedrun"
)

func TestCacheKeepsTheLatestSeedsOfExistingBugs(t *testing.T) {
	const conflict = "2-b 1 2 3 4 5 6\n<<<<<<< ours\n1-a 2 x\r\n=======\n1-a 9 2\n4-gone 1\n5-test 1"
	t.Chdir(t.TempDir())
	suite.NoError(t, os.CopyFS(".", fstest.MapFS{
		"seeds.txt":    {Data: []byte(conflict)},
		"1-a.patch":    {},
		"2-b.patch":    {},
		"5-test.patch": {Data: []byte("# A bug.\n# test: ./p TestIt\n")},
	}))
	cache, err := readCache("seeds.txt")
	suite.NoError(t, err)
	suite.NoError(t, cache.put("1-a", 9), cache.put("2-b", 7), cache.put("3-c", 3))
	got := string(suite.Must(os.ReadFile("seeds.txt")))
	if want := knownHeader + "1-a 9 2\n2-b 7 1 2 3 4 5\n3-c 3\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyListedRulesDetectABug(t *testing.T) {
	runs, err := parseRunKind("# A bug.\n# nodes: 3\n# rules: I-One, I-Two\n--- a/x.go\n")
	if err != nil {
		t.Fatal(err)
	}
	for rule, want := range map[string]bool{"I-One": true, "I-Two": true, "I-On": false, "": false} {
		failed := seedrun.Result{Verdict: "fail", Rule: rule}
		if runs.detects(failed) != want || !runs.withAllRules().detects(failed) {
			t.Errorf("a failure by %q: found is not %v", rule, want)
		}
	}
}
