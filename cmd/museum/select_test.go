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
