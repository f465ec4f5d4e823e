package explore

import (
	"fmt"
	"runtime/debug"
	"strings"
	"time"

	"odradek/jepsen/check"
	"odradek/sim"
	"odradek/sim/campaign"
)

// Outcome is what the explorer learns from a run.
type Outcome struct {
	// Verdict is "pass", "fail" or "undecided".
	Verdict string `json:"verdict"`
	// Rule and Reason describe why the run did not pass. Runs that fail in the same way have the same
	// Signature.
	Rule      string `json:"rule,omitempty"`
	Reason    string `json:"reason,omitempty"`
	Signature string `json:"signature,omitempty"`

	Hash      string        `json:"hash"`
	Simulated time.Duration `json:"simulated"`
	// Features are those that the run reached after its last branch.
	Features []campaign.Feature `json:"features,omitempty"`
	// Effects names the second events that a branch of the run can inject.
	Effects []string `json:"effects,omitempty"`
}

// Passed reports whether the run passed.
func (o *Outcome) Passed() bool { return o.Verdict == check.Pass.String() }

// Summary returns the start of Reason on one line.
func (o *Outcome) Summary() string {
	const runesMax = 300
	lines := strings.SplitN(o.Reason, "\n", 3)
	text := []rune(strings.Join(strings.Fields(strings.Join(lines[:min(2, len(lines))], " ")), " "))
	if len(text) > runesMax {
		return string(text[:runesMax]) + "..."
	}
	return string(text)
}

// Run executes one run. It turns a panic of a checker or scenario into a failure, so that the
// run's recipe is not lost.
func Run(c sim.Config) (o Outcome) {
	defer func() {
		if r := recover(); r != nil {
			o = failed("no-panic", fmt.Sprintf("the campaign panicked: %v\n%s", r, debug.Stack()))
		}
	}()
	result, observed := campaign.Observe(c)
	o = Outcome{Verdict: result.Verdict.String(), Hash: result.Report.Hash,
		Simulated: result.Report.Simulated, Features: observed.Features}
	for _, effect := range observed.Effects {
		o.Effects = append(o.Effects, effect.Name)
	}
	if f := result.Report.Failure; f != nil {
		o.Rule, o.Reason, o.Signature = f.Rule, f.Error(), f.Signature()
	} else if !o.Passed() {
		o.Rule, o.Reason, o.Signature = o.Verdict, result.Open[0], o.Verdict
	}
	return o
}

func failed(rule, reason string) Outcome {
	return Outcome{Verdict: check.Fail.String(), Rule: rule, Reason: reason, Signature: rule}
}
