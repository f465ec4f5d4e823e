package pipeline

import (
	"fmt"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/exact"
	"odradek/connect/internal/jsontext"
	"odradek/dev/testkit/suite"
	"odradek/schema/registry/registrytest"
)

// produce returns what a source writes for a record that has an envelope as its key and value.
func produce(t *testing.T, settings, envelope string) (key, value string, _ error) {
	reader := suite.Must(Parse(testSink, pairs("topics=t"), nil)).New().value.local
	v := suite.Must(reader.Decode([]byte(envelope)))
	p := suite.Must(Parse(connect.Plugin{}, pairs(settings), nil)).New()
	suite.NoError(t, p.Open(connect.UnrestrictedAccess()))
	defer p.Close()
	rawKey, rawValue, _, err := p.Encode(t.Context(), &connect.Record{Topic: "t", Key: v, Value: v})
	return string(rawKey), string(rawValue), err
}

func TestNullInAKeyKeepsItsBytes(t *testing.T) {
	const field = `"type":"int32","optional":true,"default":5`
	const text = "key.converter=StringConverter; transforms=t; transforms.t.type="
	registry := func() string { return "; key.converter.schema.registry.url=" + registrytest.Start(t) }
	for _, settings := range []string{
		"key.converter=JsonConverter",
		"key.converter=AvroConverter" + registry(),
		"key.converter=JsonSchemaConverter" + registry(),
		"key.converter=ProtobufConverter" + registry(),
		text + "Flatten$Key",
		text + "ExtractField$Key; transforms.t.field=a",
		text + "ValueToKey; transforms.t.fields=a",
	} {
		want, _, err := produce(t, settings, withField(field, `{"a":5}`))
		suite.NoError(t, err)
		null := withField(field, `{"a":null}`)
		key, value, err := produce(t, settings, null)
		if key != want || !strings.Contains(value, `{"a":null}`) {
			t.Errorf("%s: got %q, %s, %v; want the key %q", settings, key, value, err, want)
		}
		if key, _, err = produce(t, settings+"; exact.keys=true", null); key == want || err != nil {
			t.Errorf("%s: the exact key is %q, %v", settings, key, err)
		}
	}
}

const timeField = `"type":"int32","name":"org.apache.kafka.connect.data.Time"`

var endOfDay = withField(timeField, `{"a":86400000}`)

func TestEndOfDayInATextKeyStopsItsSource(t *testing.T) {
	const text = "key.converter=StringConverter"
	inList := withField(`"type":"array","items":{`+timeField+`}`, `{"a":[0,86400000]}`)
	for _, input := range []string{endOfDay, inList} {
		if key, _, err := produce(t, text, input); err == nil || Tolerable(err) {
			t.Errorf("got %s, %v", key, err)
		}
		key, _, err := produce(t, text+"; exact.keys=true", input)
		if !strings.Contains(key, "24:00:00.000Z") {
			t.Errorf("the exact key is %s, %v", key, err)
		}
	}
	_, _, err := produce(t, text, withField(timeField, `{"a":0}`))
	suite.NoError(t, err)
}

// sinkNamed returns a sink with the key settings of the PostgreSQL sink.
func sinkNamed(name string) connect.Plugin {
	plugin := testSink
	plugin.Name = name
	plugin.Settings = []connect.Setting{
		{Name: "primary.key.mode"}, {Name: "primary.key.fields", Type: connect.List},
		{Name: "insert.mode"}, {Name: "delete.enabled", Type: connect.Boolean}}
	return plugin
}

func TestCorrectedKeyOfARowStopsItsSink(t *testing.T) {
	plugin := sinkNamed(postgresSink)
	for settings, stops := range map[string]bool{
		"Key; primary.key.mode=record_key":                           true,
		"Key; primary.key.mode=record_key; exact.keys=true":          false,
		"Key; primary.key.mode=kafka":                                false,
		"Key; primary.key.mode=record_value; primary.key.fields=a":   false,
		"Key; primary.key.mode=record_key; insert.mode=insert":       false,
		"Key; primary.key.mode=record_value":                         false,
		"Value; primary.key.mode=record_value":                       true,
		"Value; primary.key.mode=record_key":                         false,
		"Value; primary.key.mode=record_value; primary.key.fields=a": true,
		"Value; primary.key.mode=record_value; primary.key.fields=b": false,
	} {
		const cast = "topics=t; transforms=t; transforms.t.spec=a:string; transforms.t.type=Cast$"
		p := suite.Must(Parse(plugin, pairs(cast+settings), nil)).New()
		r := connect.SinkRecord{Origin: connect.Origin{Key: []byte(endOfDay), Value: []byte(endOfDay)}}
		if _, err := p.Decode(t.Context(), &r); (err != nil) != stops {
			t.Errorf("%s: got %v", settings, err)
		}
	}
}

