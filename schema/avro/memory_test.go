package avro

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/schema"
)

// wide has schemas that repeat one element.
var wide = map[string][2]string{
	"fields": {`{"type":"record","name":"R","fields":%s}`,
		`{"name":"f#","type":["null","int"],"default":null,"aliases":["a#"]}`},
	"symbols":  {`{"type":"enum","name":"E","symbols":%s}`, `"s#"`},
	"branches": {`%s`, `{"type":"record","name":"R#","fields":[{"name":"f","type":"int"}]}`},
	"aliases":  {`{"type":"fixed","name":"F","size":1,"aliases":%s}`, `"a#"`},
	"property": {`{"type":"int","p":%s}`, `0`},
}

func wideSchema(shape string, n int) string {
	return fmt.Sprintf(wide[shape][0], series(n, func(i int) string {
		return strings.ReplaceAll(wide[shape][1], "#", fmt.Sprint(i))
	}))
}

func TestMemoryBytes(t *testing.T) {
	suite.LongOnly(t)
	for shape := range wide {
		text := wideSchema(shape, 2000)
		runtime.GC() // a pool is emptied only by the second collection
		before := suite.LiveBytes()
		s := mustParse(t, text)
		heap := int(suite.LiveBytes() - before)
		if estimate := s.MemoryBytes(); estimate < heap || estimate > 4*heap {
			t.Errorf("%s: the estimate is %d bytes, and the heap %d", shape, estimate, heap)
		}
		runtime.KeepAlive(text)
	}
	imports := slices.Repeat([]schema.Import{{Text: wideSchema("property", 1000)}}, 1000)
	if _, err := Parse(schema.Source{Text: `"int"`, Imports: imports}); !errors.Is(err, errMemory) {
		t.Errorf("a million imported values: %v", err)
	}
}

// BenchmarkWide does the work of a registration, whose time should grow linearly.
func BenchmarkWide(b *testing.B) {
	for shape := range wide {
		for _, n := range []int{1200, 12_000} {
			text := wideSchema(shape, n)
			b.Run(fmt.Sprint(shape, "/", n), func(b *testing.B) {
				for b.Loop() {
					s := mustParse(b, text)
					if s.CheckNew() != nil || s.CanRead(s) != nil || s.Identity() != s.Normalized() {
						b.Fatal("the schema is rejected")
					}
				}
			})
		}
	}
}
