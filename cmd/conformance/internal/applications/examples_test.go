package applications

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"odradek/cmd/conformance/internal/tools"
	"odradek/internal/testing/suite"
)

const examplesDir = "../../../../examples/billing/python"

// bug is a pair of examples.
type bug struct {
	name string
	// command is a script and its arguments, in which %s stands for "wrong" or "right".
	command     string
	rule, flags string
	// story has regular expressions that the story of the violation must match.
	story []string
}

const (
	// then separates two steps of a story.
	then = `(?s:.*)`
	// ends matches the end of a process. The examples do not handle SIGTERM, so that is a crash too.
	ends = `app-\d: (kill|stop|exits)`
)

var lostInCrash = []string{"fetches it" + then + "commits offset", ends, "never written"}

// The quick suite has only the first bug.
var bugs = []bug{
	{name: "commit before processing", command: "%s.py", rule: "at-least-once", story: lostInCrash},
	{name: "no flush", command: "bugs.py flush %s", rule: "at-least-once", story: lostInCrash},
	{name: "acks=1", command: "bugs.py acks %s", rule: "at-least-once",
		story: []string{"acks=1.*: written to" + then + "although a write was acknowledged",
			`broker-\d: (truncates|power-loss|kill)`}},
	{name: "no idempotence", command: "bugs.py idempotence %s", rule: "exactly-once",
		flags: "--instances 1 --faults broker,network",
		story: []string{"without idempotence" + then + "without idempotence.*: written to",
			"finds its output at .* and "}},
	{name: "offsets outside the transaction", command: "bugs.py transaction %s", rule: "exactly-once",
		story: []string{"commits the transaction" + then + "commits the transaction",
			"fetches it" + then + "fetches it", "commits offset .* for group",
			"finds its output at .* and "}},
}

func TestExamples(t *testing.T) {
	needBinary(t)
	for _, b := range suite.Size(bugs[:1], bugs) {
		flags := "--jobs 5 --expect " + b.rule + topics + b.flags
		wrong := example(t, fmt.Sprintf(b.command, "wrong"))
		t.Run(b.name+"/wrong", func(t *testing.T) {
			t.Parallel()
			results := serve(t, 1, "--seeds 1-20 "+flags, wrong).results
			b.expectViolation(t, results[len(results)-1])
		})
		right := example(t, fmt.Sprintf(b.command, "right"))
		t.Run(b.name+"/right", func(t *testing.T) {
			t.Parallel()
			seeds := suite.Size(2, 10)
			serve(t, 0, fmt.Sprintf("--seeds 1-%d %s", seeds, flags), right).expectPasses(t, seeds)
		})
	}
}

func (b bug) expectViolation(t *testing.T, result line) {
	if result.Verdict != "fail" || result.Rule != b.rule {
		t.Errorf("got %s with the rule %q, want a violation of %s", result.Verdict, result.Rule, b.rule)
	}
	for _, pattern := range b.story {
		if !regexp.MustCompile(pattern).MatchString(format(result.Story)) {
			t.Errorf("the story does not match %s", pattern)
		}
	}
}

// example returns the command line for a script and its arguments. It installs confluent-kafka if
// necessary, so parallel tests must not call it.
func example(t *testing.T, command string) []string {
	words := strings.Fields(command)
	python, err := tools.InstallPythonSerializers(t.Context(), filepath.Join(examplesDir, words[0]))
	suite.NoError(t, err)
	return append(python, words[1:]...)
}
