package source

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
	"odradek/node/nodetest"
)

const (
	createSignals = "CREATE TABLE signals (id serial PRIMARY KEY, type text, data text);"
	everyTable    = `{"data-collections": ["public.*"]}`
)

var signalSettings = []string{"signal.data.collection=public.signals", "snapshot.mode=no_data",
	"table.exclude.list=public.signals", "incremental.snapshot.chunk.size=2"}

func (h *harness) signal(verb, data string) {
	h.sql("INSERT INTO signals VALUES (DEFAULT, '" + verb + "-snapshot', $$" + data + "$$)")
}

// replica is a consumer's copy of one table, by the column id.
type replica map[string][]string

func (c replica) apply(r connect.Record) {
	id := fmt.Sprint(get(r.Key, "id").Data)
	old := c[id]
	delete(c, id)
	if row, exists := get(r.Value, "after").Data.(*data.Struct); exists {
		for i, value := range row.Values {
			if value == "__debezium_unavailable_value" && old != nil {
				value = old[i]
			}
			c[id] = append(c[id], fmt.Sprintf("%.8s", fmt.Sprint(value)))
		}
	}
}

func (c replica) applyNext(h *harness) {
	var records []connect.Record
	for len(records) == 0 {
		records = h.next()
	}
	for _, r := range records {
		c.apply(r)
	}
}

// check compares the copy with a query for each ID and its row's values, separated by spaces.
func (c replica) check(h *harness, query string) {
	h.Helper()
	rows, err := h.server.Query(h.ctx, h.name, query)
	suite.NoError(h, err)
	want := replica{}
	for _, row := range rows {
		want[row[0]] = strings.Fields(row[1])
	}
	h.equal(c, want)
}

// TestIncrementalSnapshotConverges restarts the source at random while another session updates,
// moves and deletes rows with TOAST values. Each update increments n, which must never go back.
func TestIncrementalSnapshotConverges(t *testing.T) {
	h := started(t, createSignals+`
		CREATE TABLE t (id int, g int, n int, body text, PRIMARY KEY (g, id));
		ALTER TABLE t ALTER body SET STORAGE EXTERNAL;
		INSERT INTO t SELECT i, i % 3, 0, repeat(md5(i::text), 99) FROM generate_series(1, 200) i`,
		append(signalSettings, "incremental.snapshot.chunk.size=15")...)
	copied, versions := replica{}, map[any]int32{}
	apply := func(r connect.Record) {
		id := get(r.Key, "id").Data
		if n, exists := get(r.Value, "after", "n").Data.(int32); exists && n < versions[id] {
			t.Fatalf("row %d went from version %d to %d", id, versions[id], n)
		} else if exists {
			versions[id] = n
		} else if strings.Contains(fmt.Sprint(r.Headers), "newkey") {
			return // carry the TOAST value over, as the sink does
		}
		copied.apply(r)
	}
	random, writer := rand.New(rand.NewPCG(1, 2)), h.session()
	h.signal("execute", everyTable)
	for range 10 {
		var script string
		for i := range 12 {
			script += fmt.Sprintf(`BEGIN; SET LOCAL synchronous_commit = %t; DELETE FROM t WHERE id = %d;
				UPDATE t SET n = n + 1 WHERE id %% 9 = %d; UPDATE t SET g = %d WHERE id = %d;
				SELECT pg_sleep(0.005); COMMIT;`,
				i%2 == 1, random.IntN(600), random.IntN(9), random.IntN(5)-1, random.IntN(200))
		}
		h.open()
		writes := writer.Exec(h.ctx, script)
		for range 2 + random.IntN(6) {
			for _, r := range h.next() {
				apply(r)
			}
		}
		suite.NoError(h, writes.Close())
	}
	h.drain(apply)
	copied.check(h, "SELECT id, concat_ws(' ', id, g, n, left(body, 8)) FROM t")
}

func TestChunkWaitsForAWriterThatPredatesThePublication(t *testing.T) {
	h := started(t, createParts, "publication.guard=false")
	h.sql(createItems)
	writer := h.session()
	suite.NoError(h, writer.Exec(h.ctx, "BEGIN; INSERT INTO items VALUES (1, 'a')").Close())
	h.survey()
	h.drainStream(func(r connect.Record) { t.Error(h.summary(r)) })
	suite.NoError(h, writer.Exec(h.ctx, "COMMIT").Close())
	h.expect(threeReads[0])
}

