package transform

import (
	"slices"

	"odradek/connect"
	"odradek/core/pattern"
)

// Predicates are the conditions under which a transform can apply.
var Predicates = []Class{
	{kafkaPackage + "predicates.HasHeaderKey",
		[]connect.Setting{{Name: "name", Required: true, Doc: "The header to look for."}},
		newHasHeaderKey},
	{kafkaPackage + "predicates.RecordIsTombstone", nil, newIsTombstone},
	{kafkaPackage + "predicates.TopicNameMatches",
		[]connect.Setting{{Name: "pattern", Required: true, Doc: "Matches the whole topic name."}},
		newTopicNameMatches},
}

func newHasHeaderKey(c connect.Config) (Func, error) {
	name := c.String("name")
	return func(r *connect.Record, _ int64) (bool, error) {
		return slices.ContainsFunc(r.Headers, func(h connect.Header) bool { return h.Key == name }), nil
	}, nil
}

func newIsTombstone(connect.Config) (Func, error) {
	return func(r *connect.Record, _ int64) (bool, error) { return r.Value.Data == nil, nil }, nil
}

func newTopicNameMatches(c connect.Config) (Func, error) {
	p, reason := pattern.Compile(c.String("pattern"))
	if reason != "" {
		return nil, invalid("pattern", "not an RE2 regular expression: "+reason)
	}
	matches := cached(func(topic string) (bool, error) { return p.Matches(topic), nil })
	return func(r *connect.Record, _ int64) (bool, error) { return matches(r.Topic) }, nil
}
