package s3

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/parquet-go/parquet-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/connect/postgres"
	"odradek/connect/worker"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
	"odradek/node/nodetest"
	"odradek/schema/client"
	"odradek/schema/registry/registrytest"
)

// deployment is PostgreSQL, a broker and a schema registry, with connectors that run until the test
// ends.
type deployment struct {
	*fixture
	postgres         *testserver.PostgresServer
	broker, registry string
	problem          atomic.Value // the latest error of a connector
}

func (d *deployment) query(database, sql string) string {
	d.Helper()
	rows, err := d.postgres.Query(d.Context(), database, sql)
	suite.NoError(d, err)
	return fmt.Sprint(rows)
}

// run starts a connector with a converter, whose settings have the form "Class a=1 b=2".
func (d *deployment) run(values map[string]string, settings, converter string) {
	class, options, _ := strings.Cut(converter+" schema.registry.url="+d.registry, " ")
	for _, part := range []string{" key.converter", " value.converter"} {
		settings += part + "=" + class + strings.ReplaceAll(" "+options, " ", part+".")
	}
	for pair := range strings.FieldsSeq(settings) {
		name, value, _ := strings.Cut(pair, "=")
		values[name] = value
	}
	config := worker.Config{Plugins: []connect.Plugin{Sink(), postgres.Source(), postgres.Sink()},
		Access: connect.UnrestrictedAccess(), Logger: slog.New(slog.DiscardHandler),
		ClientOptions: []kgo.Opt{kgo.SeedBrokers(d.broker)}}
	var running sync.WaitGroup
	d.Cleanup(running.Wait)
	running.Go(func() {
		err := worker.RunConnector(d.Context(), config, values, func(p worker.Progress) {
			if p.Error != "" {
				d.problem.Store(p.Connector + ": " + p.Error)
			}
		})
		if err != nil && d.Context().Err() == nil {
			d.Error(err)
		}
	})
}

// replicate copies the table t through topics into the database called name, and returns the bucket
// directory that also receives its rows.
func (d *deployment) replicate(name, converter, target, sourceSettings string) *fixture {
	d.query("postgres", "CREATE DATABASE "+name)
	d.query(name, target)
	d.run(map[string]string{}, fmt.Sprintf(`name=%s connector.class=postgres-source topic.prefix=%[1]s
		slot.name=%[1]s publication.name=%[1]s database.hostname=127.0.0.1 database.port=%d
		database.user=%s database.password=%s database.dbname=postgres %s`,
		name, d.postgres.Port, d.postgres.User, d.postgres.Password, sourceSettings), converter)
	d.run(map[string]string{}, fmt.Sprintf(`name=%s-table topics=%[1]s.public.t table.name.format=t
		connector.class=postgres-sink connection.url=%s insert.mode=upsert primary.key.mode=record_key
		delete.enabled=true schema.evolution=basic`, name, d.postgres.URL(name)), converter)
	archive := newFixture(d.T)
	d.run(archive.with(""), fmt.Sprintf(`name=%s-archive topics=%[1]s.public.t connector.class=s3-sink
		format.class=ParquetFormat rotate.schedule.interval.ms=200 transforms=row
		transforms.row.type=ExtractNewRecordState transforms.row.delete.tombstone.handling.mode=rewrite`,
		name), converter)
	return archive
}

func (d *deployment) await(what, want string, get func() string) {
	d.Helper()
	suite.Eventually(d, time.Minute, func() error {
		if got := get(); got != want {
			return fmt.Errorf("%s:\ngot  %s\nwant %s\nlatest error: %v", what, got, want, d.problem.Load())
		}
		return nil
	})
}

// parquetRows returns each row in a directory as text, with the schema of its file.
func (f *fixture) parquetRows() (rows []string) {
	options := minio.ListObjectsOptions{Prefix: f.settings["topics.dir"], Recursive: true}
	for object := range seaweed.Client.ListObjects(f.Context(), seaweed.Bucket, options) {
		suite.NoError(f, object.Err)
		content, err := seaweed.ReadAll(f.Context(), object.Key)
		suite.NoError(f, err)
		reader := parquet.NewReader(bytes.NewReader(content))
		_, columns, _ := strings.Cut(reader.Schema().String(), "{")
		for row := make([]parquet.Row, 1); err == nil; {
			var n int
			if n, err = reader.ReadRows(row); n == 1 {
				rows = append(rows, fmt.Sprintf("%+v %s", row[0], columns))
			}
		}
		if !errors.Is(err, io.EOF) {
			f.Fatal(err)
		}
	}
	return rows
}

