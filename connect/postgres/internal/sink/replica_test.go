package sink

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/connect"
	"odradek/connect/internal/pipeline"
	"odradek/connect/postgres/internal/source"
	"odradek/dev/testkit/suite"
)

// replica feeds a sink with the events of postgres-source.
type replica struct {
	*runningSink
	origin  database
	source  connect.Source
	encoder *pipeline.Pipeline
	pending []connect.Origin
}

func newReplica(t *testing.T, sourceSetup, targetSetup, sourceSettings string) *replica {
	r := &replica{origin: newDatabase(t, sourceSetup+
		"; CREATE TABLE zz (id serial PRIMARY KEY); INSERT INTO zz DEFAULT VALUES")}
	r.runningSink = newDatabase(t, targetSetup).open(replicate + withSchemas +
		"schema.evolution=basic table.name.format=${source.table} errors.tolerance=all")
	spec, err := pipeline.Parse(source.Plugin(), properties(fmt.Sprintf(`name=source topic.prefix=db
		database.hostname=127.0.0.1 database.port=%d database.user=%s database.password=%s
		database.dbname=%s slot.name=%[4]s %s`,
		server.Port, server.User, server.Password, r.origin.name, sourceSettings)), nil)
	suite.NoError(r, err)
	task, err := connect.Plugin{}.NewTask(spec.Name, nil)
	suite.NoError(r, err)
	task.Config, r.encoder = spec.Config, spec.New()
	r.source, err = spec.Plugin.OpenSource(t.Context(), task)
	suite.NoError(r, err)
	t.Cleanup(func() { r.source.Close() })
	r.poll()
	suite.NoError(r, r.deliver())
	return r
}

// poll reads events up to the next one of the table zz.
func (r *replica) poll() {
	ctx, cancel := context.WithTimeout(r.Context(), time.Minute)
	defer cancel()
	for done := false; !done; {
		batch, err := r.source.Poll(ctx)
		suite.NoError(r, err)
		for _, record := range batch.Records {
			key, value, _, err := r.encoder.Encode(r.Context(), &record)
			suite.NoError(r, err)
			headers := slices.Clone(record.Headers) // the next Poll reuses them
			for i := range headers {
				headers[i].Value = slices.Clone(headers[i].Value)
			}
			r.pending = append(r.pending, connect.Origin{TopicPartition: partition,
				Offset: r.next + int64(len(r.pending)), Key: slices.Clone(key),
				Value: slices.Clone(value), Headers: headers})
			done = done || strings.HasSuffix(record.Topic, ".zz")
		}
	}
}

// deliver writes the pending events, and keeps those from the first failure on.
func (r *replica) deliver() error {
	for ; len(r.pending) > 0; r.pending, r.next = r.pending[1:], r.next+1 {
		records := []connect.SinkRecord{{Origin: r.pending[0]}}
		_, err := r.pipeline.Decode(r.Context(), &records[0])
		suite.NoError(r, err)
		if err := r.sink.Write(r.Context(), records); err != nil {
			return err
		}
	}
	if r.rejected != nil {
		return fmt.Errorf("rejected %q", r.rejected)
	}
	return nil
}

func (r *replica) change(sql string) error {
	r.origin.rows(sql + "; INSERT INTO zz DEFAULT VALUES")
	r.poll()
	return r.deliver()
}

func (r *replica) expectSame(sql string) {
	r.Helper()
	want := fmt.Sprint(r.origin.rows(sql))
	r.expect(sql, want[1:len(want)-1])
}

// Each line has a type and its values, as in ../../testdata/types.txt.
const otherTypes = `box|(1,1),(0,0)
circle|<(0,0),1>
line|{1,2,3}
lseg|[(0,0),(1,1)]
path|[(0,0),(1,1)]
polygon|((0,0),(1,1),(1,0))
tsquery|a & b
jsonpath|$.a
pg_lsn|1/A
pg_snapshot|1:3:2
txid_snapshot|1:3:
tid|(1,2)
xid|5
xid8|5
cid|5
regclass|pg_class
regtype|int4`

