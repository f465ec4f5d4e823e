package schemas_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/schemas"
	"odradek/streams/streamstest"
)

// stringKeys registers a version of a key's schema. All versions have the same payloads.
func stringKeys(r *schemas.Registry, version int, mixed bool) streams.Codec[string] {
	codec := schemas.Avro[string](r, "key", fmt.Sprintf(`{"type":"string","v":%d}`, version))
	id := suite.Must(codec.Register(background))
	if mixed {
		return suite.Must(schemas.MixedKeys(background, codec, id))
	}
	return suite.Must(schemas.Key(background, codec, id))
}

func counting(keys streams.Codec[string]) *streams.Topology {
	t := streams.NewTopology("app")
	streams.From(t, "in", keys, streams.String).GroupByKey().Count("counts").
		ToStream().To("out", keys, streams.Int64)
	return t
}

var skipping = streamstest.DriverConfig{Partitions: map[string]int32{"in": 4},
	OnError: streams.ErrorPolicy{Skip: true}}

func TestKeyChecksTheID(t *testing.T) {
	r := schemas.InMemory()
	stringKeys(r, 1, false)
	expect(t, second(schemas.Key(background, schemas.Avro[int64](r, "k", `"long"`), 1)), "other names")
	expect(t, second(schemas.Key(background, schemas.JSON[string](r, "k", `{}`), 1)), "is AVRO")
	expect(t, second(schemas.Key(background, schemas.JSON[string](r, "k", `{}`), 7)), "schema 7")
	codec := schemas.Protobuf[*wrapperspb.StringValue](r, "k")
	registered := suite.Must(codec.Register(background))
	checkEncoding(t, suite.Must(schemas.Key(background, codec, registered)),
		wrapperspb.String("x"), "\x00\x00\x00\x00\x02\x02\x0e\x0a\x01x")
}

func TestKeyWithAnotherIDStops(t *testing.T) {
	r := schemas.InMemory()
	older, newer := stringKeys(r, 1, false), stringKeys(r, 2, false)
	d := streamstest.NewDriver(t, counting(older), skipping)
	key := streams.Record[string, string]{Key: "a"}
	expect(t, streamstest.Input(d, "in", streams.String, streams.String).TryPipe(key), "")
	expect(t, streamstest.Input(d, "in", newer, streams.String).TryPipe(key), "schemas.MixedKeys")
	if skipped := d.Counters().Skipped; skipped != 1 {
		t.Errorf("skipped %d records, want only the malformed one", skipped)
	}

	topology := streams.NewTopology("app")
	rows := streams.FromGlobalTable(topology, "rows", "rows", older, streams.String)
	streams.JoinGlobal(streams.From(topology, "in", older, streams.String), rows,
		func(k, _ string) string { return k }, func(_, row string) string { return row })
	d = streamstest.NewDriver(t, topology, skipping)
	expect(t, streamstest.Input(d, "rows", newer, streams.String).TryPipe(key), "global table")
	streams.FromGlobalTable(topology, "more", "more", stringKeys(r, 1, true), streams.String)
	expect(t, second(streams.NewApp(topology, streams.Config{})), "one schema ID")
}

func TestMixedKeysMeet(t *testing.T) {
	r := schemas.InMemory()
	d := streamstest.NewDriver(t, counting(stringKeys(r, 1, true)), skipping)
	for version := range 8 {
		streamstest.Input(d, "in", stringKeys(r, 1+version, false), streams.String).Pipe("a", "")
	}
	got := streamstest.Output(d, "out", stringKeys(r, 1, false), streams.Int64).ReadValues()
	if fmt.Sprint(got) != "[1 2 3 4 5 6 7 8]" {
		t.Errorf("got %v", got)
	}
}

func TestChangedKeyIDIsIncompatible(t *testing.T) {
	r := schemas.InMemory()
	keys := stringKeys(r, 1, false)
	d := streamstest.NewDriver(t, counting(keys), skipping)
	streamstest.Input(d, "in", keys, streams.String).Pipe("a", "")
	expect(t, d.TryUpgrade(counting(stringKeys(r, 1, false))), "")

	replaced := schemas.Avro[string](schemas.InMemory(), "key", `["null","string"]`)
	sameID := suite.Must(schemas.Key(background, replaced, suite.Must(replaced.Register(background))))
	for _, keys := range []streams.Codec[string]{stringKeys(r, 2, false), sameID} {
		next := counting(keys)
		next.Keep("counts", "it must not help")
		err := d.TryUpgrade(next)
		if expect(t, err, "schema ID 1/"); err != nil && strings.Contains(err.Error(), "Keep") {
			t.Errorf("the error suggests Keep: %v", err)
		}
	}
}
