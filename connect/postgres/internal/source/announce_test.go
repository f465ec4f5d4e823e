package source

import (
	"fmt"
	"slices"
	"testing"

	"odradek/connect"
	"odradek/connect/internal/exact"
)

func TestOnlyTheFirstRecordOfAWholeSnapshotIsAnnounced(t *testing.T) {
	h := started(t, createSignals+`CREATE TABLE t (id int PRIMARY KEY);
		CREATE TABLE empty (id int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 3)`,
		signalSettings...)
	for _, c := range []struct{ data, want string }{
		{`"data-collections": ["public.t"]`, "r true;r false;r false;"},
		{`"data-collections": ["public.t"], "type": "blocking"`, "r true;r false;r false;"},
		{`"data-collections": ["public.t"], "additional-condition": "id = 2"`, "r false;"},
		{`"data-collections": ["public.empty"]`, ""},
		{`"data-collections": ["public.t"], "additional-condition": "id = 9"`, ""},
	} {
		h.signal("execute", "{"+c.data+"}")
		var got string
		h.drain(func(r connect.Record) {
			announced := slices.ContainsFunc(r.Headers,
				func(h connect.Header) bool { return h.Key == exact.Snapshot })
			got += fmt.Sprintf("%v %t;", get(r.Value, "op").Data, announced)
		})
		h.equal(got, c.want)
	}
}

func TestFirstRecordFromANewSlotNamesItsTable(t *testing.T) {
	h := newHarness(t, `CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2);
		CREATE TABLE empty (id int PRIMARY KEY)`)
	announced := func() (tables []string) {
		h.drain(func(r connect.Record) {
			for _, header := range r.Headers {
				if header.Key == exact.Snapshot {
					tables = append(tables, string(header.Value))
				}
			}
		})
		return tables
	}
	h.open()
	h.equal(len(h.next()), 0)
	h.poll() // the first batch with rows is not committed
	h.close()
	h.open()
	h.equal(announced(), []string{"public.t"})
	h.close()
	h.open("snapshot.mode=always")
	h.equal(len(announced()), 0)
	h.sql("INSERT INTO t VALUES (3); INSERT INTO empty VALUES (1), (2)")
	h.equal(announced(), []string{"public.empty"})
}
