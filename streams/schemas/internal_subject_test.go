package schemas

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"

	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/registry"
	"odradek/streams"
	"odradek/streams/streamstest"
)

type item struct {
	Name string `avro:"name"`
}

const (
	readerSchema   = `{"type":"record","name":"Item","fields":[{"name":"name","type":"string"}]}`
	producerSchema = `{"type":"record","name":"Item","fields":[{"name":"name","type":"string"},
		{"name":"price","type":"long"}]}`
)

// latestVersion returns 0 if the subject does not exist.
func latestVersion(t *testing.T, r *Registry, subject string) int {
	v, err := r.open().ByVersion(t.Context(), subject, schema.Latest)
	if !errors.Is(err, schema.ErrNotFound) {
		suite.NoError(t, err)
	}
	return v.Version
}

func TestOnlyOutputsRegisterInTheirSubjects(t *testing.T) {
	r := InMemory()
	items := Avro[item](r, "in-value", readerSchema)
	topology := streams.NewTopology("app")
	byName := func(_ string, i item) string { return i.Name }
	last := func(_, i item) item { return i }
	in := streams.From(topology, "in", streams.String, items)
	table := streams.GroupBy(in, "by-name", byName, streams.String, items).Reduce("last", last)
	table.ToStream().To("out", streams.String, Avro[item](r, "out-value", readerSchema))
	regroup := func(_ string, i item) (string, *item) { return "all", &i }
	streams.GroupTableBy(table, "all", regroup, streams.String, streams.Nullable(items)).Count("count")

	d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{})
	producer := Avro[map[string]any](r, "in-value", producerSchema)
	streamstest.Input(d, "in", streams.String, producer).
		Pipe("k", map[string]any{"name": "tea", "price": 2})
	got := streamstest.Output(d, "out", streams.String, items).ReadValues()
	if !slices.Equal(got, []item{{"tea"}}) {
		t.Errorf("got %v", got)
	}
	for _, subject := range []string{"in-value", "out-value", "app-in-internal-value"} {
		if version := latestVersion(t, r, subject); version != 1 {
			t.Errorf("%s has %d versions", subject, version)
		}
	}
}

// Up to 0.6, stores used the codec's subject. Their data keeps its bytes, and needs no new subject.
func TestInternalDataUsesASchemaThatTheSubjectHas(t *testing.T) {
	r := InMemory()
	stored := suite.Must(Avro[item](r, "in-value", readerSchema).Append(nil, item{"tea"}))
	codec := Avro[item](r, "in-value", readerSchema).ForInternalData("app")
	if got := suite.Must(codec.Append(nil, item{"tea"})); !slices.Equal(got, stored) {
		t.Errorf("got %q, want %q", got, stored)
	}
	if latestVersion(t, r, "app-in-internal-value") != 0 {
		t.Error("the application has a subject")
	}
}

func TestDeletingTheInternalSubjectAdmitsAnIncompatibleSchema(t *testing.T) {
	r := InMemory()
	suite.Must(Avro[item](r, "in-value", readerSchema).ForInternalData("app").Append(nil, item{}))
	encode := func() error {
		_, err := Avro[string](r, "in-value", `"string"`).ForInternalData("app").Append(nil, "")
		return err
	}
	if err := encode(); err == nil || !strings.Contains(err.Error(), "delete that subject") {
		t.Fatalf("got %v", err)
	}
	memory := r.open().(*registry.Registry)
	suite.Must(memory.DeleteSubject(t.Context(), "app-in-internal-value", false))
	suite.NoError(t, encode())
}

func TestInternalDataLeavesTheSubjectsOfImportsAlone(t *testing.T) {
	r := InMemory()
	files := suite.Must(protodesc.NewFiles(&descriptorpb.FileDescriptorSet{
		File: []*descriptorpb.FileDescriptorProto{
			{Name: new("shop/money.proto")},
			{Name: new("order.proto"), Dependency: []string{"shop/money.proto"}},
		}}))
	c := newCodec[any](r, ":.eu:in-value", schema.Protobuf, nil)
	order := suite.Must(files.FindFileByPath("order.proto"))
	d := suite.Must(c.defineFile(t.Context(), "app", order, map[string]schema.Reference{}))
	v := suite.Must(c.findOrRegister(t.Context(), "app", c.subject, d))
	if v.Subject != ":.eu:app-in-internal-value" || latestVersion(t, r, ":.eu:shop/money.proto") != 0 {
		t.Errorf("registered %+v", v)
	}
}
