package jsonschema

import (
	"fmt"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/schema"
)

// repeat joins n copies of an item, in which @ is the copy's number and @+ the next one.
func repeat(n int, item string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = strings.ReplaceAll(item, "@+", strconv.Itoa((i+1)%n))
		items[i] = strings.ReplaceAll(items[i], "@", strconv.Itoa(i))
	}
	return strings.Join(items, ",")
}

// large is a schema with many copies of its items. LIMIT is the number of its version.
type large struct {
	name   string
	count  int
	format string
	items  []string
}

const (
	limited = `{'type':'string','maxLength':LIMIT}`
	tagged  = `{'type':'object',CLOSED,'properties':{'t':{'const':@},'x':{'$ref':'#/x'}}`
)

var larges = []large{
	{"properties", 19_000, `{'properties':{%s}}`, []string{`'p@':` + limited}},
	{"optionals", 15_000, `{'properties':{%s}}`,
		[]string{`'@':{'anyOf':[{'maxLength':LIMIT},{'type':'null'}]}`}},
	{"definitions", 12_000, `{'properties':{%s},'$defs':{%s}}`,
		[]string{`'p@':{'$ref':'#/$defs/@'}`, `'@':` + limited}},
	{"identifiers", 19_000, `{'properties':{%s}}`, []string{`'p@':{'$id':'p@','maxLength':LIMIT}`}},
	{"chain", 5000, `{'$ref':'#/$defs/0','$defs':{%s,` +
		`'0':{'maxItems':LIMIT,'items':{'$ref':'#/$defs/1'}}}}`,
		[]string{`'@':{'items':{'$ref':'#/$defs/@+'}}`}},
	{"enum", 50_000, `{'enum':[%s,-1,-LIMIT]}`, []string{`@,'v@'`}},
	{"shared-enum", 10_000, `{'properties':{%s},'x':{'enum':[%s,-1,-LIMIT]}}`,
		[]string{`'p@':{'$ref':'#/x'}`, `@`}},
	{"constants", 19_000, `{'oneOf':[%s,` + limited + `]}`, []string{`{'const':@}`}},
	{"required-tags", 5000, `{'oneOf':[%s],'x':` + limited + `}`,
		[]string{tagged + `,'required':['t']}`}},
	{"optional-tags", 5000, `{'oneOf':[%s,{'type':'object',CLOSED,'properties':{'t':{'const':-1},` +
		`'y':` + limited + `}}],'x':INT}`, []string{tagged + `}`}},
	{"patterns", 1000, `{'properties':{%s},'maxLength':LIMIT}`,
		[]string{`'p@':{'pattern':'^.{0,@}$'}`}},
}

func (l large) version(count, version int) string {
	var lists []any
	for _, item := range l.items {
		lists = append(lists, repeat(count, item))
	}
	return strings.ReplaceAll(expand(fmt.Sprintf(l.format, lists...)), "LIMIT", strconv.Itoa(version))
}

// At full size, a check that takes quadratic time exceeds its meter.
func TestLargeSchemasEvolve(t *testing.T) {
	for _, l := range larges {
		count := suite.Size(300, l.count)
		older := mustParse(t, l.version(count, 1))
		newer := mustParse(t, l.version(count, 2))
		expectProblem(t, newer, older, "")
		expectProblem(t, older, newer, "the writer allows")
	}
}

func BenchmarkLargeSchema(b *testing.B) {
	for _, l := range larges {
		text := l.version(l.count, 2)
		b.Run(l.name+"/parse", func(b *testing.B) {
			for b.Loop() {
				b.ReportMetric(float64(mustParse(b, text).MemoryBytes())/(1<<20), "estimated-MiB")
			}
		})
		b.Run(l.name+"/check", func(b *testing.B) {
			older := mustParse(b, l.version(l.count, 1))
			newer := mustParse(b, text)
			for b.Loop() {
				if found := newer.CanRead(older); found != nil {
					b.Fatal(found[0])
				}
			}
		})
	}
}

func liveBytes() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // for the pools
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

func allocatedBy(f func()) int {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int(after.TotalAlloc - before.TotalAlloc)
}

