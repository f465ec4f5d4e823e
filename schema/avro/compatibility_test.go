package avro

import (
	"fmt"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/schema"
)

func TestCanRead(t *testing.T) {
	item := func(id string) string {
		return `["null",{"type":"array","items":{"type":"map","values":` + recordOf("I", "id "+id) + "}}]"
	}
	// Java takes Inner to be readable, because it assumes that of a.Node while comparing it.
	node := func(value string) string {
		return recordOf("a.Node", "inner "+recordOf("Inner", `up ["null","Node"]`), "value "+value)
	}
	for _, c := range []struct {
		name, reader, writer string
		want                 []string
	}{
		{"promotion", `["null","double"]`, `["int","null"]`, nil},
		{"logical types are ignored",
			`{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}`,
			`{"type":"bytes","logicalType":"decimal","precision":9,"scale":4}`, nil},
		{"every reason",
			recordOf("n.Order", `new "int"`, "items "+item(`"int"`), `note "string"`, `u ["int"]`,
				`e {"type":"enum","name":"E","symbols":["A"]}`, `f {"type":"fixed","name":"F","size":1}`,
				`x "int","aliases":["y"]`),
			recordOf("n.Order", "items "+item(`"long"`), `note ["null","string"]`, `u "string"`,
				`e {"type":"enum","name":"E","symbols":["C","A","B"]}`,
				`f {"type":"fixed","name":"G","size":2}`, `x "int"`, `y "int"`),
			[]string{
				"Order.new: the writer lacks this field, and the reader has no default",
				"Order.items[]{}.id: the reader's int cannot read the writer's long",
				"Order.note: the reader's string cannot read the writer's null",
				"Order.u: the reader's union [int] has no branch for the writer's string",
				"Order.e: the reader's enum n.E lacks the writer's symbols C, B;",
				"Order.f: the reader's fixed n.F has another name than the writer's fixed n.G",
				"Order.f: the reader's fixed n.F has 1 bytes, and the writer's has 2",
				"Order.x: the reader's field matches the writer's field x, and through an alias also y",
			}},
		{"refuted assumption",
			recordOf("R", "first ["+node(`"int"`)+","+recordOf("b.Node")+"]", `second "a.Inner"`),
			recordOf("R", "first "+node(`"string"`), `second "a.Inner"`),
			[]string{"R.second.up.value: the reader's int cannot read the writer's string"}},
		{"exponentially many paths", doubling(50, `x "int"`), doubling(50, `x "long"`),
			[]string{"R50.a.a.a.a.a.a.a.a.a.(...).a.a.a.a.a.a.a.a.a.x: the reader's int"}},
	} {
		got := mustParse(t, c.reader).CanRead(mustParse(t, c.writer))
		if len(got) != len(c.want) {
			t.Errorf("%s: got %q", c.name, got)
			continue
		}
		for i, want := range c.want {
			if !strings.HasPrefix(got[i].String(), want) {
				t.Errorf("%s: got %q, want %q", c.name, got[i], want)
			}
		}
	}
}

func TestCanReadLimits(t *testing.T) {
	suite.LongOnly(t)
	union := func(n int, name, field string) *Schema {
		branch := func(i int) string { return recordOf(fmt.Sprintf(name, i), field) }
		return mustParse(t, series(n, branch))
	}
	if got := union(3000, "R%d", `f "long"`).CanRead(union(3000, "R%d", `f "int"`)); got != nil {
		t.Errorf("a wide union: %v", got)
	}
	got := union(300, "R%d", `f "int"`).CanRead(union(300, "R%d", `f "long"`))
	if len(got) != schema.IncompatibilitiesMax {
		t.Errorf("%d reports", len(got))
	}
	// Every branch is a candidate for every other.
	got = union(1000, "n%d.R", `f "int"`).CanRead(union(1000, "n%d.R", `f "long"`))
	if len(got) != 1 || got[0].Reason != tooComplex {
		t.Errorf("equal short names: %v", got)
	}
	chain := mustParse(t, recordOf("Root", `f "R0"`), recordOf("R0", "f "+series(recursionMax,
		func(i int) string {
			return recordOf(fmt.Sprint("R", i+1), fmt.Sprintf(`f "R%d"`, (i+2)%recursionMax))
		})))
	if got = chain.CanRead(chain); len(got) != 1 || got[0].Reason != tooComplex {
		t.Errorf("a long chain: %v", got)
	}
}
