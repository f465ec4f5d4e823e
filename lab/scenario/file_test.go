package scenario

import (
	"fmt"
	"strings"
	"testing"

	"odradek/dev/testkit/script"
	"odradek/dev/testkit/suite"
)

// cast declares the names that the forms' examples use.
const cast = `topic orders
producer alice transactional-id=tx
consumer bob topics=orders group=g
`

func describe(f *File) string {
	var texts []string
	for _, s := range f.Statements {
		texts = append(texts, s.Text)
	}
	return fmt.Sprintf("%s (%d nodes, settings %v)",
		strings.Join(texts, "; "), len(f.Scope.Nodes), f.Scope.Settings)
}

// A case's title may end with overrides.
func TestParse(t *testing.T) {
	script.Cases(t, "testdata/parse.txt", func(title, text string) string {
		f, err := Parse("file", text, strings.Split(title, " --set ")[1:])
		if err != nil {
			return err.Error()
		}
		return describe(f)
	})
}

func TestEditorsDoNotMatter(t *testing.T) {
	want := describe(suite.Must(Parse("file", cast, nil)))
	for _, text := range []string{
		"\ufeff" + cast,
		strings.ReplaceAll(cast, "\n", "\r\n"),
		strings.ReplaceAll(cast, "\n", " # it's \"so\n\n  "),
		strings.ReplaceAll(cast, " ", "\t\u00a0"),
		strings.TrimSpace(cast),
	} {
		if f, err := Parse("file", text, nil); err != nil || describe(f) != want {
			t.Errorf("%q is read differently: %v", text, err)
		}
	}
}

func TestSizesAreBounded(t *testing.T) {
	for _, text := range []string{
		strings.Repeat("\n", FileBytesMax+1),
		strings.Repeat("heal\n", StatementsMax+1),
		"kill " + strings.Repeat("1,", targetsMax+1),
		"say " + strings.Repeat("x", LineBytesMax),
		"param a=" + strings.Repeat("x", 100) + "\nparam b=" + strings.Repeat("$a", 100),
	} {
		if _, err := Parse("file", text, nil); !strings.Contains(fmt.Sprint(err), "at most") {
			t.Errorf("%.30q: %v", text, err)
		}
	}
}

func TestHolds(t *testing.T) {
	for _, c := range []struct {
		condition, actual string
		want              bool
	}{
		{"lost < 10", "9", true},
		{"lost < 9", "9", false},
		{"lost <= 9", "9", true},
		{"lost >= 10", "9", false},
		{"latency-max > 900ms", "1s", true},
		{"committed g orders < 1", "", false},
		{"committed g orders == none", "", true},
		{"leader orders != 1", "", false},
		{"leader orders != 1", "broker-2", true},
		{"error alice != NOT_ENOUGH_REPLICAS", "", true},
		{"isr orders == 2, 1", "broker-1 broker-2", true},
		{"log orders == b a", "a b", false},
		{`log orders == "none"`, "", false},
		{`log orders == "a,b"`, "a b", false},
		{"log orders contains a,c", "a b", false},
		{"log orders lacks a,c", "a b", false},
		{"log orders lacks c", "a b", true},
		{"not healthy", "false", true},
	} {
		f := suite.Must(Parse("file", cast+"expect "+c.condition, nil))
		if got := f.Statements[3].Condition.Holds(strings.Fields(c.actual)); got != c.want {
			t.Errorf("%s is %t for %q", c.condition, got, c.actual)
		}
	}
}

// Appending a line and parsing the whole text agree.
func FuzzParse(f *testing.F) {
	for _, form := range Statements() {
		f.Add(cast, form.Example, "latency=2ms")
	}
	for _, form := range Conditions() {
		f.Add("param a=1\n"+cast+"say $a", "wait "+form.Example, "a=2")
	}
	f.Fuzz(func(t *testing.T, text, line, override string) {
		file, err := Parse("file", text, []string{override})
		if err == nil {
			file, err = file.Append(line)
		}
		if err != nil {
			return
		}
		again, err := Parse("file", file.Text, file.Overrides)
		if err != nil || describe(again) != describe(file) {
			t.Errorf("%q is read differently: %v", file.Text, err)
		}
	})
}
