package lab

import (
	"fmt"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"odradek/core/batch"
)

// selector is the part of a record that has its ID.
type selector struct {
	// place is "key", "value", "header" or "json". The last two have a name.
	place, name string
}

func (p *PipelinePlan) parseMatch(generated bool) (err error) {
	input, output, both := strings.Cut(p.Match, "=")
	if !both {
		output = input
	}
	if p.inputID, err = parseSelector(input); err != nil {
		return err
	}
	if _, found := p.inputID.of(p.Records[0]); generated && !both && !found {
		p.inputID.name = "id" // the given name is only the output's
	}
	p.outputID, err = parseSelector(output)
	return err
}

func parseSelector(text string) (selector, error) {
	place, name, _ := strings.Cut(text, ":")
	named := (place == "header" || place == "json") && name != ""
	if !named && text != "key" && text != "value" {
		return selector{}, fmt.Errorf("cannot match records by %.80q; use key, value, header:NAME or "+
			"json:PATH, or two of them as INPUT=OUTPUT", text)
	}
	if place == "json" {
		name = strings.TrimPrefix(strings.TrimPrefix(name, "$."), ".") // as JSONPath and jq write it
	}
	return selector{place, name}, nil
}

// of returns the ID of a record, if it has one.
func (s selector) of(r Record) (id string, ok bool) {
	switch s.place {
	case "key":
		return string(r.Key), r.Key != nil
	case "value":
		return string(r.Value), r.Value != nil
	case "json":
		field := gjson.GetBytes(r.Value, s.name)
		return field.String(), field.Type != gjson.Null
	}
	for _, h := range slices.Backward(r.Headers) {
		if h.Key == s.name {
			return string(h.Value), h.Value != nil
		}
	}
	return "", false
}

// String describes the selector in a message.
func (s selector) String() string {
	switch s.place {
	case "header":
		return fmt.Sprintf("header %.80q", s.name)
	case "json":
		return fmt.Sprintf("JSON field %.80q", s.name)
	}
	return s.place
}

// eachRecord calls visit with each record of a batch, and the input that has its ID or nil. The
// record is valid only during the call.
func (t *pipelineTest) eachRecord(b batch.Batch, by selector, visit func(Record, *input)) error {
	records := b.Records(batch.Limits{Codecs: &t.codecs, Passing: true})
	for records.Next() {
		r := records.Record()
		id, hasID := by.of(r)
		if index, known := t.plan.byID[id]; hasID && known {
			visit(r, t.inputs[index])
		} else {
			visit(r, nil)
		}
	}
	return records.Err()
}
