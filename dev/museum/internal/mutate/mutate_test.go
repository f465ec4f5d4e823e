package mutate

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// cases pairs functions with all their mutations of one kind. Each mutation is given as its changed
// lines, separated by " / ".
var cases = []struct {
	name, source string
	kind         Kind
	want         []string
}{
	{"the condition of an if", `
func f(a bool) int {
	if a {
		return 1
	}
	return 2
}`, Negate, []string{"if !(a) {"}},
	{"a guard, either way", `
func f(a bool) int {
	if a {
		return 1
	}
	return 2
}`, DropGuard, []string{"if false && (a) {", "if true || (a) {"}},
	{"half of a condition", `
func f(a, b bool) bool {
	return a && b
}`, DropGuard, []string{"return a", "return b"}},
	{"the end of a loop", `
func f(n int) {
	for i := 0; i < n; i++ {
	}
}`, ShiftBound, []string{"for i := 0; i <= n; i++ {"}},
	{"off by one", `
func f(o offset) offset {
	next := o + 1
	return next
}`, ShiftBound, []string{"next := o", "return next + 1"}},
	{"a call without result", `
func f() {
	g()
	defer g()
	_ = 3
}`, DropCall, []string{"", ""}},
	{"two effects", `
func f(a *pair) {
	a.first = 1
	a.second = 2
	g()
}`, SwapNext, []string{"g() / a.second = 2"}},
	{"a value that is read next", `
func f(a *pair) {
	a.first = 1
	a.second = a.first
}`, SwapNext, []string{"a.second = a.first / a.first = 1"}},
	{"a checked error and a returned error", `
func f(h func() error) error {
	if err := h(); err != nil {
		return err
	}
	return nil
}`, IgnoreError, []string{"if err := h(); false && err != nil {", "return nil"}},
	{"an early return", `
func f() (offset, string, error, pair) {
	g()
	g()
	return 1, "", nil, pair{}
}`, LeaveEarly, []string{`return 0, "", nil, *new(pair); g()`}},
	{"an early exit from a loop", `
func f(list []int) {
	for range list {
		g()
	}
}`, LeaveEarly, []string{"return; g()", "break; g()", "continue; g()"}},
	{"an early return from a case", `
func f(a int) {
	switch a {
	case 1:
		g()
	case 2:
	}
}`, LeaveEarly, []string{"return; g()"}},
	{"an assignment, a count and a field", `
func f(a *pair) {
	a.first = 1
	a.second++
	*a = pair{first: 1, second: 2}
}`, KeepOld, []string{"", "", "", "*a = pair{second: 2}", "*a = pair{first: 1, }"}},
	{"arguments of one type", `
func f(a, b offset, h func(a, b offset, c int) offset) {
	h(a, b, 3)
	h(a, a, 3)
	_ = min(a, b)
}`, SwapSameType, []string{"h(b, a, 3)"}},
	{"a comparison with another variable", `
func f(a, b, c offset, d int) bool {
	return a < b
}`, WrongValue, []string{"return c < b", "return a < c"}},
	{"a comparison with another field, or another getter", `
func f(p, q *pair) bool {
	return p.first < 7 || q.one() == 8
}`, WrongValue, []string{"return p.second < 7 || q.one() == 8",
		"return p.first < 7 || q.two() == 8"}},
}

const preamble = `package p
type offset int64
type pair struct { first, second offset; name string }
func (p *pair) one() offset { return p.first }
func (p *pair) two() offset { return p.second }
func g() {}
`

func TestKinds(t *testing.T) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			var got []string
			for _, text := range mutated(t, preamble+c.source, c.kind) {
				got = append(got, difference(preamble+c.source, text))
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%s:\n got %q\nwant %q", c.kind, got, c.want)
			}
		})
	}
}

// Unobservable code must yield no mutations.
func TestExcludedCode(t *testing.T) {
	const imports = `import ("fmt"; "odradek/core/assert")
`
	for _, body := range []string{
		`func f(a, b int) { assert.That(a < b, "a is below b") }`,
		`func f(a, b int) { if a < b { panic(fmt.Sprint(a, b)) } }`,
		`func f(a, b int) error { return fmt.Errorf("%d is not %d", a, b) }`,
		`func f(a, b int, refuse func(code int, format string, a ...any) *int) *int {
			return refuse(3, "%d is not %d", a+1, b)
		}`,
		`func f(a []byte, b string) []byte { return append(a, b...) }`,
		`func f(a, b int) []int { return make([]int, a, a+1) }`,
		`type t int; func (a t) String() string { if a < 3 { return "few" }; return "many" }`,
	} {
		source := "package p\n" + imports + body +
			"\nfunc used() { fmt.Sprint(); assert.That(true, \"\") }"
		for _, m := range check(t, source).Mutations() {
			t.Errorf("%s\nis mutated: %s", body, m.Apply([]byte(source)))
		}
	}
}

