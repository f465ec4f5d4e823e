package pipeline

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/registry/registrytest"
)

// withField returns an envelope whose struct has the field a.
func withField(field, payload string) string {
	return `{"schema":{"type":"struct","fields":[{"field":"a",` + field + `}]},"payload":` +
		payload + `}`
}

// sinkValue returns the JSON that a sink receives, or the error. In settings, t. and u. stand for
// two transforms and c. for the converter.
func sinkValue(t *testing.T, settings, input string) string {
	values := pairs("topics=t")
	values["value.converter.schemas.enable"] = fmt.Sprint(strings.Contains(input, `"schema"`))
	for name, value := range pairs(settings) {
		if own, ok := strings.CutPrefix(name, "c."); ok {
			values["value.converter."+own] = value
			continue
		}
		values["transforms."+name] = value
		values["transforms"] = "t"
	}
	if values["transforms.u.type"] != "" {
		values["transforms"] = "t,u"
	}
	r := connect.SinkRecord{Origin: connect.Origin{Value: []byte(input)}}
	if _, err := suite.Must(Parse(testSink, values, nil)).New().Decode(t.Context(), &r); err != nil {
		return "error: " + err.Error()
	}
	return string(suite.Must(data.AppendJSON(nil, r.Value)))
}

func TestValuesDoNotChangeSilently(t *testing.T) {
	const (
		nullable = `"type":"int32","optional":true,"default":5`
		document = `"type":"string","parameters":{"__odradek.document":"true"}`
		cast     = "t.type=Cast$Value; t.spec="
		times    = "t.type=TimestampConverter$Value; t.field=a; t.target.type="
	)
	null := withField(nullable, `{"a":null}`)
	micros := withField(`"type":"int64","name":"io.debezium.time.MicroTimestamp"`, `{"a":-1}`)
	midnight := withField(`"type":"int32","name":"`+data.TimeName+`"`, `{"a":86400000}`)
	for _, c := range []struct{ settings, input, want string }{
		{"t.type=Flatten$Value", null, `{"a":null}`},
		{"t.type=ReplaceField$Value", null, `{"a":null}`},
		{"t.type=Flatten$Value; t.replace.null.with.default=true", null, `{"a":5}`},
		{"c.replace.null.with.default=true", null, `{"a":5}`},
		{"", withField(nullable, `{}`), `{"a":5}`},
		{"c.replace.null.with.default=false", withField(nullable, `{}`), `{"a":null}`},
		{"", withField(`"type":"int32","default":5`, `{"a":null}`), "error: replace.null"},
		{"", withField(nullable, `{"b":1}`), "error: ignore.unknown.fields"},
		{"", `"\ud83d"`, "error: surrogate"},
		{"t.type=Flatten$Value", `{"a.b":1,"a":{"b":2}}`, "error: same name"},
		{"t.type=ReplaceField$Value; t.renames=a:b", `{"a":1,"b":2}`, "error: same name"},
		{"t.type=Flatten$Value; t.delimiter=_", `{"a_id":1,"a":{"id":1}}`, `{"a_id":1}`},
		{"t.type=ReplaceField$Value; t.renames=a:b", `{"a":[1],"b":[1]}`, `{"b":[1]}`},
		{times + "unix; t.format=HH:mm", `{"a":"00:01:00Z[Etc/UTC]"}`, `{"a":60000}`},
		{cast + "a:int16,b:float32", `{"a":300,"b":"7"}`, `{"a":300,"b":7.0}`},
		{cast + "boolean", `"yes"`, "true"},
		{cast + "float32", `1e39`, "error: cannot cast"},
		{cast + "int64", `9.007199254740993e15`, "9007199254740993"},
		{cast + "a:int32", withField(`"type":"double"`, `{"a":"NaN"}`), "error: cannot cast"},
		{cast + "a:string", midnight, `{"a":"24:00:00.000Z"}`},
		{cast + "a:float64", withField(document, `{"a":"\"1.5\""}`), `{"a":1.5}`},
		{times + "Date", micros, `{"a":-1}`},
		{times + "unix; t.unix.precision=nanoseconds", micros, `{"a":-1000}`},
		{times + "string; t.format=yyyy ss.SSSSSS", micros, `{"a":"1969 59.999999"}`},
		{times + "unix; t.format=HH:mm", `{"a":"00:01:00.5Z"}`, `{"a":60000}`},
		{times + "unix; t.format=HH:mm", `{"a":"00:01+02:00"}`, "error: extend the format"},
		{times + "unix; t.format=HH:mmX", `{"a":"00:01+05:30"}`, "error: extend the format"},
		{times + "unix; t.format=yyyy-D", `{"a":"2023-366"}`, "error: not a valid time"},
		{times + "Timestamp; u.type=TimestampConverter$Value; u.field=a; u.target.type=unix; " +
			"u.unix.precision=seconds", `{"a":2000}`, `{"a":2}`},
	} {
		got := sinkValue(t, c.settings, c.input)
		part, fails := strings.CutPrefix(c.want, "error: ")
		if got != c.want && !(fails && strings.Contains(got, part)) {
			t.Errorf("%s: %s:\ngot  %s\nwant %s", c.settings, c.input, got, c.want)
		}
	}
}