// allTypes returns the columns for the types that the source supports, statements that fill rows 1
// to 5, and expressions that compare equal in a table that the sink has created.
func allTypes(t *testing.T) (columns, fill string, expressions []string) {
	file, err := os.ReadFile("../postgres/testdata/types.txt")
	suite.NoError(t, err)
	for i, line := range strings.Split(strings.TrimSpace(string(file)), "\n") {
		parts := strings.Split(line, "|")
		columns += fmt.Sprintf(", v%d %s, a%[1]d %s[]", i, parts[0])
		for id, value := range parts[1:] {
			fill += fmt.Sprintf("UPDATE t SET v%d = '%s', a%[1]d = ARRAY['%s'::%s, NULL] WHERE id = %d;",
				i, value, parts[0], id+1)
		}
		cast := map[string]string{"money": "numeric", "bit(1)": "int"}[parts[0]]
		if expressions = append(expressions, fmt.Sprint("v", i), fmt.Sprint("a", i)); cast != "" {
			expressions[2*i] += "::" + cast
			expressions[2*i+1] += "::" + cast + "[]"
		}
	}
	return columns, fill, expressions
}

// TestSchemaRegistryFormatsKeepAllData copies a table to PostgreSQL and to Parquet. The Parquet
// files must equal those that Kafka's JSON converter gives.
func TestSchemaRegistryFormatsKeepAllData(t *testing.T) {
	if seaweed == nil {
		t.Skip("set ODRADEK_TEST_SERVERS=1")
	}
	d := &deployment{fixture: newFixture(t), postgres: testserver.Postgres(t),
		registry: registrytest.Start(t), broker: nodetest.Start(t,
			nodetest.Setting("flush.policy", "background"),
			nodetest.Setting("offsets.topic.num.partitions", "1"),
			nodetest.Setting("transaction.state.log.num.partitions", "1"),
			nodetest.Setting("group.initial.rebalance.delay.ms", "0")).Addr(1)}
	columns, fill, expressions := allTypes(t)
	create := `CREATE TABLE t (id int PRIMARY KEY, nullable int DEFAULT 5,
		required text NOT NULL DEFAULT 'x'` + columns + ");"
	d.query("postgres", create+"INSERT INTO t SELECT generate_series(1, 5);"+fill)
	expressions = append(expressions, "id", "nullable", "required")
	// Protobuf has no null in an array. It also has no schema names, so the sink needs an existing
	// table, and rejects a timestamp(1) whose unit is in doubt.
	scalars := slices.DeleteFunc(slices.Clone(expressions),
		func(e string) bool { return e[0] == 'a' || e == "v26" })
	// An update omits unchanged TOAST columns, and no JSON Schema can both lose and gain properties.
	registry, err := client.New(client.Config{URLs: d.registry})
	suite.NoError(t, err)
	suite.NoError(t, registry.SetLevel(t.Context(), "json.public.t-value", "NONE"))
	plain := d.replicate("plain", "JsonConverter", "", "")
	archives := []*fixture{d.replicate("avro", "AvroConverter", "", ""),
		d.replicate("json", "JsonSchemaConverter", "", "")}
	d.replicate("protobuf", "ProtobufConverter", create, `column.exclude.list=.*[.](a\d+|v26)`)
	expectEqualTables := func() {
		for name, list := range map[string][]string{
			"plain": expressions, "avro": expressions, "json": expressions, "protobuf": scalars} {
			sql := "SELECT " + strings.Join(list, ", ") + " FROM t ORDER BY id"
			d.await(name, d.query("postgres", sql), func() string {
				rows, err := d.postgres.Query(t.Context(), name, sql)
				return strings.TrimSuffix(fmt.Sprint(rows, err), " <nil>")
			})
		}
	}
	expectEqualTables()
	d.query("postgres", `CREATE TEMP TABLE c AS TABLE t; UPDATE c SET id = -id; INSERT INTO t TABLE c;
		UPDATE t SET nullable = NULL, required = '' WHERE id IN (1, -2); DELETE FROM t WHERE id = 3`)
	d.query("postgres", `ALTER TABLE t ADD later numeric(4, 1) NOT NULL DEFAULT -1.5;
		INSERT INTO t (id, later) VALUES (6, 2)`)
	expressions = append(expressions, "later")
	scalars = append(scalars, "CASE id WHEN 6 THEN later END") // Protobuf has no defaults either
	expectEqualTables()

	const events = "15" // with the row that is sent again after ADD COLUMN
	for _, archive := range append(archives, plain) {
		d.await("Parquet rows", events, func() string { return fmt.Sprint(len(archive.parquetRows())) })
	}
	want := slices.Sorted(slices.Values(plain.parquetRows()))
	for i, archive := range archives {
		if got := slices.Sorted(slices.Values(archive.parquetRows())); !slices.Equal(got, want) {
			t.Errorf("archive %d:\ngot  %s\nwant %s", i, got, want)
		}
	}
}
