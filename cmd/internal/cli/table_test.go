package cli

import (
	"bytes"
	"testing"

	"odradek/core/base/units"
)

func TestTable(t *testing.T) {
	rows := &Table{Columns: []string{"topic", "in sync", "size", "rack", "internal"}, Empty: "none"}
	rows.Add("orders", []int32{1, 2}, units.ByteSize(1536), nil, false)
	rows.Add("a\tlonger <name>", []int32{}, units.ByteSize(0), "r1", true)
	for _, c := range []struct {
		terminal, json bool
		want           string
	}{
		{true, false, "" +
			"TOPIC              IN SYNC      SIZE   RACK   INTERNAL\n" +
			"orders             1,2       1.5 KiB   -      no\n" +
			`a\tlonger <name>   -             0 B   r1     yes` + "\n"},
		{false, false, "orders\t1,2\t1536\t\tfalse\na\\tlonger <name>\t\t0\tr1\ttrue\n"},
		{true, true, `{"topic":"orders","inSync":[1,2],"size":1536,"rack":null,"internal":false}` +
			"\n" + `{"topic":"a\tlonger <name>","inSync":[],"size":0,"rack":"r1","internal":true}` + "\n"},
	} {
		var out bytes.Buffer
		screen := &Console{Out: &out, OutTerminal: c.terminal}
		if err := screen.Print(rows, c.json); err != nil || out.String() != c.want {
			t.Errorf("got %v\n%s\nwant\n%s", err, out.String(), c.want)
		}
	}
	var out bytes.Buffer
	screen := &Console{Out: &out, OutTerminal: true}
	if err := screen.Print(&Table{Empty: "none"}, false); err != nil || out.String() != "none\n" {
		t.Errorf("got %q, %v", out.String(), err)
	}
}

func TestDropEmptyColumns(t *testing.T) {
	rows := &Table{Columns: []string{"group", "instance", "lag", "assigned"}}
	rows.Add("a", nil, 0, "")
	rows.Add("b", nil, nil, "")
	rows.DropEmptyColumns()
	var out bytes.Buffer
	screen := &Console{Out: &out, OutTerminal: true}
	want := "GROUP   LAG\na         0\nb         -\n"
	if err := screen.Print(rows, false); err != nil || out.String() != want {
		t.Errorf("got %v\n%s\nwant\n%s", err, out.String(), want)
	}
}
