package player_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"odradek/core/variant"
	"odradek/dev/testkit/suite"
	"odradek/lab/player"
	"odradek/lab/protocols"
	"odradek/lab/scenario"
)

// Each example runs under the protocols of the command in its comment. Every variant must have one
// that shows how it fails.
func TestVariantExamples(t *testing.T) {
	suite.LongOnly(t)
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
	suite.LongOnly(t)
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

// withRules parses a scenario under a variant "own", which replaces some rules of a base.
func withRules(text, base string, apply func(*protocols.Protocol)) *scenario.File {
	own := protocols.Variant{Name: "own", Base: base, Apply: apply}
	return suite.Must(scenario.Parse("test", text, []string{"variant=own"}, own))
}

// failover uses each of the rules.
const failover = `nodes 3 controllers=1
topic t
producer p
produce p t a
stop broker-1
wait leader t-0 != broker-1
produce p t b
expect lost == 0`

func TestAFaultyRuleStopsTheRun(t *testing.T) {
	calls := 0
	for want, rules := range map[string]variant.Rules{
		`Commit panicked: .*index out of range.*\n +at variants_test.go:\d+\n +input: {EpochStart:0`: {
			Commit: func(p variant.Progress) variant.Offset { return p.Replicas[9].Flushed },
		},
		`Commit panicked: .*at least 1\n +at majority.go:\d+, called from variants_test.go`: {
			Commit: func(p variant.Progress) variant.Offset { return protocols.FlushedBy(0, p) },
		},
		`Commit returned 1, which no replica has flushed; return at most 0`: {
			Commit: func(p variant.Progress) variant.Offset { return p.Replicas[0].Flushed + 1 },
		},
		`Follow returned 1, which is outside the log.*\n +input: {highWatermark:0 logEnd:0}`: {
			Follow: func(_, logEnd variant.Offset) variant.Offset { return logEnd + 1 },
		},
		`Match returned -1, which is outside the log`: {
			Match: func(variant.Fetch) variant.Offset { return variant.NoOffset },
		},
		`Elect returned 4, which is no candidate's ID.*\n +input: \[{ID:1 `: {
			Elect: func(all []variant.Candidate) variant.BrokerID {
				all[0].ID = 4
				return 4
			},
		},
		`Elect returned 2 and then 3 for the same input`: {
			Elect: func(all []variant.Candidate) variant.BrokerID {
				calls++
				return all[calls%len(all)].ID
			},
		},
	} {
		file := withRules(failover, "", func(p *protocols.Protocol) { p.Rules = rules })
		result, err := player.Play(t.Context(), file, player.Options{})
		if result.Outcome != player.Invalid || isBug(err) ||
			!regexp.MustCompile("variant own: "+want).MatchString(err.Error()) {
			t.Errorf("%s: %v\nwant %s", result.Outcome, err, want)
		}
	}
}

func TestAVariantCallsTheRulesOfItsBase(t *testing.T) {
	var elected variant.BrokerID
	file := withRules(failover+"\nexpect leader t-0 == broker-3", "majority",
		func(p *protocols.Protocol) {
			longestLog := p.Elect
			p.Elect = func(all []variant.Candidate) variant.BrokerID {
				slices.Reverse(all) // the last of equal logs wins
				elected = longestLog(all)
				return elected
			}
		})
	result := suite.Must(player.Play(t.Context(), file, player.Options{}))
	if result.Outcome != player.Passed || elected != 3 || len(result.Violated) > 0 {
		t.Errorf("elected %d in\n%s", elected, storyOf(result))
	}
}

func TestFlushedBy(t *testing.T) {
	progress := variant.Progress{Replicas: []variant.Replica{{Flushed: 5}, {Flushed: 2}, {Flushed: 7}}}
	for count, want := range map[int]variant.Offset{1: 7, 2: 5, 3: 2, 4: 2} {
		if got := protocols.FlushedBy(count, progress); got != want {
			t.Errorf("%d replicas have flushed %d, want %d", count, got, want)
		}
	}
}