func TestCorrectedKeyStopsItsSource(t *testing.T) {
	const (
		times    = "TimestampConverter$Key field=a target.type="
		inValue  = "TimestampConverter$Value field=a target.type=Timestamp"
		inMicros = " unix.precision=microseconds"
	)
	micros := withField(`"type":"int64","name":"io.debezium.time.MicroTimestamp"`, `{"a":1234567}`)
	null := withField(`"type":"int64","optional":true,"default":5`, `{"a":null}`)
	plain := func(a string) string { return `{"schema":null,"payload":{"a":` + a + `}}` }
	for _, c := range []struct {
		transforms, input string
		stops             bool
	}{
		{times + "Timestamp", micros, true},
		{times + "Timestamp" + inMicros, micros, false},
		{times + "string format=ss.SSS" + inMicros, micros, false},
		{times + "string format=ss.SSSSSS" + inMicros, micros, true},
		{times + "unix format=ss.SSS", plain(`"01.500"`), false},
		{times + "unix format=ss.SSS", plain(`"01.5"`), true},
		{times + "Date", null, false},
		{inValue, micros, false},
		{inValue + ",ValueToKey fields=a", null, true},
		{inValue + ",ReplaceField$Value renames=a:b,ValueToKey fields=b", micros, true},
		{"ValueToKey fields=a," + inValue, micros, false},
		{"Cast$Key spec=a:boolean", plain(`"yes"`), true},
		{"Cast$Key spec=a:boolean", plain("0.5"), true},
		{"Cast$Key spec=a:boolean", plain("1"), false},
		{"Cast$Key spec=b:string", plain("1"), true},
		{"Cast$Key spec=a:string", withField(timeField, `{"a":86399999}`), false},
		{"Cast$Key spec=a:string", endOfDay, true},
		{"Cast$Key spec=a:int64", endOfDay, false},
		{"ExtractField$Value field=a,Cast$Value spec=string,HoistField$Value field=b," +
			"ValueToKey fields=b", endOfDay, true},
	} {
		var aliases, settings []string
		for i, step := range strings.Split(c.transforms, ",") {
			aliases = append(aliases, fmt.Sprint(i))
			for setting := range strings.FieldsSeq("type=" + step) {
				settings = append(settings, fmt.Sprintf("transforms.%d.%s", i, setting))
			}
		}
		config := strings.Join(settings, "; ") + "; transforms=" + strings.Join(aliases, ",")
		_, _, err := produce(t, config, c.input)
		if (err != nil) != c.stops || (c.stops && Tolerable(err)) {
			t.Errorf("%s: %s: got %v", c.transforms, c.input, err)
		}
		_, _, err = produce(t, config+"; exact.keys=true", c.input)
		suite.NoError(t, err)
	}
}

func TestHeaderCarriesTheUnitOfAnExistingKey(t *testing.T) {
	settings := "key.converter=ProtobufConverter; key.converter.schema.registry.url=" +
		registrytest.Start(t)
	const millis = "io.debezium.time.Timestamp"
	input := withField(`"type":"int64","name":"`+millis+`"`, `{"a":1}`)
	old, _, err := produce(t, settings+"; key.converter.connect.meta.data=false", input)
	suite.NoError(t, err)

	source := suite.Must(Parse(connect.Plugin{}, pairs(settings), nil)).New()
	sink := suite.Must(Parse(testSink, pairs(settings+"; topics=t"), nil)).New()
	for _, p := range []*Pipeline{source, sink} {
		suite.NoError(t, p.Open(connect.UnrestrictedAccess()))
		defer p.Close()
	}
	tombstone := connect.Record{Topic: "t", Key: suite.Must(sink.value.local.Decode([]byte(input)))}
	key, _, _, err := source.Encode(t.Context(), &tombstone)
	if string(key) != old {
		t.Fatalf("got %q, %v; want %q", key, err, old)
	}
	r := connect.SinkRecord{Origin: connect.Origin{Key: key, Headers: tombstone.Headers}}
	suite.Must(sink.Decode(t.Context(), &r))
	if got := r.Key.Schema.Fields[0].Schema.Parameter(exact.TypeName); got != millis {
		t.Errorf("the sink has the type %q", got)
	}
}

func TestCastOfAStringInJSONTextStopsItsSink(t *testing.T) {
	const settings = "topics=t; primary.key.mode=record_key; key.converter=JsonConverter; " +
		"transforms=t; transforms.t.type=Cast$Key; transforms.t.spec=a:string"
	for _, c := range []struct {
		parameter, text string
		stops           bool
	}{
		{jsontext.DocumentParameter, `"x"`, true},
		{jsontext.DocumentParameter, "1", false},
		{convert.AlternativesParameter, "x", true},
		{"other", `"x"`, false},
	} {
		field := fmt.Sprintf(`"type":"string","parameters":{%q:"true"}`, c.parameter)
		key := withField(field, fmt.Sprintf(`{"a":%q}`, c.text))
		for more, stops := range map[string]bool{"": c.stops, "; exact.keys=true": false} {
			spec := suite.Must(Parse(sinkNamed(postgresSink), pairs(settings+more), nil))
			r := connect.SinkRecord{Origin: connect.Origin{Key: []byte(key)}}
			if _, err := spec.New().Decode(t.Context(), &r); Tolerable(err) == stops {
				t.Errorf("%v%s: got %v", c, more, err)
			}
		}
	}
}
