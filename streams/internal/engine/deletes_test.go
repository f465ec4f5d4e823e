package engine_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/testing/suite"
	"odradek/streams"
)

func TestLostDeletesAreReported(t *testing.T) {
	type stream = *streams.Stream[string, string]
	const (
		dropped  = "drops deletes (null values), so"
		emptyKey = "their new key is empty"
		sameKey  = "of different rows the same key"
	)
	isSet := func(_, value string) bool { return value != "" }
	byValue := func(_, value string) string { return value }
	write := func(s stream) { s.To("out", streams.String, streams.String) }
	expect := func(warning string, build func(stream)) func(*fixture) {
		return func(f *fixture) {
			keys := strings.Fields("a a b c d e")
			for _, key := range keys {
				tombstone := &kgo.Record{Topic: "lines", Key: []byte(key)}
				suite.NoError(f, f.client.ProduceSync(f.Context(), tombstone).FirstErr())
			}
			t := streams.NewTopology("app")
			build(from(t, "lines"))
			in := f.start(t, streams.Config{})
			f.await("the deletes", func() bool { return int(in.Metrics().Processed) >= len(keys) })
			for _, text := range []string{dropped, emptyKey, sameKey} {
				if logged := strings.Contains(in.log.String(), text); logged != (text == warning) {
					f.Errorf("the log has %q: %v", text, logged)
				}
			}
		}
	}
	scenarios(t, map[string]func(*fixture){
		"filter":  expect(dropped, func(s stream) { write(s.Filter(isSet)) }),
		"new key": expect(emptyKey, func(s stream) { write(streams.SelectKey(s, byValue)) }),
		"key from the value": expect(sameKey, func(s stream) {
			write(streams.SelectKey(s, func(_, value string) string { return "row-" + value }))
		}),
		"key from the key": expect("", func(s stream) {
			write(streams.SelectKey(s, func(key, _ string) string { return "row-" + key }))
		}),
		"only aggregated": expect("", func(s stream) {
			s.Filter(isSet).GroupByKey().Count("set")
			streams.SelectKey(s, byValue).GroupByKey().Count("values")
		}),
	})
}