func TestSinkReceivesNoFillerForAnUnchangedColumn(t *testing.T) {
	p := suite.Must(Parse(testSink, pairs("topics=t; value.converter=AvroConverter; "+
		"value.converter.schema.registry.url="+registrytest.Start(t)), nil)).New()
	suite.NoError(t, p.Open(connect.UnrestrictedAccess()))
	defer p.Close()
	event := suite.Must(p.key.local.Decode([]byte(withField(`"type":"struct","fields":[
		{"field":"filled","type":"string","default":"x"},{"field":"set","type":"string"}]`,
		`{"a":{"set":"y"}}`))))
	notes := exact.Notes{{Path: []string{exact.Value, "a", "filled"}, Unchanged: true},
		{Path: []string{exact.Value, "a", "set"}, Unchanged: true}}
	r := connect.SinkRecord{Origin: connect.Origin{Headers: notes.Write(nil),
		Value: suite.Must(p.value.encode(t.Context(), &connect.Record{Topic: "t"}, event))}}
	suite.Must(p.Decode(t.Context(), &r))
	if got := suite.Must(data.AppendJSON(nil, r.Value)); string(got) != `{"a":{"set":"y"}}` {
		t.Errorf("got %s", got)
	}
}

func TestOutboxKeepsNullsAndEmptyArrays(t *testing.T) {
	const event = `{"schema":null,"payload":{"op":"c","source":{},"after":
		{"id":1,"aggregateid":1,"aggregatetype":"x","payload":"{\"a\":null,\"b\":[]}"}}}`
	for setting, want := range map[string]string{
		"": `{"a":null,"b":[]}`,
		"; transforms.t.table.json.payload.null.behavior=ignore": `{"b":[]}`,
		"; value.converter.schemas.enable=true":                  "omitting",
	} {
		values := pairs("value.converter.schemas.enable=false; transforms=t; " +
			"transforms.t.type=EventRouter; transforms.t.table.expand.json.payload=true" + setting)
		p := suite.Must(Parse(connect.Plugin{}, values, nil)).New()
		var log suite.Log
		p.Logger = slog.New(slog.NewTextHandler(&log, nil))
		r := connect.Record{Value: suite.Must(p.key.local.Decode([]byte(event)))}
		_, value, _, err := p.Encode(t.Context(), &r)
		if got := cmp.Or(log.String(), string(value)); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, %v", setting, got, err)
		}
	}
}

func TestOutboxOmitsWhatItsRegisteredSchemaCannotHold(t *testing.T) {
	const event = `{"schema":null,"payload":{"op":"c","source":{},"after":
		{"id":1,"aggregateid":1,"aggregatetype":"x","payload":%q}}}`
	for class, definition := range map[string]schema.Definition{
		"Avro": {Text: `{"type":"record","name":"R","fields":[{"name":"a","type":"int","default":5},
			{"name":"b","type":{"type":"array","items":"int"},"default":[]}]}`},
		"Protobuf": {Type: schema.Protobuf,
			Text: `syntax = "proto3"; message R { int32 a = 1; repeated int32 b = 2; }`},
		"JsonSchema": {Type: schema.JSON, Text: `{"type":"object","additionalProperties":false,
			"properties":{"a":{"type":"integer"},"b":{"type":"array","items":{"type":"integer"}}}}`},
	} {
		url := registrytest.Start(t)
		body := bytes.NewReader(suite.Must(json.Marshal(definition)))
		response := suite.Must(http.Post(url+"/subjects/t-value/versions", "application/json", body))
		suite.NoError(t, response.Body.Close())
		settings := "value.converter=" + class + "; value.converter.schema.registry.url=" + url +
			"; value.converter.use.latest.version=true; value.converter.auto.register.schemas=false; " +
			"transforms=t; transforms.t.type=EventRouter; transforms.t.route.topic.replacement=t; " +
			"transforms.t.table.expand.json.payload=true"
		_, want, err := produce(t, settings, fmt.Sprintf(event, "{}"))
		suite.NoError(t, err)
		_, got, err := produce(t, settings, fmt.Sprintf(event, `{"a":null,"b":null,"c":null,"d":[]}`))
		if got != want {
			t.Errorf("%s: got %q, %v; want %q", class, got, err, want)
		}
	}
}

func TestOnlyThePostgresSinkPaysForATimeNote(t *testing.T) {
	values := pairs("topics=t; value.converter.schemas.enable=false; transforms=t; " +
		"transforms.t.type=TimestampConverter$Value; transforms.t.target.type=Date")
	for name, want := range map[string]int{"file-sink": 0, "postgres-sink": 1} {
		plugin := sinkNamed(name)
		r := connect.SinkRecord{Origin: connect.Origin{Value: []byte("1")}}
		suite.Must(suite.Must(Parse(plugin, values, nil)).New().Decode(t.Context(), &r))
		if len(r.Headers) != want {
			t.Errorf("%s: got %v", name, r.Headers)
		}
	}
}

func TestDroppedEventsAreReported(t *testing.T) {
	p := suite.Must(Parse(testSink, pairs("topics=t; value.converter.schemas.enable=false; "+
		"transforms=t; transforms.t.type=UnwrapFromEnvelope"), nil)).New()
	var log suite.Log
	p.Logger = slog.New(slog.NewTextHandler(&log, nil))
	for op, want := range map[string]string{"d": "dropping deletes", "t": "dropping deletes"} {
		event := fmt.Appendf(nil, `{"op":%q,"source":{},"after":null}`, op)
		r := connect.SinkRecord{Origin: connect.Origin{Value: event}}
		kept := suite.Must(p.Decode(t.Context(), &r))
		if kept || !strings.Contains(log.String(), want) {
			t.Errorf("%s: kept is %t, and the log is %s", op, kept, log.String())
		}
	}
}
