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

// row is the answer about one run.
type row struct {
	Seed uint64 `json:"seed"`
	// Verdict is pass, fail or undecided; endless for a run that was ended.
	Verdict string `json:"verdict"`
	Reason  string `json:"reason,omitempty"`
	Rule    string `json:"rule,omitempty"`
	Hash    string `json:"hash"`
	CPUMs   int64  `json:"cpu_ms"`
	// Reached has a bit for each counter, the lowest first, in a build with coverage.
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
			return // the input has ended
		}
		chooseAll(mutations, true)
		limit := startLimit(time.Duration(limitMs)*time.Millisecond, func(reason string) {
			// This is the last thing that happens, so there is nobody to tell of an error.
			_ = out.Encode(row{Seed: seed, Verdict: "endless", Reason: reason, CPUMs: limitMs})
			os.Exit(0)
		})
		c := sim.Config{Seed: seed, Faults: campaign.Everything(), Swarm: true, Intensity: 1,
			Nodes: cmp.Or(nodes, campaign.NodesOf(seed)), Workload: workload}
		if rules != "all" {
			c.Rules = strings.Split(rules, ",")
		}
		answer := run(c)
		chooseAll(mutations, false)
		answer.CPUMs = limit.stop().Milliseconds()
		if err := out.Encode(answer); err != nil {
			return // nobody listens any more
		}
	}
}

// chooseAll is choose for numbers with commas between them.
func chooseAll(numbers string, on bool) {
	for one := range strings.SplitSeq(numbers, ",") {
		number, err := strconv.Atoi(one)
		if err != nil {
			panic(err) // the museum has written it
		}
		choose(number, on)
	}
}

// run is the same run as that of `odradek sim run --seed`.
func run(config sim.Config) row {
	for _, c := range counters() {
		clear(c)
	}
	result := campaign.Do(config)
	answer := row{Seed: config.Seed, Verdict: result.Verdict.String(), Hash: result.Report.Hash,
		Reached: reached()}
	if f := result.Report.Failure; f != nil {
		answer.Reason, answer.Rule = f.Error(), f.Rule
	} else if len(result.Open) > 0 {
		answer.Reason = result.Open[0]
	}
	return answer
}

// reached is a bit for each counter: whether it is above zero.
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
