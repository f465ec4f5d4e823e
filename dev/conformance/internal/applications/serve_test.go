package applications

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/process"
)

const (
	binaryVariable = "ODRADEK_BIN"
	// topics are the flags that check an application's output.
	topics = " --input orders --output invoices "
)

// event is a fault or another event of a run, or a step of a story.
type event struct {
	AtMs            int `json:"at_ms"`
	Kind, Who, Text string
}

// line is a line of --json.
type line struct {
	event
	Type                 string
	Seed                 int
	Verdict, Rule, Error string
	Story                []event
	Faults               int
	WallMs               int `json:"wall_ms"`
}

// outcome is what one `odradek sim serve` has reported.
type outcome struct {
	results []line
	// events has the events of each seed.
	events map[int][]event
}

func needBinary(t *testing.T) {
	if os.Getenv(binaryVariable) == "" {
		t.Skipf("set %s to the absolute path of an odradek binary", binaryVariable)
	}
}

// serve runs an application under `odradek sim serve`, which must exit with the given status.
// Unlike flags, the arguments in more may contain spaces.
func serve(t *testing.T, status int, flags string, application []string, more ...string) outcome {
	t.Helper()
	appLog := filepath.Join(t.TempDir(), "app.log")
	args := slices.Concat([]string{"sim", "serve", "--json", "--port", "0", "--app-log", appLog},
		strings.Fields(flags), more, []string{"--"}, application)
	var stdout bytes.Buffer
	command := exec.Command(os.Getenv(binaryVariable), args...)
	command.Stdout = &stdout
	p, err := process.Start(command, process.Options{})
	suite.NoError(t, err)
	state := p.State()
	o := parseOutcome(t, &stdout)
	for _, r := range o.results {
		t.Logf("seed %d: %s after %d faults and %d ms", r.Seed, r.Verdict, r.Faults, r.WallMs)
		if r.Verdict != "pass" {
			t.Logf("%s\nAll events:\n%s", r.Error, format(o.events[r.Seed]))
		}
	}
	if state.ExitCode() != status || len(o.results) == 0 {
		t.Fatalf("%v: got %v, want a result and status %d\n%s\nThe application's log ends with:\n%s",
			command, state, status, p.Log(), process.Tail(appLog))
	}
	return o
}

func parseOutcome(t *testing.T, stdout *bytes.Buffer) outcome {
	o := outcome{events: map[int][]event{}}
	for decoder := json.NewDecoder(stdout); decoder.More(); {
		var l line
		suite.NoError(t, decoder.Decode(&l))
		switch l.Type {
		case "event":
			o.events[l.Seed] = append(o.events[l.Seed], l.event)
		case "result":
			o.results = append(o.results, l)
		}
	}
	return o
}

// expectPasses requires that many results, each a pass despite faults.
func (o outcome) expectPasses(t *testing.T, seeds int) {
	t.Helper()
	if len(o.results) != seeds {
		t.Errorf("got %d results, want %d", len(o.results), seeds)
	}
	for _, r := range o.results {
		if r.Verdict != "pass" || r.Faults == 0 {
			t.Errorf("seed %d: got %s after %d faults, want a pass after some", r.Seed, r.Verdict, r.Faults)
		}
	}
}

// last returns the result that has decided the exit status.
func (o outcome) last() line { return o.results[len(o.results)-1] }

// format returns a line for each event.
func format(events []event) string {
	var b strings.Builder
	for _, e := range events {
		fmt.Fprintf(&b, "%6d ms %s: %s\n", e.AtMs, e.Who, e.Text)
	}
	return b.String()
}

func expectText(t *testing.T, text string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			t.Errorf("%s does not match:\n%s", pattern, text)
		}
	}
}
