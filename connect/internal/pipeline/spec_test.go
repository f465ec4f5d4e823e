package pipeline

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/data"
)

var testSink = connect.Plugin{Name: "test-sink",
	Aliases: []string{"com.example.TableSinkConnector"},
	Settings: []connect.Setting{
		{Name: "batch.size", Type: connect.Int, Aliases: []string{"rows"}},
		{Name: "ssl.passphrase", Ignored: true, Aliases: []string{"old"}},
		{Name: "pin", Type: connect.Password, Aliases: []string{"code"}},
		{Name: "token.url"},
		{Name: "headers.", Prefix: true, Type: connect.Password},
	},
	OpenSink: func(context.Context, *connect.Task) (connect.Sink, error) {
		return nil, errors.ErrUnsupported
	},
}

// pairs parses "a=1; b=2".
func pairs(text string) map[string]string {
	values := map[string]string{}
	for pair := range strings.SplitSeq(text, "; ") {
		if name, value, ok := strings.Cut(pair, "="); ok {
			values[name] = value
		}
	}
	return values
}

func TestEachMistakeIsOneProblem(t *testing.T) {
	const typed = "transforms=a; transforms.a.type="
	for _, c := range []struct{ config, setting, message string }{
		{"task.max=2", "task.max", "did you mean tasks.max?"},
		{"batchsize=2", "batchsize", "did you mean batch.size?"},
		{"batch.size=x", "batch.size", "integer"},
		{"tasks.max=0", "tasks.max", "from 1"},
		{"topics.regex=.*", "topics", "exactly one"},
		{"topics=; topics.regex=(", "topics.regex", "RE2"},
		{"topics=a b", "topics", "topic name"},
		{"errors.deadletterqueue.topic.name=t", "errors.deadletterqueue.topic.name", "consumes"},
		{"key.converter=io.apicurio.AvroConverter; key.converter.url=x", "key.converter", "wire format"},
		{"key.converter.schema.enable=false", "key.converter.schema.enable", "converter.schemas.enable?"},
		{"key.converter.schema.content={}", "key.converter.schema.content", "type must be"},
		{"header.converter=JsonConverter", "header.converter", "SimpleHeaderConverter"},
		{"key.converter=Xml", "key.converter", "one of: Json"},
		{"admin.override.sasl.jaas.config=x", "admin.override.sasl.jaas.config", "connection"},
		{"consumer.override.security.protocol=SSL", "consumer.override.security.protocol", "connection"},
		{"consumer.override.groupid=g", "consumer.override.groupid", "override.group.id?"},
		{"producer.override.partitioner.class=x", "producer.override.partitioner.class", "by key"},
		{"offsets.storage.topic=x", "offsets.storage.topic", "offset.storage.topic"},
		{"ssl.mode=require", "ssl.mode", "unsupported"},
		{"transforms.typo.exclude=ssn", "transforms.typo.exclude", "not listed"},
		{"transforms=a", "transforms.a.type", "required"},
		{"transforms=a,a", "transforms", "each once"},
		{"transforms.a.type=Filter", "transforms.a.type", "not listed in transforms"},
		{typed + "Cast; transforms.a.spec=int8", "transforms.a.type", "did you mean Cast$Value?"},
		{typed + "RegexRoutr", "transforms.a.type", "did you mean RegexRouter?"},
		{typed + "org.apache.kafka.connect.transforms.Cast$Key", "transforms.a.spec", "required"},
		{typed + "Flatten$Key; transforms.a.delimter=_", "transforms.a.delimter", "a.delimiter?"},
		{typed + "Filter; transforms.a.predicate=p", "transforms.a.predicate", "in predicates"},
	} {
		_, err := Parse(testSink, pairs("topics=t; "+c.config), nil)
		if p := Problems(err); len(p) != 1 || p[0].Name != c.setting ||
			!strings.Contains(p[0].Message, c.message) {
			t.Errorf("%s: got %v, want %s: %s", c.config, err, c.setting, c.message)
		}
	}
}

func TestConverterDefaults(t *testing.T) {
	worker := pairs("value.converter=Json; value.converter.schemas.enable=false")
	for _, c := range []struct{ plugin, connector, want string }{
		{"", "", `"x"`},
		{"value.converter=String", "", `"x"`},
		{"value.converter=String", "value.converter=Json", `{"schema":null,"payload":"x"}`},
		{"", "value.converter.schemas.enable=true", `{"schema":null,"payload":"x"}`},
	} {
		spec, err := Parse(connect.Plugin{Defaults: pairs(c.plugin)}, pairs(c.connector), worker)
		if err != nil {
			t.Fatal(err)
		}
		_, value, _, err := spec.New().Encode(t.Context(), &connect.Record{Value: data.Value{Data: "x"}})
		if err != nil || string(value) != c.want {
			t.Errorf("%+v: got %s, %v", c, value, err)
		}
	}
}

