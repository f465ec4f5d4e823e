package records

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kgo"
)

const noIndex = -1

// fieldPath selects any number of fields of a record.
type fieldPath struct {
	root  string
	steps []pathStep
}

// pathStep selects an object's members by name, an array's element by index, or all of either.
type pathStep struct {
	name  string
	index int
	all   bool
}

// predicate tests one field.
type predicate func(gjson.Result) bool

func (p fieldPath) exists(r *kgo.Record) bool {
	return p.some(r, func(field gjson.Result) bool {
		return len(p.steps) > 0 || field.Type != gjson.Null // a null key or value is absent
	})
}

// some reports whether any selected field passes the test.
func (p fieldPath) some(r *kgo.Record, test predicate) bool {
	switch p.root {
	case "key":
		return inBytes(r.Key, p.steps, test)
	case "value":
		return inBytes(r.Value, p.steps, test)
	}
	return slices.ContainsFunc(r.Headers, func(h kgo.RecordHeader) bool {
		rest, found := cutHeader(p.steps, h.Key)
		return found && inBytes(h.Value, rest, test)
	})
}

// cutHeader removes the steps that spell a header's name, so its dots need no quotes.
func cutHeader(steps []pathStep, name string) (rest []pathStep, found bool) {
	for i, s := range steps {
		if s.all || s.name == name {
			return steps[i+1:], true
		}
		if name, found = strings.CutPrefix(name, s.name+"."); !found {
			break
		}
	}
	return nil, false
}

// inBytes tests a key, value or header, as JSON or as text.
func inBytes(data []byte, steps []pathStep, test predicate) bool {
	if data == nil {
		return len(steps) == 0 && test(gjson.Result{Type: gjson.Null})
	}
	text := strings.TrimPrefix(string(data), "\ufeff")
	if inJSON(text, steps, test) {
		return true
	}
	if len(steps) > 0 || strings.HasPrefix(text, `"`) && json.Valid(data) {
		return false // the quotes of a JSON string are not part of its text
	}
	return test(gjson.Result{Type: gjson.String, Str: text})
}

// inJSON validates text only after a match, because validation is the slower part. Unlike gjson's
// validator, that of encoding/json limits the depth.
func inJSON(text string, steps []pathStep, test predicate) bool {
	return walk(gjson.Parse(text), steps, test) && json.Valid([]byte(text))
}

func walk(field gjson.Result, steps []pathStep, test predicate) bool {
	if len(steps) == 0 {
		return test(field)
	}
	if field.Type == gjson.String { // it may contain JSON
		return inJSON(field.Str, steps, test)
	}
	s, array := steps[0], field.IsArray()
	return someChild(field, func(key, child gjson.Result) bool {
		switch {
		case s.all, array && int(key.Num) == s.index, !array && key.Str == s.name:
			return walk(child, steps[1:], test)
		case array && s.index == noIndex: // a name applies to each element
			return !child.IsArray() && walk(child, steps, test)
		}
		return false
	})
}

// someChild reports whether any member of an object or element of an array passes the test.
func someChild(field gjson.Result, test func(key, child gjson.Result) bool) (found bool) {
	if field.Type == gjson.JSON {
		field.ForEach(func(key, child gjson.Result) bool {
			found = test(key, child)
			return !found
		})
	}
	return found
}