func TestChunkWaitsUntilAStreamedCommitIsVisible(t *testing.T) {
	server := testserver.Postgres(t, "synchronous_standby_names=absent", "synchronous_commit=local")
	h := newHarnessOn(t, server, threeItems+createSignals, signalSettings...)
	h.open()
	h.signal("execute", everyTable)
	h.expectNext(threeReads[:2]...)
	h.source.queue[0].Jobs[0].Paused = true
	writer := h.session()
	commit := writer.Exec(h.ctx, "SET synchronous_commit = on; UPDATE items SET v = 'x' WHERE id = 3")
	h.expectNext("items u {id:3,v:x}")
	h.signal("resume", "")
	for range 2 {
		for range 3 {
			h.drainStream(func(r connect.Record) { t.Error(h.summary(r)) })
		}
		h.open()
	}
	h.sql(fmt.Sprintf("SELECT pg_cancel_backend(%d)", writer.PID()))
	suite.NoError(h, commit.Close())
	h.expect("items r {id:3,v:x}")
}

func TestSignals(t *testing.T) {
	h := started(t, threeItems+createSignals, signalSettings...)
	h.signal("execute", everyTable)
	h.expectNext(threeReads[:2]...)
	h.open()
	h.expect(threeReads[2])
	for verb, want := range map[string][]string{"pause": threeReads, "stop": nil} {
		h.sql("BEGIN")
		h.signal("execute", everyTable)
		h.signal(verb, "")
		h.sql("COMMIT")
		h.expect()
		h.open()
		h.expect()
		h.signal("resume", "")
		h.expect(want...)
	}
	for _, mode := range []string{"incremental", "BLOCKING"} {
		h.signal("execute", `{"type": "`+mode+`", "data-collections": ["\"public\".\"items\""],
			"additional-conditions": [{"data-collection": "public.items", "filter": "v <> 'b'"}]}`)
		h.expectQuiet(threeReads[0], threeReads[2])
		h.signal("execute", `{"type": "`+mode+`", "data-collections": [".*"],
			"additional-condition": "x"}`)
		h.expect()
		h.contains(h.faults(), `column "x" does not exist`)
		h.signal("stop", everyTable)
	}
	h.signal("execute", "{")
	h.signal("execute", `{"data-collections": ["items"]}`)
	h.expect()
	h.contains(h.log, "its data is invalid")
	h.contains(h.log, "items matches no captured table")
}

func TestChunksFollowTheOrderOfAnyKey(t *testing.T) {
	h := started(t, createSignals+`CREATE EXTENSION citext; CREATE TYPE e AS ENUM ('z', 'y', 'x');
		CREATE TABLE a (k citext PRIMARY KEY); INSERT INTO a VALUES (''), ('a'), ('B'), ('c'), ('D');
		CREATE TABLE b (k e, c char(3), PRIMARY KEY (k, c));
		INSERT INTO b SELECT unnest(enum_range(NULL::e)), c FROM unnest('{ab,ac,ad}'::text[]) c;
		CREATE TABLE c (k int NOT NULL); INSERT INTO c VALUES (1), (2), (2), (2), (3), (4);
		ALTER TABLE c REPLICA IDENTITY FULL;
		CREATE TABLE d (k int PRIMARY KEY, v text);
		INSERT INTO d SELECT generate_series(1, 3), repeat('x', 4200000)`, signalSettings...)
	h.signal("execute", `{"data-collections": [".*"], "surrogate-key": "k"}`)
	counts := map[any]int{}
	h.drain(func(r connect.Record) {
		h.equal(get(r.Value, "source", "snapshot").Data, "incremental")
		counts[get(r.Value, "source", "table").Data]++
	})
	h.equal(counts, map[any]int{"a": 5, "b": 9, "c": 6, "d": 3})
}

func TestSignalTopicIsObeyedOnce(t *testing.T) {
	h := newHarness(t, threeItems, "snapshot.mode=no_data", "signal.enabled.channels=kafka")
	h.client = []kgo.Opt{kgo.SeedBrokers(nodetest.Start(t, nodetest.Topic("db-signal", 1)).Addrs()...)}
	client, err := kgo.NewClient(append(h.client, kgo.DefaultProduceTopic("db-signal"))...)
	suite.NoError(h, err)
	defer client.Close()
	for i, key := range []string{"db", "another", "db"} {
		suite.NoError(h, client.ProduceSync(h.ctx, kgo.KeyStringRecord(key, fmt.Sprintf(`{
			"type": "execute-snapshot",
			"data": {"data-collections": [".*"], "additional-condition": "id = %d"}}`, i+1))).FirstErr())
		if h.open(); key == "db" {
			h.expectNext(threeReads[i])
		}
	}
	h.expectQuiet()
}
