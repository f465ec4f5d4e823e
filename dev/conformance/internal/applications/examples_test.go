package applications

import (
	"fmt"
	"strings"
	"testing"

	"odradek/dev/conformance/internal/tools"
	"odradek/dev/testkit/suite"
)

const examplesDir = "../../../../examples"

// bug is a pair of examples.
type bug struct {
	name string
	// command is a script and its arguments, in which %s stands for "wrong" or "right".
	command     string
	rule, flags string
	// more has the arguments that contain spaces.
	more []string
	// story has regular expressions that the story of the violation must match.
	story []string
}

const (
	// then separates two steps of a story.
	then = `(?s:.*)`
	// ends matches the end of a process. The examples do not handle SIGTERM, so that is a crash too.
	ends = `app-\d: (kill|stop|exits)`
)

// The quick suite has only the first bug.
var bugs = []bug{
	{name: "commit before processing", command: "%s.py", rule: "at-least-once",
		story: []string{"fetches it" + then + "commits offset", ends, "never written"}},
	{name: "no flush", command: "bugs.py flush %s", rule: "at-least-once",
		// It also commits past a write that is rejected.
		story: []string{"fetches it" + then + "commits offset", ends + `|app-\d: error`,
			"never written"}},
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
			b.expectViolation(t, serve(t, 1, "--seeds 1-20 "+flags, wrong).last())
		})
		right := example(t, fmt.Sprintf(b.command, "right"))
		t.Run(b.name+"/right", func(t *testing.T) {
			t.Parallel()
			seeds := suite.Size(2, 10)
			serve(t, 0, fmt.Sprintf("--seeds 1-%d %s", seeds, flags), right).expectPasses(t, seeds)
		})
	}
}

// TestOffsetAndErrorBugs has the rest of bugs.py. Each right version runs only the seed that has
// found the wrong one.
func TestOffsetAndErrorBugs(t *testing.T) {
	needBinary(t)
	suite.LongOnly(t)
	// These bugs need no random fault.
	const calm = "--faults none --time 2s --timeout 10s --settle 2s"
	// A right version does not wait for the timeout, and a slow start must not reach it.
	longTimeout := " --timeout " + suite.WaitTimeout.String()
	const seeds = "--seeds 1-10 --jobs 5 --settle 2s"
	for _, b := range []bug{
		{name: "delivery", rule: "at-least-once", flags: seeds,
			story: []string{"sends its output" + then + "commits offset", "never written"}},
		{name: "reset", rule: "at-least-once", flags: seeds,
			story: []string{"auto.offset.reset=latest", "never written"}},
		{name: "commit", rule: "commits-reach-the-end", flags: calm + " --instances 1",
			// Only a restart shows that the application does not store its offsets elsewhere.
			more:  []string{"--fault", "kill app-1 in 1800ms for 100ms"},
			story: []string{"finds no commit"}},
		{name: "position", rule: "commits-reach-the-end", flags: calm,
			story: []string{"finds no commit"}},
		{name: "isolation", rule: "read-committed", flags: calm + " --transactions aborted",
			story: []string{"aborts the transaction", "read_uncommitted", "finds its output"}},
	} {
		wrong := example(t, "bugs.py "+b.name+" wrong")
		right := example(t, "bugs.py "+b.name+" right")
		t.Run(b.name, func(t *testing.T) {
			t.Parallel()
			result := serve(t, 1, topics+b.flags, wrong, b.more...).last()
			b.expectViolation(t, result)
			flags := strings.Replace(b.flags, seeds, fmt.Sprint("--seed ", result.Seed), 1)
			serve(t, 0, topics+flags+longTimeout, right, b.more...)
		})
	}
	wrong := example(t, "bugs.py gap wrong")
	right := example(t, "bugs.py gap right")
	t.Run("gap", func(t *testing.T) {
		t.Parallel()
		expectText(t, serve(t, 3, topics+calm, wrong).last().Error, "no progress", "transaction marker")
		serve(t, 0, topics+calm+longTimeout, right)
	})
}

func (b bug) expectViolation(t *testing.T, result line) {
	if result.Verdict != "fail" || result.Rule != b.rule {
		t.Errorf("got %s with the rule %q, want a violation of %s", result.Verdict, result.Rule, b.rule)
	}
	expectText(t, format(result.Story), b.story...)
}

// example is like pythonCommand, for a script in examples/billing/python.
func example(t *testing.T, command string) []string {
	return pythonCommand(t, examplesDir+"/billing/python/"+command)
}

// pythonCommand returns the command line for a script and its arguments. It installs
// confluent-kafka if necessary, so parallel tests must not call it.
func pythonCommand(t *testing.T, command string) []string {
	words := strings.Fields(command)
	python, err := tools.InstallPythonSerializers(t.Context(), words[0])
	suite.NoError(t, err)
	return append(python, words[1:]...)
}
