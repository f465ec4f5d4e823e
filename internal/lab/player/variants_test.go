package player_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"odradek/core/kafka"
	"odradek/internal/lab/player"
	"odradek/internal/lab/protocols"
	"odradek/internal/lab/scenario"
	"odradek/internal/protocol/variant"
	"odradek/internal/testing/suite"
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

func TestThePanicOfARuleIsNoBugInTheBroker(t *testing.T) {
	file := parse(t, "variant majority\ntopic t\nproducer p\nproduce p t a")
	file.Scope.Protocol.Commit = func(p variant.Progress) kafka.Offset { return p.Replicas[9].Flushed }
	result, err := player.Play(t.Context(), file, player.Options{})
	if result.Outcome != player.Invalid || player.IsBug(err) ||
		!strings.Contains(err.Error(), "variants_test.go") {
		t.Errorf("%s: %v", result.Outcome, err)
	}
}
