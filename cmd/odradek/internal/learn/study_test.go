package learn

import (
	"encoding/json"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/dev/testkit/suite"
	"odradek/lab/course"
)

// learn runs a subcommand, checks its exit status and parts of its output, and returns the output.
func learn(t *testing.T, line string, status int, parts ...string) string {
	t.Helper()
	var out strings.Builder
	root := &cobra.Command{Use: "learn", SilenceErrors: true, SilenceUsage: true}
	root.AddCommand(studyCommands(&cli.Console{Out: &out, Err: &out, Now: time.Now})...)
	root.SetArgs(strings.Fields(line))
	if got := clierr.Report(&out, "learn", root.ExecuteContext(t.Context())); got != status {
		t.Errorf("%s: exit status %d, want %d:\n%s", line, got, status, &out)
	}
	for _, part := range parts {
		if !strings.Contains(out.String(), part) {
			t.Errorf("%s: the output lacks %q:\n%s", line, part, &out)
		}
	}
	return out.String()
}

func save(t *testing.T, path, text string) {
	suite.NoError(t, os.WriteFile(path, []byte(text), 0o644))
}

func TestEachCommandNamesTheNext(t *testing.T) {
	t.Chdir(t.TempDir())
	learn(t, "list", 0, "1a\ttask\t", "lab3\tlab\t")
	learn(t, "show offsets", 0, "learn predict 1 NUMBER")
	learn(t, "predict 1 1", 0, "reads c d", "What happened: c and d", "learn start 1a")
	learn(t, "predict 1 2", 0, "Your prediction is right")
	learn(t, "check 1b", 1, "missing", "learn start 1b")
	learn(t, "start 1b", 0, "learn check 1b\n")
	learn(t, "check 1b", 1, "sim play 1b.scenario --seed 1", "learn hint 1b")
	learn(t, "hint 1b", 0, "learn hint 1b 2")
	learn(t, "hint 1b 2", 0, "learn solution 1b")
	save(t, "1b.scenario", learn(t, "solution 1b --raw", 0))
	learn(t, "check ./1b.scenario", 0, "learn show 2")
	learn(t, "check 1", 1, "1 of 2 passed")
}

func TestStartKeepsExistingFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	save(t, "1a.scenario", "mine")
	for _, line := range []string{"start 1a", "start 2 1a.scenario", "start lab1 1a.scenario"} {
		learn(t, line, 1, "already exists")
	}
	if got := string(suite.Must(os.ReadFile("1a.scenario"))); got != "mine" {
		t.Errorf("the file now has %q", got)
	}
	learn(t, "start 1a again", 0, "learn check 1a again")
}

func TestGradingADirectory(t *testing.T) {
	t.Chdir(t.TempDir())
	suite.NoError(t, os.MkdirAll("alice/2a.scenario", 0o755))
	save(t, "alice/1a.scenario", learn(t, "solution 1a --raw", 0))
	save(t, "alice/1b.scenario", learn(t, "solution 1a --raw", 0))
	statuses := map[string]string{}
	for line := range strings.Lines(learn(t, "check --dir alice --json", 1)) {
		var g studyGrade
		suite.NoError(t, json.Unmarshal([]byte(line), &g))
		statuses[g.ID] = g.Status
	}
	for id, want := range map[string]string{
		"1a": "passed", "1b": "failed", "2a": "error", "12b": "missing", "lab1": "",
	} {
		if statuses[id] != want {
			t.Errorf("%s has the status %q, want %q", id, statuses[id], want)
		}
	}
	learn(t, "check --labs", 1, "lab1 missing")
	learn(t, "check --dir bob", 1, "bob: ")
}

func TestMisnamedFilesAreReported(t *testing.T) {
	t.Chdir(t.TempDir())
	save(t, "1A.scenario.txt", "")
	learn(t, "check 1", 1, "if 1A.scenario.txt is the solution, rename it to 1a.scenario")
}

func TestALinkIsCheckedOnlyByName(t *testing.T) {
	t.Chdir(t.TempDir())
	save(t, "classmate", learn(t, "solution 1a --raw", 0))
	if err := os.Symlink("classmate", "1a.scenario"); err != nil {
		t.Fatal(err)
	}
	learn(t, "check --dir .", 1, "not a regular file", "0 of 24 passed")
	learn(t, "check 1a.scenario", 0)
}

func TestFeedbackEscapesTheStudentsText(t *testing.T) {
	t.Chdir(t.TempDir())
	save(t, "1a.scenario", learn(t, "start 1a -", 0)+"produce alice orders x\u202ey\n")
	learn(t, "check 1a", 1, `x\u202ey`)
}

func TestUsageErrors(t *testing.T) {
	for line, message := range map[string]string{
		"show 13":             "unknown lesson",
		"hint 1":              "such as 1a",
		"hint 1a 0":           "from 1 to 2",
		"predict 1 4":         "from 1 to 3",
		"check mine.scenario": "name the task",
		"check 1a x --dir y":  "either a file or --dir",
		"check 1a 1b 2a":      "one lesson or task at a time",
		"start 1 2":           "write ./2",
		"check 1a --labs":     "only when all tasks",
		"exercises nothing":   "unknown subject",
		"exercises --answers": "requires a subject",
	} {
		learn(t, line, cli.ExitUsage, message)
	}
}

func TestTextFitsATerminal(t *testing.T) {
	var lines []string
	for _, lesson := range course.Lessons() {
		lines = append(lines, "show "+strconv.Itoa(lesson.Number))
	}
	for _, a := range assignments() {
		lines = append(lines, "show "+a.ID, "solution "+a.ID, "hint "+a.ID)
	}
	for _, set := range course.Exercises() {
		lines = append(lines, "exercises --answers "+set.ID)
	}
	for _, line := range lines {
		for text := range strings.SplitSeq(learn(t, line, 0), "\n") {
			quotesARun := strings.Contains(text, "s  broker-1 ")
			tooWide := utf8.RuneCountInString(text) > columns && !quotesARun
			if tooWide || strings.Contains(text, "](") {
				t.Errorf("%s prints %q", line, text)
			}
		}
	}
}

func TestMarkdownIsWrapped(t *testing.T) {
	long := strings.Repeat("x", columns-7)
	for markdown, want := range map[string]string{
		"a\n[b](c)\n\n<!-- d -->\n```go\ne\n\n f\n```": "a b\n\n    e\n\n     f\n",

		long + " for 30 s":                    long + " for\n30 s\n",
		"1. " + long + " `a b`\n2. c":         "1. " + long + "\n   `a b`\n2. c\n",
		"|a|b|\n|-|-|\n|`cd`|" + long + " e|": "  A   B\n  cd  " + long + "\n      e\n",
	} {
		var out strings.Builder
		suite.NoError(t, printMarkdown(&cli.Console{Out: &out}, markdown))
		if out.String() != want {
			t.Errorf("%q is printed as %q, want %q", markdown, &out, want)
		}
	}
}

func TestManualQuotesRealOutput(t *testing.T) {
	manual := string(suite.Must(os.ReadFile("../../../../docs/lab/course.md")))
	t.Chdir(t.TempDir())
	learn(t, "start 5b", 0)
	if output := learn(t, "check 5b", 1); !strings.Contains(manual, output) {
		t.Errorf("docs/lab/course.md lacks:\n%s", output)
	}
}