func TestEmptyDiffersFromNull(t *testing.T) {
	for _, class := range []string{"String", "ByteArray"} {
		spec, err := Parse(connect.Plugin{},
			pairs("key.converter="+class+"; value.converter="+class), nil)
		if err != nil {
			t.Fatal(err)
		}
		p := spec.New()
		got := roundTrip(p, p, connect.Origin{Key: []byte{}}) +
			roundTrip(p, p, connect.Origin{Value: []byte{}})
		if got != " |  | nil | nil | " {
			t.Errorf("%s: got %q", class, got)
		}
	}
}

func TestFind(t *testing.T) {
	for class, want := range map[string]bool{"test-sink": true, "TableSink": true,
		"TableSinkConnector": true, "org.other.TableSinkConnector": false, "": false} {
		if _, err := Find([]connect.Plugin{testSink}, class); (err == nil) != want {
			t.Errorf("%q: %v", class, err)
		}
	}
}

func TestSecret(t *testing.T) {
	for name, want := range map[string]bool{"pin": true, "headers.X": true, "db.Password": true,
		"code": true, "ssl.passphrase": true, "key.converter.basic.auth.user.info": true,
		"token.url": false, "topics": false} {
		if Secret(testSink, name) != want {
			t.Errorf("%s: want %t", name, want)
		}
	}
}

func TestAnAliasReplacesADefault(t *testing.T) {
	plugin := testSink
	plugin.Defaults = pairs("batch.size=1; ssl.passphrase=a")
	spec, err := Parse(plugin, pairs("topics=t; rows=2; old=b"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if size := spec.Config.Int("batch.size"); size != 2 || strings.Join(spec.Ignored, " ") != "old" {
		t.Errorf("batch.size is %d, and %v are ignored", size, spec.Ignored)
	}
}

func TestASourceOfBytesInheritsNoConverter(t *testing.T) {
	mirror := connect.Plugin{Defaults: pairs("value.converter=ByteArray")}
	spec, err := Parse(mirror, nil, pairs("value.converter=Json"))
	if err != nil || spec.Common.String("value.converter") != "ByteArray" {
		t.Errorf("the converter was replaced: %v", err)
	}
}

func TestLeftoversAreIgnored(t *testing.T) {
	source := connect.Plugin{Settings: []connect.Setting{{Name: "producer.", Prefix: true}}}
	leftovers := pairs("_comment=x; confluent.license=; errors.deadletterqueue.topic.name=d; " +
		"key.converter.schemas.enable=false; value.converter.schema.registry.url=u; plugin.path=p; " +
		"producer.override.linger.ms=5; consumer.override.group.id=g; transforms.a.type=RegexRouter; " +
		"topic.creation.unlisted.partitions=2; predicates.p.type=RecordIsTombstone; " +
		"errors.retry.timeout.ms=1")
	used := pairs("key.converter=String; producer.x=1; producer.override.max.request.size=2147483647")
	spec, err := Parse(source, merge(used, leftovers), nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(spec.Ignored) != len(leftovers) || len(spec.Config.Prefixed("producer.")) != 1 {
		t.Errorf("%v are ignored, and the plugin has %v", spec.Ignored, spec.Config)
	}
}

func TestTopicCreationGroups(t *testing.T) {
	rules := strings.ReplaceAll("~groups=a,b; ~default.partitions=2; ~default.retention.ms=5; "+
		"~a.include=x.*,y; ~a.exclude=x2; ~a.cleanup.policy=compact; ~b.include=x.*; "+
		"~b.partitions=7; ~enable=", "~", topicCreation)
	for _, c := range []struct{ enable, topic, want string }{
		{"true", "x1", "{2 -1 map[cleanup.policy:compact]}"},
		{"true", "x2", "{7 -1 map[]}"},
		{"true", "yy", "{2 -1 map[retention.ms:5]}"},
		{"false", "x1", "{-1 -1 map[]}"},
	} {
		spec, err := Parse(connect.Plugin{}, pairs(rules+c.enable), nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(spec.NewTopic(c.topic)); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestBinaryDataConverterDelegatesAllButBytes(t *testing.T) {
	const delegate = "; value.converter.delegate.converter.type"
	spec, err := Parse(connect.Plugin{}, pairs("value.converter=BinaryData"+delegate+
		"=org.apache.kafka.connect.json.JsonConverter"+delegate+".schemas.enable=false"), nil)
	if err != nil {
		t.Fatal(err)
	}
	for want, value := range map[string]any{`x`: []byte("x"), `"x"`: "x"} {
		_, got, _, err := spec.New().Encode(t.Context(), &connect.Record{Value: data.Value{Data: value}})
		if string(got) != want {
			t.Errorf("%T: got %s, %v", value, got, err)
		}
	}
}
