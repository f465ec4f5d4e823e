package mirror_test

import (
	"encoding/binary"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
	"odradek/schema/serde"
)

func (s *site) register(id int, text string) {
	s.must(s.client.ProduceSync(s.ctx, &kgo.Record{Topic: "_schemas",
		Key:   fmt.Appendf(nil, `{"keytype":"SCHEMA","subject":"s","version":%d,"magic":1}`, id),
		Value: fmt.Appendf(nil, `{"id":%d,"schema":%q}`, id, text)}).FirstErr())
}

func TestOriginHeaders(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("_schemas", 1), nodetest.Topic("t", 1))
	west := startSite(t, "west", nodetest.Topic("_schemas", 1))
	east.register(1, `"string"`)
	west.register(1, `"bytes"`)
	east.register(2, `"int"`)
	west.register(2, `"int"`)
	foreign := []byte{0, 0, 0, 0, 1, 4, 'a', 'b'}
	shared := []byte{0, 0, 0, 0, 2, 0}
	north := []kgo.RecordHeader{{Key: serde.OriginHeader(false),
		Value: serde.Origin{Context: ".north"}.Append(nil, foreign, nil)}}
	cases := []struct {
		record kgo.Record
		want   string // the count of headers, and the contexts of the key and the value
	}{
		{kgo.Record{Value: shared}, "0 /"},
		{kgo.Record{Value: foreign}, "1 /.east"},
		{kgo.Record{Value: foreign}, "1 /.east"},
		{kgo.Record{Key: foreign, Value: foreign}, "2 .east/.east"},
		{kgo.Record{Key: foreign}, "1 .east/"},
		{kgo.Record{Value: foreign, Headers: north}, "1 /.north"},
		{kgo.Record{Value: shared, Headers: north}, "0 /"},
		{kgo.Record{Value: []byte{0, 0, 0, 0, 1, 0}, Headers: north}, "1 /.east"},
		{kgo.Record{Value: foreign[5:],
			Headers: []kgo.RecordHeader{{Key: serde.ValueHeader, Value: foreign[:5]}}}, "2 /.east"},
		{kgo.Record{Value: binary.BigEndian.AppendUint64(nil, 20_000_000)}, "0 /"},
		{kgo.Record{Value: binary.BigEndian.AppendUint64(nil, 1<<40)}, "0 /"},
		{kgo.Record{Value: []byte{0}}, "0 /"},
	}
	for _, c := range cases {
		c.record.Topic = "t"
		east.must(east.client.ProduceSync(east.ctx, &c.record).FirstErr())
	}
	west.run(west.topicsFrom(east, "topics=t", "refresh.topics.interval.seconds=600"))
	describe := func(r *kgo.Record) string {
		return fmt.Sprintf("%d %s/%s", len(r.Headers), serde.OriginOf(r.Headers, true, r.Key).Context,
			serde.OriginOf(r.Headers, false, r.Value).Context)
	}
	for i, r := range west.awaitRecords("east.t", 0, len(cases)) {
		if got := describe(r); got != cases[i].want || string(r.Value) != string(cases[i].record.Value) {
			t.Errorf("record %d: got %q with %s, want %s", i, r.Value, got, cases[i].want)
		}
	}

	east.register(3, `"long"`)
	east.produce("t", 0, "\x00\x00\x00\x00\x03\x02")
	if got := describe(west.awaitRecords("east.t", 0, len(cases)+1)[len(cases)]); got != "1 /.east" {
		t.Errorf("with a new schema: got %s", got)
	}
}

func TestOriginHeadersForATargetWithoutARegistry(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("_schemas", 1), nodetest.Topic("t", 1))
	east.register(1, `"string"`)
	east.produce("t", 0, "\x00\x00\x00\x00\x01\x02a")
	// A standby's record can precede its schema, whose ID another mirror may take first.
	for _, topics := range []string{"topics=t", "topics=t,_schemas"} {
		west := startSite(t, "west")
		west.run(west.topicsFrom(east, identity, topics))
		r := west.awaitRecords("t", 0, 1)[0]
		if got := serde.OriginOf(r.Headers, false, r.Value).Context; got != ".east" {
			t.Errorf("%s: got the origin %q", topics, got)
		}
	}
}

func TestOriginHeadersOfSchemasThatTheSourceLacks(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("_schemas", 1), nodetest.Topic("t", 1))
	west := startSite(t, "west", nodetest.Topic("_schemas", 1))
	for id := 1; id <= 5; id++ {
		if id != 3 {
			west.register(id, `"int"`)
		}
		east.produce("t", 0, string([]byte{0, 0, 0, 0, byte(id), 2}))
	}
	for id, text := range map[int]string{2: `"int"`, 4: `"long"`} {
		east.register(id, text)
		east.must(east.client.ProduceSync(east.ctx, &kgo.Record{Topic: "_schemas",
			Key: fmt.Appendf(nil, `{"keytype":"SCHEMA","subject":"s","version":%d,"magic":1}`, id),
		}).FirstErr())
	}
	west.run(west.topicsFrom(east, "topics=t"))
	copies := west.awaitRecords("east.t", 0, 5)
	// The source has lost the IDs 1 and 3 to compaction, and has never assigned 5.
	for i, want := range []string{".east", "", ".east", ".east", ""} {
		if got := serde.OriginOf(copies[i].Headers, false, copies[i].Value).Context; got != want {
			t.Errorf("ID %d: got the origin %q, want %q", i+1, got, want)
		}
	}
}

func TestOriginHeadersOfARegistryThatStartsAfterTheMirror(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east := startSite(t, "east", nodetest.Topic("t", 1))
	west := startSite(t, "west")
	east.produce("t", 0, "\x00\x00\x00\x00\x07\x02a")
	west.run(west.topicsFrom(east, "topics=t", "refresh.topics.interval.seconds=600"))
	if r := west.awaitRecords("east.t", 0, 1)[0]; len(r.Headers) > 0 {
		t.Errorf("without a registry: got %v", r.Headers)
	}
	_, err := kadm.NewClient(east.client).CreateTopic(east.ctx, 1, 1, nil, "_schemas")
	east.must(err)
	east.register(1, `"string"`)
	east.produce("t", 0, "\x00\x00\x00\x00\x01\x02a")
	r := west.awaitRecords("east.t", 0, 2)[1]
	if got := serde.OriginOf(r.Headers, false, r.Value).Context; got != ".east" {
		t.Errorf("got the origin %q", got)
	}
}
