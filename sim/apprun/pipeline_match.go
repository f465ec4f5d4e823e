package apprun

import (
	"fmt"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"odradek/core/batch"
)

// selector is the part of a record that has its ID.
type selector struct {
	// place is "key", "value", "header" or "json", or "" if records have no ID. A header and a JSON
	// field have a name.
	place, name string
}

func (p *PipelinePlan) parseMatch(match string) (err error) {
	input, output, both := strings.Cut(match, "=")
	if !both {
		output = input
	}
	if p.inputID, err = parseSelector(input); err != nil {
		return err
	}
	_, found := p.inputID.of(p.records[0].Record)
	if p.Records == nil && !both && !found {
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
	case "":
		return "", false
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

// eachRecord calls visit with each record of a batch, decoded, and the input that it stands for or
// nil. In an input topic, that is the record that the tester wrote. In any other, it is the input
// with the record's ID. The record is valid only during the call.
func (t *pipelineTest) eachRecord(topic string, b batch.Batch, visit func(Record, *input)) error {
	by := t.plan.inputID
	if slices.Contains(t.plan.Outputs, topic) {
		by = t.plan.outputID
	}
	isInput := slices.Contains(t.plan.Inputs, topic)
	fed := t.batches[batchIDOf(b)]
	records := b.Records(batch.Limits{Codecs: &t.codecs, Passing: true})
	for i := 0; records.Next(); i++ {
		r := records.Record()
		switch {
		case !isInput:
			r = t.decode(topic, r)
			visit(r, t.match(by, r))
		case i < len(fed):
			visit(r, fed[i])
		default:
			visit(r, nil)
		}
	}
	return records.Err()
}

// match returns the input that has a record's ID, or nil.
func (t *pipelineTest) match(by selector, r Record) *input {
	id, hasID := by.of(r)
	index, known := t.plan.byID[id]
	if !hasID || !known {
		return nil
	}
	return t.inputs[index]
}

func (t *pipelineTest) decode(topic string, r Record) Record {
	if t.codec != nil {
		decoded := t.codec.Decode(topic, r)
		r.Key = decoded.Key
		r.Value = decoded.Value
	}
	return r
}
