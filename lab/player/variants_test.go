package player_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"odradek/core/kafka"
	"odradek/core/variant"
	"odradek/dev/testkit/suite"
	"odradek/lab/player"
	"odradek/lab/protocols"
	"odradek/lab/scenario"
)

// Each example runs under the protocols of the command in its comment. Every variant must have one
// that shows how it fails.
func TestVariantExamples(t *testing.T) {
	command := regexp.MustCompile(`--vary variant=(kafka-4,\S+)`)
	demonstrated := map[string]bool{protocols.Default: true}
	for _, path := range suite.Must(filepath.Glob(root + "examples/variants/*.scenario")) {
		text := string(suite.Must(os.ReadFile(path)))
		for name := range strings.SplitSeq(command.FindStringSubmatch(text)[1], ",") {
			t.Run(filepath.Base(path)+"/"+name, func(t *testing.T) {
				file := suite.Must(scenario.Parse(path, text, []string{"variant=" + name}))
				result := playWithSeeds(t, file)
				isInverted := func(e player.Expectation) bool { return e.Inverted }
				if slices.ContainsFunc(result.Expectations, isInverted) {
					demonstrated[name] = true
				}
			})
		}
	}
	for _, v := range protocols.All() {
		if !demonstrated[v.Name] {
			t.Errorf("no example has fails-under=%s", v.Name)
		}
	}
}

func TestAVariantThatDoesNotFailMissesItsExpectation(t *testing.T) {
	file := parse(t, "variant no-elr+no-pre-vote\nexpect violated == none fails-under=no-elr")
	result := suite.Must(player.Play(t.Context(), file, player.Options{}))
	if result.Outcome != player.Failed || !strings.Contains(result.Summary(), "no-elr+no-pre-vote") {
		t.Error(storyOf(result))
	}
}

func TestAConditionOnANameThatCannotOccurIsUnknown(t *testing.T) {
	const start = "variant majority\ntopic t\nproducer p\nconsumer c topics=t\n" +
		"produce p t first k:keyed\nproduce p t count=3 keys=2\n"
	for line, want := range map[string]string{
		"expect log t lacks firs":                         "did you mean first?",
		"expect read c != firs":                           "no statement produces",
		"wait log t lacks firs within=1s":                 "no statement produces",
		"expect log t contains firs fails-under=majority": "no statement produces",
		"expect records t lacks keyed":                    "no statement produces",
		"expect records t lacks k3:1":                     "no statement produces",
		"expect log t lacks 4":                            "no statement produces",
		"expect violated lacks I-StrongISR":               "does not claim",
		"expect log t contains firs":                      "actual first keyed",
		"expect read c lacks first keyed 3":               "",
		"expect records t contains first k:keyed k2:2":    "",
		"expect log t lacks later null":                   "",
		"expect violated lacks I-NoCommittedLost":         "",
	} {
		file := parse(t, start+line+"\nproduce p t later k:null")
		result, _ := player.Play(t.Context(), file, player.Options{}) // a wait also returns an error
		if passed := result.Outcome == player.Passed; passed != (want == "") ||
			!strings.Contains(storyOf(result), want) {
			t.Errorf("%s: want %q in\n%s", line, want, storyOf(result))
		}
	}
	file := parse(t, start+"show log t lacks firs as=gone")
	story := storyOf(suite.Must(player.Play(t.Context(), file, player.Options{})))
	if !strings.Contains(story, "gone = unknown") {
		t.Error(story)
	}
}

func TestThePanicOfARuleIsNoBugInTheBroker(t *testing.T) {
	file := parse(t, "variant majority\ntopic t\nproducer p\nproduce p t a")
	file.Scope.Protocol.Commit = func(p variant.Progress) kafka.Offset { return p.Replicas[9].Flushed }
	result, err := player.Play(t.Context(), file, player.Options{})
	if result.Outcome != player.Invalid || isBug(err) ||
		!strings.Contains(err.Error(), "variants_test.go") {
		t.Errorf("%s: %v", result.Outcome, err)
	}
}
