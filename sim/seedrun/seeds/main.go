package main

import (
	"cmp"
	"encoding/json"
	"os"
	"time"

	"odradek/sim/campaign"
	"odradek/sim/coverage/branchcount"
	"odradek/sim/seedrun"
)

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var r seedrun.Request
		if err := in.Decode(&r); err != nil {
			return // end of input
		}
		for _, number := range r.Mutations {
			choose(number, true)
		}
		limit := startLimit(time.Duration(r.CPULimitMs)*time.Millisecond,
			func(reason string, used time.Duration) {
				// Ignore a write error: the process is about to exit.
				_ = out.Encode(seedrun.Result{Seed: r.Seed, Verdict: "endless", Reason: reason,
					CPUMs: used.Milliseconds()})
				os.Exit(0)
			})
		output := run(r)
		output.CPUMs = limit.stop().Milliseconds()
		for _, number := range r.Mutations {
			if choose(number, false) {
				output.Mutations = append(output.Mutations, number)
			}
		}
		if err := out.Encode(output); err != nil {
			return // the parent has closed the pipe
		}
	}
}

// run executes the run exactly as `odradek sim run` does.
func run(r seedrun.Request) seedrun.Result {
	config := r.Config()
	config.Nodes = cmp.Or(r.Nodes, campaign.NodesFor(r.Workload, r.Seed))
	config.Rules = r.Rules
	for _, c := range counters() {
		clear(c)
	}
	result := campaign.Do(config)
	output := seedrun.Result{Seed: config.Seed, Verdict: result.Verdict.String(),
		Hash: result.Report.Hash, Reached: reached(), Branches: branchcount.Take()}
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
