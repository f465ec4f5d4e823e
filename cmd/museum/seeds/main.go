package main

import (
	"cmp"
	"encoding/json"
	"os"
	"time"

	"odradek/cmd/internal/explore"
	"odradek/sim/campaign"
)

// request describes one run.
type request struct {
	// If the recipe's Nodes is 0, the seed decides.
	explore.Recipe
	CPULimitMs int64
	// Mutations holds the numbers of the mutations to enable.
	Mutations []int
	// Rules lists the rules to check. Empty means all.
	Rules []string
	// Observe requests row.Observed.
	Observe bool
}

// row is the result of one run.
type row struct {
	Seed uint64 `json:"seed"`
	// Verdict is "pass", "fail" or "undecided", or "endless" if the run exceeded its CPU or heap
	// limit.
	Verdict string `json:"verdict"`
	Reason  string `json:"reason,omitempty"`
	Rule    string `json:"rule,omitempty"`
	Hash    string `json:"hash"`
	CPUMs   int64  `json:"cpu_ms"`
	// Reached is a bitmap of the nonzero counters, lowest bit first. Only coverage builds set it.
	Reached []byte `json:"reached,omitempty"`
	// Mutations holds the numbers of the enabled mutations that the run reached.
	Mutations []int `json:"mutations,omitempty"`
	// Checkpoints are those of the trace hash. They are set only if a mutation is enabled.
	Checkpoints []uint64 `json:"checkpoints,omitempty"`
	// Observed replaces Reason, Rule and Hash if the request has Observe set.
	Observed *explore.Outcome `json:"observed,omitempty"`
}

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var r request
		if err := in.Decode(&r); err != nil {
			return // end of input
		}
		for _, number := range r.Mutations {
			choose(number, true)
		}
		limit := startLimit(time.Duration(r.CPULimitMs)*time.Millisecond,
			func(reason string, used time.Duration) {
				// Ignore a write error: the process is about to exit.
				_ = out.Encode(row{Seed: r.Seed, Verdict: "endless", Reason: reason,
					CPUMs: used.Milliseconds()})
				os.Exit(0)
			})
		output := r.run()
		output.CPUMs = limit.stop().Milliseconds()
		for _, number := range r.Mutations {
			if choose(number, false) {
				output.Mutations = append(output.Mutations, number)
			}
		}
		if err := out.Encode(output); err != nil {
			return // museum has closed the pipe
		}
	}
}

// run executes the run exactly as `odradek sim run` does, or as `odradek sim explore` does.
func (r *request) run() row {
	config := r.Config()
	config.Nodes, config.Rules = cmp.Or(r.Nodes, campaign.NodesOf(r.Seed)), r.Rules
	if r.Observe {
		o := explore.Run(config)
		return row{Seed: r.Seed, Verdict: o.Verdict, Observed: &o}
	}
	for _, c := range counters() {
		clear(c)
	}
	result := campaign.Do(config)
	output := row{Seed: config.Seed, Verdict: result.Verdict.String(), Hash: result.Report.Hash,
		Reached: reached()}
	if len(r.Mutations) > 0 {
		output.Checkpoints = result.Report.Checkpoints
	}
	if f := result.Report.Failure; f != nil {
		output.Reason, output.Rule = f.Error(), f.Rule
	} else if len(result.Open) > 0 {
		output.Reason = result.Open[0]
	}
	return output
}

// reached returns a bitmap of the nonzero counters.
func reached() []byte {
	var bits []byte
	n := 0
	for _, list := range counters() {
		for _, count := range list {
			if n%8 == 0 {
				bits = append(bits, 0)
			}
			if count > 0 {
				bits[n/8] |= 1 << (n % 8)
			}
			n++
		}
	}
	return bits
}
