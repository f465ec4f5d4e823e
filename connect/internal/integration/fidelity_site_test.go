package integration

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"odradek/connect"
	"odradek/connect/file"
	"odradek/connect/httpsink"
	"odradek/connect/internal/pipeline"
	"odradek/connect/s3"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
	"odradek/schema"
	"odradek/schema/client"
	"odradek/schema/registry/registrytest"
)

// fidelitySite is a registry and the targets of the sinks.
type fidelitySite struct {
	*testing.T
	registry              *client.Client
	registryURL, storeURL string
	store                 *s3mem.Backend
	dir                   string
	database              *pgx.Conn // nil without servers
	names                 int
}

func newFidelitySite(t *testing.T) *fidelitySite {
	t.Setenv("AWS_CA_BUNDLE", "") // each S3 sink would parse it
	s := &fidelitySite{T: t, registryURL: registrytest.Start(t), store: s3mem.New(), dir: t.TempDir()}
	s.registry = suite.Must(client.New(client.Config{URLs: s.registryURL}))
	suite.NoError(t, s.registry.SetLevel(t.Context(), "", "NONE"))
	store := httptest.NewServer(gofakes3.New(s.store).Server())
	t.Cleanup(store.Close)
	s.storeURL = store.URL
	if testserver.Enabled() {
		server := testserver.Postgres(t, "timezone=UTC", "fsync=off")
		s.database = suite.Must(pgx.Connect(t.Context(), server.URL("postgres")))
		t.Cleanup(func() { s.database.Close(t.Context()) })
	}
	return s
}

func (s *fidelitySite) uniqueName() string {
	s.names++
	return fmt.Sprint("test", s.names)
}

// configure returns a connector for a topic. Its settings have the form "a=1 b=2".
func (s *fidelitySite) configure(t *topic, plugin connect.Plugin, settings string) *pipeline.Spec {
	values := map[string]string{"name": s.uniqueName(), "connector.class": plugin.Name}
	set := func(prefix, pairs string) {
		for pair := range strings.FieldsSeq(pairs) {
			name, value, _ := strings.Cut(pair, "=")
			values[prefix+name] = value
		}
	}
	class, options, _ := strings.Cut(t.converter, " ")
	set("value.converter.", options+" schema.registry.url="+s.registryURL)
	set("", settings+" value.converter="+class)
	var aliases []string
	for i, transform := range t.transforms {
		aliases = append(aliases, fmt.Sprint("t", i))
		set("transforms."+aliases[i]+".", "type="+transform)
	}
	values["transforms"] = strings.Join(aliases, ",")
	return suite.Must(pipeline.Parse(plugin, values, nil))
}

// produce turns the topic's payloads or values into records.
func (s *fidelitySite) produce(t *topic) {
	t.name = s.uniqueName()
	var prefix []byte
	for _, text := range t.versions {
		definition := schema.Definition{Type: t.format, Text: text}
		id := suite.Must(s.registry.Register(s.Context(), t.name+"-value", definition, false))
		if prefix == nil {
			prefix = binary.BigEndian.AppendUint32([]byte{0}, uint32(id))
		}
	}
	if t.format == schema.Protobuf {
		prefix = append(prefix, 0) // the first message
	}
	for _, payload := range t.payloads {
		t.records = append(t.records, record{value: slices.Concat(prefix, payload)})
	}
	if t.values == nil {
		return
	}
	source := s.configure(&topic{converter: t.converter}, connect.Plugin{Name: "source"}, "").New()
	suite.MustSucceed(source.Open(connect.UnrestrictedAccess()))
	defer source.Close()
	for _, v := range t.values {
		_, value, _, err := source.Encode(s.Context(), &connect.Record{Topic: t.name, Value: v})
		t.records = append(t.records, record{slices.Clone(value), err})
	}
}

// delivery is what a sink has done with a topic.
type delivery struct {
	accepted []object // the meanings of the records without an error
	errors   []error
	rows     []any // as read from the target
}

