package schemas_test

import (
	"fmt"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/protobuf"
	"odradek/streams"
	"odradek/streams/internal/flow"
	"odradek/streams/schemas"
	"odradek/streams/streamstest"
)

var (
	tenantSchema = suite.Must(protobuf.Parse(schema.Source{
		Text: `syntax = "proto3"; message Key { oneof who { int64 user = 1; } string tenant = 3; }`}))
	tenantDescriptor = suite.Must(tenantSchema.Message("")).(*protobuf.Message).Descriptor()
)

// tenantKey stands in for a generated type, and is also its own protoreflect.MessageType.
type tenantKey struct{ *dynamicpb.Message }

func (k *tenantKey) ProtoReflect() protoreflect.Message       { return k }
func (k *tenantKey) Interface() proto.Message                 { return k }
func (k *tenantKey) Type() protoreflect.MessageType           { return k }
func (k *tenantKey) Zero() protoreflect.Message               { return k.New() }
func (*tenantKey) Descriptor() protoreflect.MessageDescriptor { return tenantDescriptor }

func (*tenantKey) New() protoreflect.Message {
	return &tenantKey{dynamicpb.NewMessage(tenantDescriptor)}
}

func TestKeyWithAOneof(t *testing.T) {
	r := schemas.InMemory()
	pin := func(options ...schemas.Option) streams.Codec[*tenantKey] {
		codec := schemas.Protobuf[*tenantKey](r, "key", options...)
		return suite.Must(schemas.Key(background, codec, suite.Must(codec.Register(background))))
	}
	count := func(keys streams.Codec[*tenantKey]) *streams.Topology {
		t := streams.NewTopology("app")
		streams.From(t, "in", keys, streams.String).GroupByKey().Count("counts").
			ToStream().To("out", keys, streams.Int64)
		return t
	}
	key := &tenantKey{dynamicpb.NewMessage(tenantDescriptor)}
	suite.NoError(t, prototext.Unmarshal([]byte(`user: 7 tenant: "a"`), key))
	sorted, released := pin(schemas.SortKeyFields()), pin()
	got := fmt.Sprintf("%x %x %s", suite.Must(sorted.Append(nil, key))[6:],
		suite.Must(released.Append(nil, key))[6:], flow.CodecName(released, true))
	// Python's bytes, and the bytes and the name of release 0.4.
	if got != "08071a0161 1a01610807 registered PROTOBUF with schema ID 1/3759c680" {
		t.Error(got)
	}

	confirmed := pin(schemas.GoKeyFieldOrder())
	for i, keys := range []streams.Codec[*tenantKey]{released, confirmed, sorted} {
		spelled := keys.(flow.Spelled)
		empty := &tenantKey{dynamicpb.NewMessage(tenantDescriptor)}
		if !spelled.IsAmbiguous(suite.Must(keys.Append(nil, key))) ||
			spelled.IsAmbiguous(suite.Must(keys.Append(nil, empty))) || spelled.IsChosen() != (i > 0) {
			t.Errorf("codec %d misjudges its spelling", i)
		}
	}

	d := streamstest.NewDriver(t, count(released), skipping)
	streamstest.Input(d, "in", released, streams.String).Pipe(key, "")
	next := count(sorted)
	next.Keep("counts", "it must not help")
	expect(t, d.TryUpgrade(next), "schemas.SortKeyFields")
	expect(t, d.TryUpgrade(count(confirmed)), "")

	// The table's producer writes Python's bytes, and the library places the keys of the stream.
	for keys, want := range map[streams.Codec[*tenantKey]]string{sorted: "", released: "SortKey"} {
		join := streams.NewTopology("app")
		streams.JoinTable(streams.From(join, "events", keys, streams.String).Repartition("r", 4),
			streams.From(join, "in", keys, streams.String).ToTable("rows"), "j",
			func(_, row string) string { return row }).To("out", keys, streams.String)
		in := streamstest.Input(streamstest.NewDriver(t, join, skipping), "in", sorted, streams.String)
		var err error
		for user := 0; user < 8 && err == nil; user++ {
			suite.NoError(t, prototext.Unmarshal(fmt.Appendf(nil, `user: %d tenant: "a"`, user), key))
			err = in.TryPipe(streams.Record[*tenantKey, string]{Key: key})
		}
		expect(t, err, want)
	}
}
