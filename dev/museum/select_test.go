package main

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestSelectPatches(t *testing.T) {
	root := fstest.MapFS{}
	for name := range strings.FieldsSeq("01-a 03-b 15-c 150-d 31-e 200-f unfound/57-g") {
		root[breaksDir+"/"+name+".patch"] = &fstest.MapFile{}
	}
	for only, want := range map[string]string{
		"":           "01-a 03-b 15-c 31-e 150-d 200-f",
		"15":         "15-c",
		"1":          "01-a",
		"3":          "03-b",
		"03":         "03-b",
		"150,3,03-b": "03-b 150-d",
		"15-":        "15-c",
		"57":         "unfound/57-g",
		"unfound,1":  "01-a unfound/57-g",
		"20":         "error",
		"1,2":        "error",
		"1,":         "error",
		"*":          "error",
	} {
		patches, err := selectPatches(root, strings.Split(only, ","))
		got := strings.NewReplacer(breaksDir+"/", "", ".patch", "").Replace(strings.Join(patches, " "))
		if err != nil {
			got = "error"
		}
		if got != want {
			t.Errorf("--only %q selects %q (%v), want %q", only, got, err, want)
		}
	}
}

func TestSelectPackages(t *testing.T) {
	root := fstest.MapFS{}
	for name, text := range map[string]string{
		"1-a":         "--- a/log/x.go\n",
		"2-b":         "# A bug.\n# test: ./server TestIt\n--- a/log/index/x.go\n",
		"3-c":         "# A bug.\n--- a/raft/x.go\n--- a/replica/x.go\n",
		"unfound/4-d": "--- a/log/x.go\n",
	} {
		root[breaksDir+"/"+name+".patch"] = &fstest.MapFile{Data: []byte(text)}
	}
	for _, c := range []struct{ packages, only, want string }{
		{"log", "", "1-a"},
		{"./server/,replica", "", "2-b 3-c"},
		{"raft", "3,4,1", "1-a 3-c unfound/4-d"},
		{"", "2", "2-b"},
		{"", "", ""},
		{".,other", "", ""},
	} {
		s := &selection{only: c.only}
		if err := s.addPackages(c.packages); err != nil {
			t.Fatal(err)
		}
		patches, err := s.patches(root)
		got := strings.NewReplacer(breaksDir+"/", "", ".patch", "").Replace(strings.Join(patches, " "))
		if err != nil || got != c.want {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
	for _, invalid := range []string{"/log", "../log", "log/...", "log raft"} {
		if new(selection).addPackages(invalid) == nil {
			t.Errorf("--packages accepts %q", invalid)
		}
	}
}
