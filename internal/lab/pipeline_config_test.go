package lab

import (
	"strings"
	"testing"

	"odradek/core/batch"
	"odradek/internal/testing/suite"
)

func TestInvalidPlans(t *testing.T) {
	a := Record{Key: []byte("a"), Value: []byte(`{"id":1}`)}
	b := Record{Key: []byte("b"), Value: []byte(`{"id":2}`)}
	for _, c := range []struct {
		config PipelineConfig
		want   string
	}{
		{PipelineConfig{Expect: "once"}, "unknown guarantee"},
		{PipelineConfig{Match: "json:"}, "cannot match"},
		{PipelineConfig{Match: "key=id"}, "cannot match"},
		{PipelineConfig{Count: InputRecordsMax + 1}, "1 to 200000 records"},
		{PipelineConfig{Duration: 30}, "at least 100ms"},
		{PipelineConfig{Records: []Record{}}, "no records"},
		{PipelineConfig{Records: []Record{a}, Count: 1}, "either"},
		{PipelineConfig{Records: []Record{a, {}}}, "record 2 has no key"},
		{PipelineConfig{Records: []Record{a, b, a}}, "records 1 and 3 have the same key"},
		{PipelineConfig{Records: []Record{a, b}, Ordered: true}, "no two input records share a key"},
		{PipelineConfig{Ordered: true, Match: "key"}, "the same key"},
	} {
		c.config.Input, c.config.Output = "in", "out"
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
		plan := suite.Must(NewPipelinePlan(PipelineConfig{Input: "in", Output: "out", Match: match}))
		if plan.ids[0] != want {
			t.Errorf("%s: the first ID is %q, want %q", match, plan.ids[0], want)
		}
	}
}
