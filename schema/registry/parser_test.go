package registry

import (
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/schema"
)

func TestCacheKeepsWhatIsUsed(t *testing.T) {
	c, computed := cache[int]{costMax: 10}, 0
	for n := range 200 {
		c.get(sourceHash{1}, func() (int, int) { computed++; return 0, 1 })
		if got := c.get(sourceHash{2, byte(n)}, func() (int, int) { return n, 1 }); got != n {
			t.Fatalf("value %d is %d", n, got)
		}
	}
	if size := len(c.young) + len(c.old); computed != 1 || size > 20 {
		t.Errorf("a value in use was computed %d times, and the cache has %d values", computed, size)
	}
}

// TestReusedVersion gives a subject's version another schema, which a cache by name would miss.
func TestReusedVersion(t *testing.T) {
	r, ctx := NewMemory(), t.Context()
	outer := schema.Definition{Text: `{"type":"array","items":"R"}`,
		References: []schema.Reference{{Name: "R", Subject: "inner", Version: 1}}}
	for n, want := range []string{`[{"f0":0}]`, `[{"f1":0}]`} {
		suite.Must(r.Register(ctx, "inner", numbered(n), false))
		suite.Must(r.Register(ctx, "outer", outer, false))
		message := suite.Must(suite.Must(suite.Must(r.Current(ctx)).Parse("outer", outer)).Message(""))
		if got := suite.Must(message.Decode(nil, []byte{2, 0, 0})); string(got) != want {
			t.Errorf("the record is %s, want %s", got, want)
		}
		for _, subject := range []string{"outer", "inner"} {
			suite.Must(r.DeleteSubject(ctx, subject, false))
			suite.Must(r.DeleteSubject(ctx, subject, true))
		}
	}
}

func TestParserCountsMemoryAndImports(t *testing.T) {
	suite.LongOnly(t)
	p := newParser()
	imports := []schema.Import{{Text: `{"type":"int","p":[0` + strings.Repeat(",0", 20_000) + `]}`}}
	for n := range 24 {
		source := schema.Source{Type: schema.Avro, Text: numbered(n).Text, Imports: imports}
		bytes := suite.Must(p.Parse(source)).MemoryBytes()
		if kept := len(p.parsed.young) + len(p.parsed.old); kept*bytes > 2*parsedBytesMax {
			t.Fatalf("the cache has %d schemas of %d bytes", kept, bytes)
		}
	}
}
