package source

import (
	"fmt"
	"regexp"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"odradek/connect/postgres/internal/source/catalog"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// TestHiddenColumnIsNeverVisible migrates a table at random, with surveys at random times, and
// resolves every layout that it has had. If columns are dropped, no other column takes a name of
// the hidden one: some such histories leave the same catalog and stream as a harmless one.
//
//soak:random
func TestHiddenColumnIsNeverVisible(t *testing.T) {
	rules := hidingRules{ByName: func(string) bool { return false },
		Entries: []hidingEntry{{Level: levelColumns, Pattern: regexp.MustCompile(`^s.t.c$`)}}}
	name := catalog.Name{Schema: "s", Table: "t"}
	rapid.Check(t, func(t *rapid.T) {
		r, _ := loadHiding(rules, "", nil)
		columns := []string{"a", "b", "c", "d"} // by number; empty if dropped
		const hidden = 2
		var layouts [][]string // by LSN, from 1
		survey := func() {
			now := &catalog.Table{Name: name, OID: 1, LastColumn: len(columns), Columns: map[string]int{}}
			for i, column := range columns {
				now.Columns[column] = i + 1
			}
			delete(now.Columns, "")
			r.Update(catalog.Survey{Tables: []*catalog.Table{now}, LSN: uint64(len(layouts) + 1)}, 0)
		}
		survey()
		drops := rapid.Bool().Draw(t, "drops")
		owners := map[string]int{"c": hidden}
		for step := range 8 {
			next := rapid.SampledFrom([]string{"a", "b", "c", "d", "e"}).Draw(t, "name")
			i := rapid.IntRange(0, len(columns)).Draw(t, "column")
			if slices.Contains(columns, next) || (drops && owners[next] == hidden) {
				next = fmt.Sprint("n", step)
			}
			owners[next] = i
			switch {
			case i == len(columns):
				columns = append(columns, next)
			case drops && rapid.Bool().Draw(t, "drop"):
				columns[i] = ""
			case columns[i] != "":
				columns[i] = next
			}
			layouts = append(layouts, slices.Clone(columns))
			if rapid.Bool().Draw(t, "survey") {
				survey()
			}
		}
		survey()
		for i, layout := range layouts {
			names := slices.DeleteFunc(slices.Clone(layout), func(n string) bool { return n == "" })
			var visible, stopped bool
			for j, numbers := range r.Align(1, names, uint64(i+1), true) {
				hiddenAs, err := r.Resolve(namedTable{1, name, name}, names[j], numbers)
				visible = visible || (names[j] == layout[hidden] && len(hiddenAs) == 0)
				stopped = stopped || err != nil
				if !drops && (err != nil || !slices.Equal(numbers, []int{j + 1})) {
					t.Fatalf("column %d has the numbers %v: %v", j+1, numbers, err)
				}
			}
			if visible && !stopped {
				t.Fatalf("the column is visible in layout %d of %q", i, layouts)
			}
		}
	})
}
