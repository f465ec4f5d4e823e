package apprun

import (
	"strings"
	"testing"

	"odradek/core/batch"
	"odradek/dev/testkit/suite"
)

func TestInvalidPlans(t *testing.T) {
	a := Record{Key: []byte("a"), Value: []byte(`{"id":1}`)}
	b := Record{Key: []byte("b"), Value: []byte(`{"id":2}`)}
	for _, c := range []struct {
		config PipelineConfig
		want   string
	}{
		{PipelineConfig{Expect: "once"}, "unknown guarantee"},
		{PipelineConfig{Outputs: []string{"in"}}, "named twice"},
		{PipelineConfig{Transactions: "abort"}, "unknown kind of transactions"},
		{PipelineConfig{UserCheck: true, Ordered: true}, "only to the built-in check"},
		{PipelineConfig{Records: [][]Record{{a}, {b}}}, "of each input"},
		{PipelineConfig{Match: "json:"}, "cannot match"},
		{PipelineConfig{Match: "key=id"}, "cannot match"},
		{PipelineConfig{Count: InputRecordsMax + 1}, "1 to 200000 records"},
		{PipelineConfig{Duration: 30}, "at least 100ms"},
		{PipelineConfig{Records: [][]Record{{}}}, "no records"},
		{PipelineConfig{Records: [][]Record{{a}}, Count: 1}, "either"},
		{PipelineConfig{Records: [][]Record{{a, {}}}}, "record 2 has no key"},
		{PipelineConfig{Records: [][]Record{{a, b, a}}}, "records 1 and 3 have the same key"},
		{PipelineConfig{Records: [][]Record{{a, b}}, Ordered: true}, "no two input records share"},
		{PipelineConfig{Ordered: true, Match: "key"}, "the same key"},
	} {
		c.config.Inputs = []string{"in"}
		c.config.Outputs = append(c.config.Outputs, "out")
		if _, err := NewPipelinePlan(c.config); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("NewPlan(%+v) returns %v, want %q", c.config, err, c.want)
		}
	}
}

func TestSelectors(t *testing.T) {
	r := Record{Key: []byte("k"), Value: []byte(`{"a":{"id":9007199254740993},"s":"\u0078","n":null}`),
		Headers: []batch.Header{{Key: "id", Value: []byte("old")}, {Key: "id", Value: []byte("new")}}}
	for text, want := range map[string]string{
		"key":       "k",
		"value":     string(r.Value),
		"header:id": "new",
		"header:ID": "",
		"json:a.id": "9007199254740993",
		"json:$.s":  "x",
		"json:.s":   "x",
		"json:n":    "",
		"json:id":   "",
	} {
		if got, ok := suite.Must(parseSelector(text)).of(r); got != want || ok != (want != "") {
			t.Errorf("%s selects %q, %t; want %q", text, got, ok, want)
		}
	}
}

func TestGeneratedIDs(t *testing.T) {
	for match, want := range map[string]string{
		"json:amount":   "1",
		"json:order.id": "r1",
		"header:order":  "r1",
	} {
		plan := suite.Must(NewPipelinePlan(PipelineConfig{Inputs: []string{"in"}, Match: match}))
		if plan.records[0].id != want {
			t.Errorf("%s: the first ID is %q, want %q", match, plan.records[0].id, want)
		}
	}
}
