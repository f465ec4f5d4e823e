package transform

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
)

// apply runs transforms that are written as "Class name=value name=value; Class".
func apply(t *testing.T, r *connect.Record, chain string) (keep bool) {
	t.Helper()
	for step := range strings.SplitSeq(chain, ";") {
		words, values := strings.Fields(step), map[string]string{}
		for _, setting := range words[1:] {
			name, value, _ := strings.Cut(setting, "=")
			values[name] = value
		}
		class := Classes[slices.IndexFunc(Classes,
			func(c Class) bool { return strings.HasSuffix(c.Name, "."+words[0]) })]
		config, err := connect.NewConfig(class.Settings, values)
		var f Func
		if err == nil {
			f, err = class.New(config)
		}
		if err == nil {
			keep, err = f(r, 0)
		}
		if _, warning := err.(Warning); err != nil && !warning {
			t.Fatalf("%s: %v", step, err)
		}
	}
	return keep
}

func object(pairs ...any) (m data.Map) {
	for pair := range slices.Chunk(pairs, 2) {
		m = append(m, data.Entry{Key: pair[0], Value: pair[1]})
	}
	return m
}

// TestSchemalessEvents covers what the transcripts in package pipeline cannot record.
func TestSchemalessEvents(t *testing.T) {
	const unwrap = "ExtractNewRecordState;"
	for _, c := range [][3]string{
		{"d", "UnwrapFromEnvelope", "dropped"},
		{"d", "UnwrapFromEnvelope drop.deletes=false operation.header=true",
			"t {a=x} null __debezium-operation=d"},
		{"c", "ExtractNewRecordState add.source.fields=ts_ms", "t {a=x} {a=x, b=new, __ts_ms=1}"},
		{"u", "ExtractChangedRecordState header.unchanged.name=h; " +
			"ExtractNewRecordState drop.fields.header.name=h drop.fields.from.key=true",
			`t {a=x} {b=new} h=["a"]`},
		{"u", "ExtractChangedRecordState header.unchanged.name=h; ExtractNewRecordState " +
			"drop.fields.header.name=h drop.fields.from.key=true drop.fields.keep.schema.compatible=false",
			`t {} {b=new} h=["a"]`},
		{"c", unwrap + `InsertHeader header=__debezium.oldkey value.literal={"a":"w"};` +
			"ByLogicalTableRouter topic.regex=t topic.replacement=all key.field.name=from",
			`all {a=x, from=t} {a=x, b=new} __debezium.oldkey={"a":"w","from":"t"}`},
		{"c", unwrap + "OpenLineage; TombstoneHandler", "t {a=x} {a=x, b=new}"},
		{"d", unwrap + "TombstoneHandler", "dropped"},
		{"c", unwrap + "ReplaceField$Value whitelist=a,b blacklist=a", "t {a=x} {b=new}"},
		{"c", unwrap + "ExtractTopic$Value field=b; Drop$Value", "new {a=x} null"},
		{"d", unwrap + "ExtractTopic$Value field=b skip.missing.or.null=true", "t {a=x} null"},
		{"d", "ExtractNewRecordState add.headers=op; ExtractTopic$Header field=__op; Drop$Key",
			"d null null __op=d"},
		{"d", unwrap + "ByLogicalTableRouter topic.regex=t topic.replacement=all key.field.name=from",
			"all {a=x, from=t} null"},
		{"c", "EventRouter route.by.field=a table.field.event.id=a table.field.event.payload.id=b " +
			"table.field.payload=b table.fields.additional.placement=a:envelope",
			"outbox.event.x new {payload=new, a=x} id=x"},
	} {
		var after any = object("a", "x", "b", "new")
		if c[0] == "d" {
			after = nil
		}
		r := connect.Record{Topic: "t", Key: data.Value{Data: object("a", "x")},
			Value: data.Value{Data: object("op", c[0], "source", object("ts_ms", int64(1)),
				"before", object("a", "x", "b", "old"), "after", after)}}
		got := "dropped"
		if apply(t, &r, c[1]) {
			got = fmt.Sprintf("%s %s %s",
				r.Topic, convert.AppendText(nil, r.Key), convert.AppendText(nil, r.Value))
		}
		for _, h := range r.Headers {
			got += fmt.Sprintf(" %s=%s", h.Key, h.Value)
		}
		if got != c[2] {
			t.Errorf("%s: got %s, want %s", c[1], got, c[2])
		}
	}
}

// FuzzExpandPayload checks that an expanded payload fits the schema inferred for it.
func FuzzExpandPayload(f *testing.F) {
	f.Add(`{"a":[{"b":[]},{"b":1,"c":{"d":null}},null],"e":[[],[1,3000000000]]}`, false)
	f.Add(`{"a":[{"b":null},{"b":{"c":1}},{"b":{"d":1.5}}],"a-":1,"a_":"x"}`, true)
	f.Fuzz(func(t *testing.T, text string, keep bool) {
		config, _ := connect.NewConfig(outboxSettings, nil)
		e, err := newExpander(config)
		if err != nil {
			t.Fatal(err)
		}
		e.keepNull, e.keepEmpty, e.names = keep, keep, "avro"
		v, _ := e.expand("payload", data.Value{Data: text})
		if _, err := data.AppendJSON(nil, v); err != nil {
			t.Error(err)
		}
	})
}
