package script

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// recorder is a testing.TB that records failures instead of reporting them.
type recorder struct {
	testing.TB
	failed bool
	log    []string
}

func (r *recorder) Failed() bool { return r.failed }

func (r *recorder) Logf(format string, a ...any) {
	r.log = append(r.log, fmt.Sprintf(format, a...))
}

func (r *recorder) Errorf(format string, a ...any) { r.failed = true; r.Logf(format, a...) }
func (r *recorder) Fatalf(format string, a ...any) { r.Errorf(format, a...); runtime.Goexit() }

// record runs test and returns its messages.
func record(t *testing.T, test func(r *recorder)) string {
	r, done := &recorder{TB: t}, make(chan struct{})
	go func() {
		defer close(done)
		test(r)
	}()
	<-done
	return strings.Join(r.log, "\n")
}

// echo prints each word after a command's name on a line of its own, and "-" as a blank line.
func echo(commands Commands) {
	for c := range commands {
		c.Rest()
		for _, word := range strings.Fields(c.Text)[1:] {
			c.Printf("%s\n", strings.Trim(word, "-"))
		}
	}
}

func TestFormats(t *testing.T) {
	for name, test := range map[string]struct {
		format      Format
		stale, want string
	}{
		"indent": {Indented(),
			"# one\necho a b\n\told\n\n\necho\n  old\n# end",
			"# one\necho a b\n    a\n    b\n\n\necho\n# end\n"},
		"prefixes": {Format{Prefixes: []string{"log:", ">"}},
			"echo log:a >b\n> old\nlog: old\n\n# two\necho\n",
			"echo log:a >b\nlog:a\n>b\n\n# two\necho\n"},
		"separator": {Format{Separator: " => "},
			"# a => b\necho a\necho => old\necho b => old\n",
			"# a => b\necho a => a\necho\necho b => b\n"},
		"prompt": {Format{Prompt: "$ "},
			"$ echo a - \"b\nold\n\nold\n\n# two\n$ echo c -\n\n\n$ echo\n$ echo d -\n",
			"$ echo a - \"b\na\n\n\"b\n\n# two\n$ echo c -\nc\n\n\n$ echo\n$ echo d -\nd\n\n"},
	} {
		for _, text := range []string{test.stale, test.want} {
			if diff := cmp.Diff(test.want, test.format.execute(t, name, text, echo)); diff != "" {
				t.Errorf("%s: output of %q (-want +got):\n%s", name, text, diff)
			}
		}
	}
}

func TestCommandContext(t *testing.T) {
	var got []string
	const text = "a\n    x\n     y\n# one\nb\n\n# two\n# three\nc\n"
	Indented().execute(t, "f", text, func(commands Commands) {
		for c := range commands {
			got = append(got, fmt.Sprintf("%s %v %q %q", c, c.StartsBlock, c.Comments, c.Expected))
		}
	})
	want := []string{`f:1: a true [] ["x" " y"]`, `f:5: b false ["# one"] []`,
		`f:9: c true ["# two" "# three"] []`}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestArguments(t *testing.T) {
	c := Parse(t, `put  -7 2s "a b=c" n=3 empty= quoted="x \"y\"" force "" = z`)
	got := []any{c.Name, c.NArg(), c.Int(0), c.Duration(1), c.Arg(2), c.IntOption("n", 0),
		c.IntOption("absent", 5), c.Option("empty", "d"), c.Option("absent", "d"), c.Has("force"),
		c.Has("n"), maps.Collect(c.Options()), c.Rest(), c.Rest()}
	want := []any{"put", 10, -7, 2 * time.Second, "a b=c", 3, 5, "", "d", true, false,
		map[string]string{"n": "3", "empty": "", "quoted": `x "y"`}, []string{"", "=", "z"},
		[]string(nil)}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestFailuresReportThePosition(t *testing.T) {
	for line, want := range map[string]string{
		"int":             "argument 1 is missing",
		"int x":           `"x" is not an integer`,
		"int 1 2":         `unexpected argument "2"`,
		"duration 5":      `"5" is not a duration`,
		"option n:x":      `"x" is not an integer`,
		"option m:1":      `unexpected argument "m:1"`,
		"option n:1 n:2":  `unexpected argument "n:2"`,
		`option n:"1`:     `invalid quoted string "1`,
		"print unmatched": `the script's format does not allow the output line "unmatched"`,
		"error":           "failed during this command",
		"fatal":           "failed during this command",
	} {
		format := Format{Prefixes: []string{">"}, Assign: ":"}
		got := record(t, func(r *recorder) {
			format.execute(r, "f.txt", "# comment\nint 1\n"+line+"\nint 2\n", func(commands Commands) {
				for c := range commands {
					map[string]func(){
						"int":      func() { c.Int(0) },
						"duration": func() { c.Duration(0) },
						"option":   func() { c.IntOption("n", 0) },
						"print":    func() { c.Printf("%s", c.Arg(0)) },
						"error":    func() { r.Errorf("") },
						"fatal":    func() { r.Fatalf("") },
					}[c.Name]()
				}
			})
		})
		if want = "f.txt:3: " + line + ": " + want; strings.TrimSpace(got) != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestOutputNeedsACommand(t *testing.T) {
	got := record(t, func(r *recorder) { Indented().execute(r, "f.txt", "\n  echo\n", echo) })
	if want := "f.txt:2: output before the first command"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestCompareAndRewrite(t *testing.T) {
	const stale, want = "# comment\necho a\n    b\n", "# comment\necho a\n    a\n"
	defer func(old bool) { *rewrite = old }(*rewrite)
	dir := t.TempDir()
	file := filepath.Join(dir, "one.txt")
	if err := os.WriteFile(file, []byte(stale), 0o644); err != nil {
		t.Fatal(err)
	}
	check := func(r *recorder) { Check(r, file, want) }

	*rewrite = false
	if got := record(t, check); !strings.HasPrefix(got, file+":3: first difference") {
		t.Errorf("stale output is reported as %q", got)
	}

	*rewrite = true
	Run(t, filepath.Join(dir, "*.txt"), Indented(), func(t *testing.T, commands Commands) {
		if t.Name() != "TestCompareAndRewrite/one" {
			t.Errorf("the subtest is named %s", t.Name())
		}
		echo(commands)
	})

	*rewrite = false
	if got := record(t, check); got != "" {
		t.Errorf("after -rewrite: %s", got)
	}
}
