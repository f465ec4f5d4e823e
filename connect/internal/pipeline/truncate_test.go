package pipeline

import (
	"fmt"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
	"odradek/dev/testkit/suite"
	"odradek/schema/registry/registrytest"
)

// truncateEvent returns the event as the PostgreSQL source sends it.
func truncateEvent() connect.Record {
	text := &data.Schema{Type: data.TypeString}
	row := &data.Schema{Type: data.TypeStruct, Name: "t.Value", Optional: true,
		Fields: []data.Field{{Name: "id", Schema: &data.Schema{Type: data.TypeInt32}}}}
	source := &data.Schema{Type: data.TypeStruct, Name: "Source",
		Fields: []data.Field{{Name: "schema", Schema: text}, {Name: "table", Schema: text}}}
	envelope := &data.Schema{Type: data.TypeStruct, Name: "t.Envelope", Fields: []data.Field{
		{Name: "before", Schema: row}, {Name: "after", Schema: row},
		{Name: "source", Schema: source}, {Name: "op", Schema: text}}}
	event := &data.Struct{Schema: envelope,
		Values: []any{nil, nil, &data.Struct{Schema: source, Values: []any{"s", "t"}}, "t"}}
	return connect.Record{Topic: "s.t", Value: data.Value{Schema: envelope, Data: event},
		Headers: []connect.Header{{Key: exact.Truncate, Value: []byte("s.t")}}}
}

// chainOf returns the settings of transforms, each written as "CLASS NAME=VALUE ...".
func chainOf(transforms ...string) (settings string) {
	var aliases []string
	for i, transform := range transforms {
		aliases = append(aliases, fmt.Sprint("t", i))
		for pair := range strings.FieldsSeq("type=" + transform) {
			settings += fmt.Sprintf("; transforms.t%d.%s", i, pair)
		}
	}
	return settings + "; transforms=" + strings.Join(aliases, ",")
}

// relayTruncate describes what a sink receives.
func relayTruncate(t *testing.T, inSource, sinkName, inSink string, compacted bool) string {
	source := suite.Must(Parse(connect.Plugin{}, pairs(inSource), nil)).New()
	sink := suite.Must(Parse(sinkNamed(sinkName), pairs("topics=t; "+inSink), nil)).New()
	for _, p := range []*Pipeline{source, sink} {
		suite.NoError(t, p.Open(connect.UnrestrictedAccess()))
		defer p.Close()
	}
	sent := truncateEvent()
	key, value, keep, err := source.Encode(t.Context(), &sent)
	if compacted {
		key, value = []byte{}, append([]byte{}, value...)
	}
	r := connect.SinkRecord{Origin: connect.Origin{Key: key, Value: value, Headers: sent.Headers}}
	r.Origin.Topic = sent.Topic
	if keep {
		keep, err = sink.Decode(t.Context(), &r)
	}
	if !keep {
		return fmt.Sprint("dropped: ", err)
	}
	value = suite.Must(data.AppendJSON(nil, r.Value))
	return fmt.Sprintf("%v %s %s", r.Key.Data, value, r.Headers)
}

func TestTruncatePassesEveryConverter(t *testing.T) {
	url := registrytest.Start(t)
	for _, class := range []string{"Json", "Avro", "Protobuf", "JsonSchema"} {
		var settings string
		for _, part := range converterSettings {
			settings += fmt.Sprintf("%s=%sConverter; ", part, class)
			if class != "Json" {
				settings += fmt.Sprintf("%s.schema.registry.url=%s; ", part, url)
			}
		}
		route := "RegexRouter regex=.* replacement=" + class
		for _, compacted := range []bool{false, true} {
			for chain, want := range map[string]string{
				chainOf(route):                          `"op":"t"`,
				chainOf(route, "ExtractNewRecordState"): "<nil> null [{__odradek.truncate s.t}]",
			} {
				got := relayTruncate(t, settings+chain, postgresSink, settings, compacted)
				if !strings.HasPrefix(got, "<nil>") || !strings.Contains(got, want) {
					t.Errorf("%s%s: got %s", class, chain, got)
				}
			}
		}
	}
}

func TestTransformsOfATruncate(t *testing.T) {
	const (
		unwrap  = "ExtractNewRecordState"
		rewrite = unwrap + " delete.tombstone.handling.mode=rewrite add.fields=op"
		marker  = "<nil> null [{__odradek.truncate s.t}]"
	)
	ofRows := chainOf(unwrap, "ValueToKey fields=id", "ExtractField$Key field=id",
		"HoistField$Key field=k", "HoistField$Value field=v", "MaskField$Value fields=v",
		"HeaderFrom$Key fields=k headers=k operation=copy")
	byContent := "ExtractTopic$Key field=id"
	filtered := chainOf("Filter predicate=p", byContent) + "; predicates=p; " +
		"predicates.p.type=HasHeaderKey; predicates.p.name=" + exact.Truncate
	for _, c := range []struct{ inSource, sink, inSink, want string }{
		{ofRows, postgresSink, "", marker},
		{"", postgresSink, ofRows, marker},
		{chainOf(unwrap), postgresSink, ofRows, marker},
		{chainOf(unwrap), "s3-sink", "", "dropped: <nil>"},
		{chainOf(rewrite), postgresSink, "", "<nil> null [{__odradek.truncate }]"},
		{"", "s3-sink", chainOf(rewrite), `<nil> {"id":null,"__deleted":"true","__op":"t"}`},
		{chainOf(unwrap + " delete.tombstone.handling.mode=drop"), postgresSink, "", "dropped: <nil>"},
		{chainOf(unwrap + " drop.tombstones=false"), postgresSink, "", marker},
		{chainOf("EventRouter"), postgresSink, "", "dropped: <nil>"},
		{chainOf("ByLogicalTableRouter topic.regex=.* topic.replacement=all"), "", "", `"op":"t"`},
		{chainOf(byContent), "", "", "predicate HasHeaderKey"},
		{chainOf(unwrap + " route.by.field=id"), "", "", "predicate HasHeaderKey"},
		{filtered, "", "", "dropped: <nil>"},
	} {
		if got := relayTruncate(t, c.inSource, c.sink, c.inSink, false); !strings.Contains(got, c.want) {
			t.Errorf("%v: got %s", c, got)
		}
	}
}
