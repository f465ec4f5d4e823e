package worker

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/offsets"
	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/client"
	"odradek/schema/registry/registrytest"
)

// registryFixture is a worker whose schema registry a test can replace.
type registryFixture struct {
	*fixture
	process
	real     http.Handler
	handler  atomic.Pointer[http.Handler]
	client   *client.Client
	settings string
}

func newRegistryFixture(t *testing.T) *registryFixture {
	f := &registryFixture{fixture: newFixture(t), real: registrytest.Handler()}
	f.serve(f.real)
	server := httptest.NewServer(http.HandlerFunc(
		func(w http.ResponseWriter, r *http.Request) { (*f.handler.Load()).ServeHTTP(w, r) }))
	t.Cleanup(server.Close)
	config := f.config("a", longSession)
	var err error
	config.Access, err = connect.NewAccess(nil, []string{server.Listener.Addr().String()})
	suite.NoError(f, err)
	f.client, err = client.New(client.Config{URLs: server.URL})
	suite.NoError(f, err)
	f.process = f.start(config)
	f.settings = " errors.tolerance=all value.converter=AvroConverter " +
		"value.converter.basic.auth.user.info=user:hunter2 " +
		"value.converter.schema.registry.url=" + server.URL
	f.limit.Store(3)
	return f
}

func (f *registryFixture) serve(handler http.Handler) { f.handler.Store(&handler) }

