package connectkill

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestChecksFindRepeatsAndDifferences(t *testing.T) {
	e := newEvents()
	add := func(id int, op string) error {
		return e.check(&kgo.Record{Topic: topicOf(historyTable), Key: fmt.Appendf(nil, `{"id":%d}`, id),
			Value: fmt.Appendf(nil, `{"op":%q,"source":{"lsn":7}}`, op)})
	}
	for _, err := range []error{add(1, "r"), add(1, "r"), add(2, "c")} {
		if err != nil {
			t.Fatal(err)
		}
	}
	a, b, lost := []string{"a", "1"}, []string{"b", "2"}, []string{"c", "3"}
	if err := compareRows([][]string{a, b}, [][]string{b, a, a}, e.historyCopies); err != nil {
		t.Error(err)
	}
	for name, tables := range map[string][2][][]string{
		"applied twice":      {{b}, {b, b}},
		"lost by the sink":   {{a}, {a}},
		"lost by the source": {{b, lost}, {b}},
		"wrong value":        {{b}, {{"x", "2"}}},
	} {
		if compareRows(tables[0], tables[1], e.historyCopies) == nil {
			t.Errorf("%s: not detected", name)
		}
	}
	if add(2, "c") == nil {
		t.Error("a repeated change was not detected")
	}
}