// A sample is deterministic, extends any shorter sample, and contains only mutations that compile.
func TestDraw(t *testing.T) {
	var all strings.Builder
	all.WriteString(preamble + `
func unused(p *pair) bool {
	a := p.one()
	return a < 3 && p.first > 2
}`)
	for i, c := range cases {
		all.WriteString(strings.Replace(c.source, "func f(", "func f"+string(rune('a'+i))+"(", 1))
	}
	p := check(t, all.String())
	list := func(count int, seed uint64) (texts []string) {
		for _, m := range Draw([]*Package{p}, count, seed) {
			if !p.Compiles(m) {
				t.Errorf("%s does not compile", m)
			}
			texts = append(texts, string(m.Apply([]byte(all.String()))))
		}
		return texts
	}
	few, many, other := list(10, 1), list(20, 1), list(20, 2)
	if len(few) != 10 || !slices.Equal(few, many[:10]) {
		t.Errorf("%d drawn, which are not the first 10 of %d", len(few), len(many))
	}
	if slices.Equal(many, other) {
		t.Error("two seeds draw the same")
	}
	if whole := list(10_000, 1); len(whole) >= len(p.Mutations()) {
		t.Errorf("all %d mutations compile, also those that leave a variable unused", len(whole))
	}
}

// mutated returns the source after each mutation of the given kind in function f.
func mutated(t *testing.T, source string, kind Kind) (texts []string) {
	p := check(t, source)
	for _, m := range p.Mutations() {
		if m.Kind == kind && m.Function == "f" {
			texts = append(texts, string(m.Apply([]byte(source))))
		}
	}
	return texts
}

func check(t *testing.T, source string) *Package {
	p, err := Check("p", token.NewFileSet(), imports{}, map[string][]byte{"p.go": []byte(source)})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// difference returns the changed lines of after.
func difference(before, after string) string {
	one, other := strings.Split(before, "\n"), strings.Split(after, "\n")
	var lines []string
	for i := range other {
		if one[i] != other[i] {
			lines = append(lines, strings.TrimSpace(other[i]))
		}
	}
	return strings.Join(lines, " / ")
}

// imports is an importer with stubs of the few packages that the test sources use.
type imports struct{}

func (imports) Import(path string) (*types.Package, error) {
	source, ok := map[string]string{
		"fmt": `package fmt
func Sprint(a ...any) string { return "" }
func Errorf(format string, a ...any) error { return nil }`,
		"odradek/core/assert": `package assert
func That(condition bool, sentence string) {}`,
	}[path]
	if !ok {
		return nil, errors.New("no package " + path)
	}
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, path, source, 0)
	if err != nil {
		return nil, err
	}
	return (&types.Config{}).Check(path, fset, []*ast.File{file}, nil)
}

// TestTogether puts several mutations into one file, each in a copy of its function.
func TestTogether(t *testing.T) {
	const source = `package p

func (o *one) sum(_ int, all ...int) (n int) {
	return all[0] + 1
}

func pick[T any](a, b T, first bool) T {
	if first {
		return a
	}
	return b
}

func untouched(bool) {}

type one struct{}
`
	p := check(t, source)
	numbered := map[int]Change{}
	for _, m := range p.Mutations() {
		if m.Kind == Negate || m.Kind == ShiftBound {
			numbered[len(numbered)+7] = m.Change()
		}
	}
	const want = `package p

func (o *one) sum(museumParameter0 int, all ...int) (n int) { switch {` +
		` case MuseumMutation[7]: return o.sumMutation7(museumParameter0, all...); };
	return all[0] + 1
}

func pick[T any](a, b T, first bool) T { switch {` +
		` case MuseumMutation[8]: return pickMutation8[T](a, b, first); };
	if first {
		return a
	}
	return b
}

func untouched(bool) {}

type one struct{}

func (o *one) sumMutation7(_ int, all ...int) (n int) {
	MuseumReached[7] = true; return all[0]
}

func pickMutation8[T any](a, b T, first bool) T {
	MuseumReached[8] = true; if !(first) {
		return a
	}
	return b
}
`
	got := string(p.Together("p.go", numbered))
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	check(t, got+"\nvar "+Chosen+", "+Reached+" [1000]bool\n")
}

// A modified file can share a build only if all its changes can be switched at run time.
func TestCompare(t *testing.T) {
	const source = `package p

const most = 1

func a(n int) string { return "a" }

func b() int { return most }
`
	p := check(t, source)
	for _, edit := range [][2]string{{"most = 1", "most = 2"}, {"n int", "n uint"},
		{"func b", "func c() {}\nfunc b"}, {"return most", "return least"}, {"return most", "("}} {
		if _, ok := p.Compare("p.go", []byte(strings.Replace(source, edit[0], edit[1], 1))); ok {
			t.Errorf("%q for %q is accepted", edit[1], edit[0])
		}
	}
	other := strings.NewReplacer("const", "import \"fmt\"\nconst", `"a"`, "fmt.Sprint(n)",
		"return most", "return 0").Replace(source)
	c, ok := p.Compare("p.go", []byte(other))
	got := string(p.Together("p.go", map[int]Change{1: c, 2: c}))
	if !ok || len(c.bodies) != 2 ||
		!strings.Contains(got, "1(n int) string { MuseumReached[1] = true; return fmt.Sprint(n) }") ||
		!strings.Contains(got, "bMutation2() int { MuseumReached[2] = true; return 0 }") {
		t.Errorf("accepted: %v\n%s", ok, got)
	}
	check(t, got+"\nvar "+Chosen+", "+Reached+" [1000]bool\n")
}
