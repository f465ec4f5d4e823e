package sim

import (
	"fmt"
	"go/parser"
	"go/token"
	"strings"
	"testing"
)

// fileWith returns a source file with one method.
func fileWith(body string) []byte {
	return []byte("package p\n\nfunc (l *Log[T]) Append() error {\n" + body + "\n}\n")
}

func TestClassification(t *testing.T) {
	for _, test := range []struct{ body, want string }{
		{`w.Trace.Sometimes("full", n > 0)`, `probe "full"`},
		{`if err := f(); err != nil { return err }`, "handler if err := f(); err != nil"},
		{`if err == nil { f() } else { g() }`, "handler else of if err == nil"},
		{`if !errors.Is(err, ErrFull) { f() }`, ""},
		{`if ok && errors.Is(err, ErrFull) { f() }`, "handler if ok && errors.Is(err, ErrFull)"},
		{`if code != kafka.None { f() }`, "handler if code != kafka.None"},
		{`switch code { case kafka.ErrFull: f(); case kafka.None: g() }`, "handler case kafka.ErrFull"},
		{`if err != nil { t.Sleep(d) }`, "retry if err != nil"},
		{`if busy { l.retryLater() }`, "retry if busy"},
		{`if busy { t.Sleep(d) }`, ""},
		{`if n < 0 { return kafka.ErrInvalid }`, "rejection if n < 0"},
		{`if n < 0 { return errors.New("negative") }`, "rejection if n < 0"},
		{`if ok { return nil }; return ErrInvalid`, "rejection return ErrInvalid"},
		{`if ok { full = code == ErrFull }`, ""},
		{`if ok { go func() { f(ErrFull) }() }`, ""},
		{`if segment != nil { f() }`, ""},
		{`if err != nil { assert.Unreachable("validated") }`, ""},
	} {
		branches, _, err := parseFile("p/p.go", fileWith(test.body))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, b := range branches {
			got = append(got, fmt.Sprint(b.Kind, " ", b.Code))
		}
		if got := strings.Join(got, ", "); got != test.want {
			t.Errorf("%s: got %q, want %q", test.body, got, test.want)
		}
	}
}

func TestIDsAreUniqueAndIndependentOfLines(t *testing.T) {
	const check = "if err != nil { return err }\n"
	for _, body := range []string{check + check, "\nf()\n" + check + "\n" + check} {
		branches, _, err := parseFile("p/p.go", fileWith(body))
		const want = "p/p.go Log.Append if err != nil"
		if err != nil || len(branches) != 2 || branches[0].ID != want || branches[1].ID != want+" #2" {
			t.Errorf("%q: got %+v, %v", body, branches, err)
		}
	}
}

func TestCountersKeepTheSyntaxAndTheLines(t *testing.T) {
	s := &reachSource{instrumented: map[string][]byte{}}
	text := fileWith("if err != nil {\nSometimes(\"site\", a || b)\nreturn err\n}\nreturn ErrFull")
	for _, name := range []string{"first.go", "second.go"} {
		if err := s.add(name, text); err != nil {
			t.Fatal(err)
		}
	}
	got := string(s.instrumented["second.go"])
	want := strings.Replace(string(fileWith("if err != nil {branchcount.Hit(4);\n"+
		"Sometimes(\"site\", branchcount.If(5, a || b))\nreturn err\n}\n"+
		"branchcount.Hit(3);return ErrFull")), "package p", `package p; import "`+countersPackage+`"`, 1)
	if got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
	if _, err := parser.ParseFile(token.NewFileSet(), "", got, 0); err != nil {
		t.Error(err)
	}
}