func TestMemoryEstimate(t *testing.T) {
	for _, item := range []string{
		`{}`, `false`, `STR`, `{'enum':[@,1e20,'a\n',{'a':[]}]}`, `{'minimum':1e@0,'maxItems':@}`,
		`{'$id':'@','$dynamicAnchor':'a'}`, `{'properties':{'a':{}},'required':['a']}`,
		`{'dependencies':{'a':['b'],'b':{}}}`, `{'oneOf':[{'const':1},{'const':2}]}`,
		`{'$ref':'https://example.com/@'}`, `{'$ref':'https://json-schema.org/draft/2020-12/schema'}`,
		`{'pattern':'@'}`, `{'pattern':'^.{1,@9}$'}`, `{'pattern':'^\\p{L}{1,99}-\\d+@$'}`,
		`{'pattern':'(a|bc|d*){0,99}@'}`, `{'pattern':'(?=@)[a-z]+\\d'}`, `{'pattern':'(@'}`,
		`{'pattern':'(?i)(?!@)[\\p{L}\\p{N}]'}`,
		`{'pattern':'āλжאあア一中北国大山川日本水火田空語(?=@)'}`,
		`{'pattern':'(?=@)(?:abcdefgh){60}a{60}b{60}'}`,
	} {
		text := expand(`{D2020,'prefixItems':[` + repeat(100, item) + `]}`)
		schemas := []*Schema{mustParse(t, text)}
		for _, n := range schemas[0].graph.nodes {
			if n.Pattern != nil && n.Pattern.err == nil {
				n.Pattern.matches(&meter{steps: stepsMin}, "a")
			}
		}
		estimate := schemas[0].MemoryBytes()
		used := liveBytes()
		clear(schemas)
		used -= liveBytes()
		runtime.KeepAlive(schemas)
		t.Logf("%s: %d bytes, estimated as %d", item, used, estimate)
		if estimate < used || (estimate > 3*used && !strings.Contains(item, "pattern")) {
			t.Errorf("%s: the estimate is wrong", item)
		}
	}
}

func TestPatternsAreCompiledOnUse(t *testing.T) {
	var s *Schema
	text := expand(`{'items':[` + repeat(1000, `{'pattern':'@.{1,1000}'}`) + `]}`)
	allocated := allocatedBy(func() { s = mustParse(t, text) })
	if allocated > 16<<20 || s.MemoryBytes() > schema.ParsedBytesMax {
		t.Errorf("allocated %d bytes, and estimated %d", allocated, s.MemoryBytes())
	}
	for last, want := range map[string]string{`"999a"`: "", `"999"`: "does not match"} {
		_, err := s.Encode(nil, []byte("["+repeat(999, "0")+","+last+"]"))
		expect(t, last, err, want)
	}
}

func TestFailuresTakeNoMemory(t *testing.T) {
	s := mustParse(t, expand(`{'anyOf':[`+repeat(50, `{'contains':STR,'items':STR}`)+`]}`))
	document := []byte("[" + repeat(5000, "0") + "]")
	var err error
	if allocated := allocatedBy(func() { _, err = s.Encode(nil, document) }); allocated > 1<<20 {
		t.Errorf("allocated %d bytes", allocated)
	}
	expect(t, s.Text(), err, "$[0]: got number, want string")
}

func TestMemoryIsBounded(t *testing.T) {
	suite.LongOnly(t)
	const tooLarge = "MiB of memory"
	zeros := `{"x":[` + repeat(400_000, "0") + `]}`
	_, err := parse(zeros, "a", zeros)
	expect(t, "imports", err, tooLarge)
	_, err = parse(expand(`{'$id':'/` + strings.Repeat("a", 400_000) + `/','allOf':[` +
		repeat(1000, `{'$id':'@'}`) + `]}`))
	expect(t, "identifiers", err, tooLarge)
	tables := mustParse(t, `{"pattern":"`+strings.Repeat(`\\pL`, 10_000)+`"}`)
	expect(t, "tables", tables.CheckNew(), "too large")
	_, err = mustParse(t, `{}`).Encode(nil, []byte("["+strings.Repeat("0,", 5<<20)+"0]"))
	expect(t, "values", err, tooLarge)
	nested := mustParse(t, `{"pattern":"^((a|b?){60000}){60000}$"}`)
	allocated := allocatedBy(func() { _, err = nested.Encode(nil, []byte(`"ab"`)) })
	expect(t, "backtracking", err, "limit") // on a slow machine, that of time comes first
	if allocated > 128<<20 {
		t.Errorf("backtracking has allocated %d bytes", allocated)
	}
	defaults := mustParse(t, expand(`{'items':{'required':['a'],'properties':{'a':{'default':'`+
		strings.Repeat("a", 100_000)+`'}}}}`))
	_, err = defaults.WithDefaults([]byte("[" + repeat(10_000, "{}") + "]"))
	expect(t, "defaults", err, tooLarge)
}
