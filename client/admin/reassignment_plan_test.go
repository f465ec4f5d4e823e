package admin

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestParseReassignmentPlan(t *testing.T) {
	const a = `{"topic":"a","partition":0,"replicas":`
	for entries, want := range map[string]string{
		a + `[2,1],"log_dirs":["any","/b"]}`: a + `[2,1],"log_dirs":["any","/b"]}`,
		a + `[1,2],"log_dirs":["any"]}`:      "for each replica",
		a + `null}`:                          "no replicas",
		a + `[null]}`:                        "entry 1 needs",
		a + `[1,1]}`:                         "same broker",
		a + "\n" + `["1"]}`:                  "line 2: unexpected string",
		a + `[1]},` + a + `[2]}`:             "a-0 is listed twice",
		`{"topic":"a","replicas":[1]}`:       "entry 1 needs",
		"":                                   `no "partitions"`,
	} {
		plan, err := ParseReassignmentPlan(`{"version":1,"partitions":[` + entries + `]}`)
		got, _ := json.Marshal(plan) // cannot fail
		if err != nil {
			got = []byte(err.Error())
		}
		if !strings.Contains(string(got), want) {
			t.Errorf("%s: got %s, want %s", entries, got, want)
		}
	}
}
