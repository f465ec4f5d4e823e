package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"odradek/sim"
	"odradek/sim/campaign"
)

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
}

func main() {
	out := json.NewEncoder(os.Stdout)
	for {
		var seed uint64
		var limitMs int64
		var nodes int
		var mutations, workload, rules string
		if n, _ := fmt.Scanln(&seed, &limitMs, &mutations, &nodes, &workload, &rules); n != 6 {
			return // end of input
		}
		chooseAll(mutations, true)
		limit := startLimit(time.Duration(limitMs)*time.Millisecond, func(reason string) {
			// Ignore a write error: the process is about to exit.
			_ = out.Encode(row{Seed: seed, Verdict: "endless", Reason: reason, CPUMs: limitMs})
			os.Exit(0)
		})
		c := sim.Config{Seed: seed, Faults: campaign.Everything(), Swarm: true, Intensity: 1,
			Nodes: cmp.Or(nodes, campaign.NodesOf(seed)), Workload: workload}
		if rules != "all" {
			c.Rules = strings.Split(rules, ",")
		}
		output := run(c)
		chooseAll(mutations, false)
		output.CPUMs = limit.stop().Milliseconds()
		if err := out.Encode(output); err != nil {
			return // museum has closed the pipe
		}
	}
}

// chooseAll calls choose for each number in a comma-separated list.
func chooseAll(numbers string, on bool) {
	for field := range strings.SplitSeq(numbers, ",") {
		number, err := strconv.Atoi(field)
		if err != nil {
			panic(err) // a bug in cmd/museum, which generates the list
		}
		choose(number, on)
	}
}

// run runs a seed exactly as `odradek sim run --seed` does.
func run(config sim.Config) row {
	for _, c := range counters() {
		clear(c)
	}
	result := campaign.Do(config)
	output := row{Seed: config.Seed, Verdict: result.Verdict.String(), Hash: result.Report.Hash,
		Reached: reached()}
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