// deliver drives a sink as a worker does, and skips the records that fail.
func (s *fidelitySite) deliver(t *topic, plugin connect.Plugin, settings string) *delivery {
	ctx := s.Context()
	spec := s.configure(t, plugin, settings+" topics="+t.name)
	task := suite.Must(connect.Plugin{}.NewTask(spec.Name, nil))
	task.Config = spec.Config
	task.Access = connect.UnrestrictedAccess()
	var rejection error
	task.Reject = func(_ connect.SinkRecord, cause error) error {
		rejection = cause
		return nil
	}
	stages := spec.New()
	suite.MustSucceed(stages.Open(task.Access))
	defer stages.Close()
	sink := suite.Must(plugin.OpenSink(ctx, task))
	defer sink.Close()
	partition := connect.TopicPartition{Topic: t.name}
	at := []connect.SinkOffset{
		{TopicPartition: partition, TopicID: [16]byte{1}, Offset: connect.NoOffset}}
	suite.MustSucceed(sink.(connect.Resumer).Resume(ctx, at))

	d := &delivery{}
	for i, r := range t.records {
		batch := []connect.SinkRecord{{Origin: connect.Origin{
			TopicPartition: partition, Offset: int64(i), Value: r.value, Time: time.Unix(1e9, 0)}}}
		rejection = r.err
		if rejection == nil {
			_, rejection = stages.Decode(ctx, &batch[0])
		}
		if rejection == nil {
			if err := sink.Write(ctx, batch); err != nil {
				rejection = err
			}
		}
		if rejection == nil {
			d.accepted = append(d.accepted, t.meanings[i])
		} else {
			d.errors = append(d.errors, rejection)
		}
	}
	at[0].Offset = int64(len(t.records))
	suite.MustSucceed(sink.Flush(ctx))
	suite.Must(sink.(connect.Checkpointer).Checkpoint(ctx, at, true))
	return d
}

func readLines(content []byte) (rows []any) {
	for line := range bytes.Lines(content) {
		rows = append(rows, parseJSON(line))
	}
	return rows
}

func (s *fidelitySite) toFile(t *topic) *delivery {
	path := filepath.Join(s.dir, s.uniqueName())
	d := s.deliver(t, file.Sink(), "file="+path)
	if len(d.accepted) > 0 {
		d.rows = readLines(suite.Must(os.ReadFile(path)))
	}
	return d
}

func (s *fidelitySite) toHTTP(g *generator, t *topic) *delivery {
	var bodies suite.Log
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(&bodies, "%s\n", suite.Must(io.ReadAll(r.Body)))
	}))
	defer server.Close()
	d := s.deliver(t, httpsink.Sink(), "http.api.url="+server.URL+
		oneOf(g, "", " request.body.format=json batch.json.as.array=false"))
	d.rows = readLines([]byte(bodies.String()))
	return d
}

func (s *fidelitySite) toS3(t *topic, format string, read func([]byte) []any) *delivery {
	bucket := s.uniqueName()
	suite.MustSucceed(s.store.CreateBucket(bucket))
	d := s.deliver(t, s3.Sink(), "aws.access.key.id=a aws.secret.access.key=s store.url="+s.storeURL+
		" s3.bucket.name="+bucket+" format.class="+format)
	list := suite.Must(s.store.ListBucket(bucket, nil, gofakes3.ListBucketPage{}))
	for _, item := range list.Contents {
		stored := suite.Must(s.store.GetObject(bucket, item.Key, nil))
		d.rows = append(d.rows, read(suite.Must(io.ReadAll(stored.Contents)))...)
	}
	return d
}

// toRawS3 writes the field of a topic that is a string or bytes.
func (s *fidelitySite) toRawS3(whole *topic, field string) *delivery {
	const separator = "<end>"
	t := &topic{name: whole.name, converter: whole.converter}
	t.transforms = append(slices.Clip(whole.transforms), "ExtractField$Value field="+field)
	for i, row := range whole.meanings {
		if row[field] != nil {
			t.records = append(t.records, whole.records[i])
			t.meanings = append(t.meanings, object{field: fmt.Sprintf("%s", row[field])})
		}
	}
	read := func(content []byte) (rows []any) {
		for part := range strings.SplitSeq(strings.TrimSuffix(string(content), separator), separator) {
			rows = append(rows, object{field: part})
		}
		return rows
	}
	return s.toS3(t, "ByteArrayFormat format.bytearray.separator="+separator, read)
}