func TestBuiltInTypesSurviveTheRoundTrip(t *testing.T) {
	file, err := os.ReadFile("../../testdata/types.txt")
	if err != nil {
		t.Fatal(err)
	}
	knownTypes := strings.TrimSpace(string(file))
	for name, c := range map[string]struct{ types, settings string }{
		"created": {knownTypes, ""}, "existing": {knownTypes, ""},
		"unknown to Debezium": {otherTypes, "include.unknown.datatypes=true"},
		"existing, from text": {otherTypes, ""}, "created, from text": {otherTypes, ""},
	} {
		t.Run(name, func(t *testing.T) {
			create := "CREATE TABLE t (id int PRIMARY KEY"
			fill := "INSERT INTO t SELECT generate_series(1, 5);"
			var queries []string
			for i, line := range strings.Split(c.types, "\n") {
				parts := strings.Split(line, "|")
				create += fmt.Sprintf(", v%d %s, a%[1]d %s[]", i, parts[0])
				for id, value := range parts[1:] {
					fill += fmt.Sprintf("UPDATE t SET v%d = '%s', a%[1]d = ARRAY['%s'::%s, NULL] WHERE id = %d;",
						i, value, parts[0], id+1)
				}
				query := fmt.Sprintf("SELECT '%s', v%d, a%[2]d FROM t ORDER BY id", parts[0], i)
				if cast := map[string]string{"money": "numeric", "bit(1)": "int"}[parts[0]]; cast != "" {
					query = fmt.Sprintf("SELECT v%d::%s, a%[1]d::%s[] FROM t ORDER BY id", i, cast)
				}
				queries = append(queries, query)
			}
			target := create + ")"
			if strings.HasPrefix(name, "created") {
				target = ""
			}
			r := newReplica(t, create+");"+fill, target, c.settings)
			suite.NoError(r,
				r.change("CREATE TEMP TABLE c AS TABLE t; UPDATE c SET id = -id; INSERT INTO t TABLE c"))
			for _, query := range queries {
				r.expectSame(query)
			}
		})
	}
}

func TestCompositesAndMatricesSurviveTheRoundTrip(t *testing.T) {
	const setup = `CREATE TYPE pair AS (a int, b text);
		CREATE TABLE t (id int PRIMARY KEY, p pair, ps pair[], m int[], words text[])`
	for _, target := range []string{"", setup} {
		r := newReplica(t, setup, target, "")
		suite.NoError(r, r.change(`INSERT INTO t VALUES (1, '(1,"a b")', '{"(2,)",NULL}',
			'[0:1][1:2]={{1,NULL},{3,4}}', '{{"}","a,b"},{NULL,"{"}}')`))
		suite.NoError(r, r.change("ALTER TABLE t ADD q pair DEFAULT '(3,c)'; INSERT INTO t VALUES (2)"))
		r.expectSame("SELECT * FROM t ORDER BY id")
	}
}

func TestSourceMigrations(t *testing.T) {
	r := newReplica(t, `CREATE TABLE t (id interval PRIMARY KEY, n int, f float4, d date, v text,
		a float8[]); INSERT INTO t SELECT '1 mon', 7, 0.1, '2026-03-01', 'v', array_agg(random())
		FROM generate_series(1, 1000)`, "", "")
	for i, c := range []struct{ migration, values, stop, remedy string }{
		{"ALTER d TYPE timestamp, ALTER f TYPE float8", "1, 0.1, '2026-03-01 17:30'", "", ""},
		{"ALTER n TYPE text; UPDATE t SET id = id + '1 year'", "'007'", "", ""},
		{"ADD z int NOT NULL DEFAULT 0, ADD c timestamptz DEFAULT now(); " +
			"ALTER TABLE t ALTER z SET DEFAULT 2", "'a'", "", ""},
		{"RENAME v TO w", "'b'", "renamed that column", ""},
		{"ALTER d TYPE timestamptz", "'c'", "time zone of the source's migration", ""},
		{"DROP w; INSERT INTO t VALUES ('0', 'd'); ALTER TABLE t ADD w text", "'e'",
			"added it again", "ALTER TABLE t DROP w"},
		{"DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (n)", "'f'", "the record key changed",
			"ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (n)"},
	} {
		err := r.change(fmt.Sprintf("ALTER TABLE t %s; INSERT INTO t VALUES ('%d days', %s)",
			c.migration, i+1, c.values))
		if c.stop != "" {
			r.expectStop(err, false, c.stop)
			r.runningSink = r.expectRestartAt(r.next)
			if r.expectStop(r.deliver(), false, c.stop); c.remedy == "" {
				r.followAdvice(err)
			}
			r.rows(c.remedy)
			err = r.deliver()
		}
		suite.NoError(r, err)
		r.expectSame("SELECT to_jsonb(t) - 'a', md5(a::text) FROM t ORDER BY id")
	}
}
