package source

import (
	"fmt"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/internal/exact"
)

// expectNotes checks the operation and the notes of all remaining records.
func (h *harness) expectNotes(want ...string) {
	h.Helper()
	var got []string
	h.drain(func(r connect.Record) {
		notes, err := exact.Read(r.Headers)
		h.check(err)
		summary := fmt.Sprint(get(r.Value, "op").Data)
		for _, n := range notes {
			root := r.Value
			if n.Path[0] == exact.Key {
				root = r.Key
			}
			found, _ := notes.Find(get(root, n.Path[1:]...), n.Path...)
			summary += " " + strings.Join(n.Path, ".") + "=" + found.Text
		}
		got = append(got, summary)
	})
	h.equal(got, want)
}

func TestNotesHaveWhatTheFormatLoses(t *testing.T) {
	h := newHarness(t, `CREATE TABLE t (k varbit PRIMARY KEY, i interval, hidden interval, f float8[]);
		INSERT INTO t SELECT '01', '1 month', '1 day', array_agg(random()) FROM generate_series(1, 999)`)
	h.open("column.exclude.list=public.t.hidden")
	h.expectNotes("r value.after.k=01 key.k=01 value.after.i=P1M")
	h.sql(`UPDATE t SET k = '001', i = '1 hour'; INSERT INTO t VALUES ('1')`)
	h.expectNotes("d __debezium.newkey.k=001 value.before.k=01 key.k=01",
		"<nil> __debezium.newkey.k=001 key.k=01",
		"c value.after.k=001 key.k=001 value.after.f= __debezium.oldkey.k=01", "c")
}
