package source

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect/postgres/internal/source/catalog"
)

func FuzzParseSignalRecord(f *testing.F) {
	f.Add(`{"type": "execute-snapshot", "data": {"data-collections": ["a.(", null],
		"additional-conditions": [{"filter": "x"}]}}`, `a"(`)
	f.Fuzz(func(t *testing.T, value, table string) {
		name := catalog.Name{Schema: "a", Table: table}
		if s, err := parseSignalRecord([]byte(value)); err == nil {
			s.conditionFor(name)
		}
		if !newTablePattern(name.SQL()).matches(name) {
			t.Errorf("%s does not match itself", name.SQL())
		}
	})
}

func TestCursorRecognizesARecreatedTopic(t *testing.T) {
	c := signalCursor{Since: 10}
	for _, r := range []struct {
		offset, millis int64
		isNew          bool
	}{{0, 9, false}, {1, 20, true}, {2, 15, true}, {1, 20, false}, {0, 30, true}, {1, 30, true}} {
		if c.advance(&kgo.Record{Offset: r.offset, Timestamp: time.UnixMilli(r.millis)}) != r.isNew {
			t.Errorf("wrong result for %+v", r)
		}
	}
}