func (f *registryFixture) respond(status int) {
	f.serve(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
}

func (f *registryFixture) register(text string) {
	_, err := f.client.Register(f.Context(), "numbers-value", schema.Definition{Text: text}, false)
	suite.NoError(f, err)
}

// awaitStatus waits until the only task of a connector has a state, an error and a record count.
func (f *registryFixture) awaitStatus(name, state, cause string, records int) {
	f.Helper()
	f.await(fmt.Sprint(state, " ", cause, " ", records, " 0"), func() any {
		tasks := f.get(f.process, name).Tasks
		if len(tasks) == 0 {
			return nil
		}
		t := tasks[0]
		if strings.Contains(t.Error, cause) {
			t.Error = cause
		}
		return fmt.Sprint(t.State, " ", t.Error, " ", t.Records, " ", t.Rejected)
	})
}

const useLatest = " value.converter.auto.register.schemas=false " +
	"value.converter.use.latest.version=true"

func TestRegistryFailuresSkipNoRecord(t *testing.T) {
	suite.LongOnly(t)
	f := newRegistryFixture(t)
	f.register(`"string"`)
	f.respond(http.StatusServiceUnavailable)
	f.put(f.process, "source", "counter"+f.settings+useLatest)
	f.awaitStatus("source", "FAILED", "schema registry: value.converter AvroConverter", 0)
	f.serve(f.real)
	f.awaitStatus("source", "RUNNING", "", 3*shards)
	f.equal(f.opened.Load(), 1)

	f.respond(http.StatusBadGateway)
	f.put(f.process, "sink",
		"collector topics=numbers errors.deadletterqueue.topic.name=dead"+f.settings)
	f.awaitStatus("sink", "FAILED", "unavailable", 0)
	f.respond(http.StatusUnauthorized)
	f.awaitStatus("sink", "FAILED", "denied access", 0)
	f.serve(registrytest.Handler())
	f.awaitStatus("sink", "FAILED", "is the registry of the topic's producers", 0)
	f.serve(f.real)
	f.awaitStatus("sink", "RUNNING", "", 3*shards)
	f.equal(len(slices.Compact(slices.Sorted(slices.Values(f.collected.all())))), 3*shards)
	log := strings.Join(f.log.all(), "")
	f.equal(strings.Contains(log, "waiting for the schema registry"), true)
	f.equal(strings.Contains(log, "hunter2"), false)
}

func TestSourceWaitsForAccessAndASchema(t *testing.T) {
	suite.LongOnly(t)
	f := newRegistryFixture(t)
	f.respond(http.StatusForbidden)
	f.put(f.process, "source", "counter"+f.settings+useLatest)
	f.awaitStatus("source", "FAILED", "denied access", 0)
	f.serve(f.real)
	f.awaitStatus("source", "FAILED", "register the schema", 0)
	f.register(`"string"`)
	f.awaitStatus("source", "RUNNING", "", 3*shards)
}

func TestProtobufSourceWaitsForLostSchemas(t *testing.T) {
	suite.LongOnly(t)
	f := newRegistryFixture(t)
	f.valueSchema.Store(&data.Schema{Type: data.TypeString})
	settings := "counter" + strings.Replace(f.settings, "Avro", "Protobuf", 1)
	f.put(f.process, "first", settings)
	f.awaitStatus("first", "RUNNING", "", 3*shards)
	var tombstones []*kgo.Record
	for range 40 {
		tombstones = append(tombstones, &kgo.Record{Topic: "numbers"})
	}
	f.produce(tombstones...)
	f.serve(registrytest.Handler())
	f.put(f.process, "second", settings)
	f.awaitStatus("second", "FAILED", "the registry has lost the schema", 0)
	f.serve(f.real)
	f.awaitStatus("second", "RUNNING", "", 3*shards)
}

// The second topic has the same subject, and no record that shows the loss.
func TestProtobufSourceRemembersItsSchemas(t *testing.T) {
	suite.LongOnly(t)
	f := newRegistryFixture(t)
	f.valueSchema.Store(&data.Schema{Type: data.TypeString})
	settings := "counter" + strings.Replace(f.settings, "Avro", "Protobuf", 1) +
		" value.converter.value.subject.name.strategy=" +
		"io.confluent.kafka.serializers.subject.RecordNameStrategy"
	f.put(f.process, "source", settings)
	f.awaitStatus("source", "RUNNING", "", 3*shards)
	f.serve(registrytest.Handler())
	f.put(f.process, "source", settings+
		" transforms=r transforms.r.type=RegexRouter transforms.r.regex=.* transforms.r.replacement=b")
	f.await(true, func() any { return f.closed.Load() > 0 })
	f.limit.Store(4)
	f.await(true, func() any {
		return strings.Contains(fmt.Sprint(f.get(f.process, "source").Tasks), "no longer has schema 1")
	})
}

func TestConvertersNotesOutlastAMoveAndAReset(t *testing.T) {
	suite.LongOnly(t)
	f := newRegistryFixture(t)
	f.valueSchema.Store(&data.Schema{Type: data.TypeString})
	f.put(f.process, "in", "counter"+strings.Replace(f.settings, "Avro", "Protobuf", 1))
	f.awaitStatus("in", "RUNNING", "", 3*shards)
	suite.NoError(f, f.Delete(t.Context(), "in"))
	run := f.runConnector("counter name=in", nil)
	f.await(2, func() any { return f.opened.Load() })
	suite.NoError(f, run.stop())
	suite.NoError(f, f.runOffsets("in").Reset(t.Context()))
	for topic, notes := range map[string]int{
		groupDefault + "-offsets": 0, foregroundGroup + "-offsets-in": 1,
	} {
		stored := suite.Must(offsets.Read(f.gateway(t.Context()), topic, "in", waitTimeout))
		f.equal(len(stored.Memory()), notes)
	}
}

func TestProtobufSourceSearchesForTheOrderOfItsKeys(t *testing.T) {
	suite.LongOnly(t)
	f := newRegistryFixture(t)
	suite.Must(f.client.Register(t.Context(), "numbers-key", schema.Definition{Type: schema.Protobuf,
		Text: `syntax = "proto3"; message K { oneof o { string a = 1; } string b = 2; }`}, false))
	settings := strings.NewReplacer("Avro", "Protobuf", "value.", "key.").
		Replace(f.settings + useLatest)
	settings = "counter" + settings + " value.converter=JsonConverter transforms=a,b,k " +
		"transforms.a.type=HoistField$Value transforms.a.field=a transforms.b.type=InsertField$Value " +
		"transforms.b.static.field=b transforms.b.static.value=x " +
		"transforms.k.type=ValueToKey transforms.k.fields=a,b"
	start := func(name, more string, tombstones int) {
		var records []*kgo.Record
		for range tombstones {
			records = append(records, &kgo.Record{Topic: "numbers"})
		}
		f.produce(records...)
		f.put(f.process, name, settings+more)
	}
	start("new", "", 0)
	f.awaitStatus("new", "RUNNING", "", 3*shards)
	start("go", " key.converter.oneof.fields.last=true", 0)
	f.awaitStatus("go", "RUNNING", "", 3*shards)
	start("mixed", "", 300)
	f.awaitStatus("mixed", "FAILED", "the topic has both", 0)
	start("buried", "", 5000)
	f.awaitStatus("buried", "FAILED", "newest records do not show it", 0)
}

func TestStopInterruptsARequestToTheRegistry(t *testing.T) {
	suite.LongOnly(t)
	f := newRegistryFixture(t)
	var waiting atomic.Int64
	f.serve(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		waiting.Add(1)
		<-r.Context().Done()
		waiting.Add(-1)
	}))
	f.put(f.process, "source",
		"counter value.converter.http.read.timeout.ms=600000"+f.settings+useLatest)
	f.await(1, func() any { return waiting.Load() })
	suite.NoError(f, f.stop())
	f.await(0, func() any { return waiting.Load() })
	f.equal(f.closed.Load(), 1)
}
