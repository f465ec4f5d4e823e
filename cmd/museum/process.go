package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"odradek/cmd/internal/explore"
)

// runResult is the output of cmd/museum/seeds for one run.
type runResult struct {
	Seed    uint64 `json:"seed"`
	Verdict string `json:"verdict"`
	Reason  string `json:"reason,omitempty"`
	Hash    string `json:"hash"`
	Rule    string `json:"rule,omitempty"`
	CPUMs   int64  `json:"cpu_ms"`
	Reached []byte `json:"reached,omitempty"`

	Checkpoints []uint64         `json:"checkpoints,omitempty"`
	Mutations   []int            `json:"mutations,omitempty"`
	Observed    *explore.Outcome `json:"observed,omitempty"`
}

func (r *runResult) cpu() time.Duration { return time.Duration(r.CPUMs) * time.Millisecond }

// request is the input of cmd/museum/seeds for one run.
type request struct {
	explore.Recipe
	CPULimitMs int64
	Mutations  []int
	Rules      []string
	Observe    bool
}

// runKind holds the options of `odradek sim run` other than the seed. If nodes is 0, the seed
// determines the number of nodes.
type runKind struct {
	nodes    int
	workload string
	// rules is a comma-separated list of the rules whose violation counts as a detection. Empty means
	// all rules.
	rules string
}

// request returns the request for a seed with the given mutations enabled.
func (k runKind) request(seed uint64, cpuLimit time.Duration, numbers []int) request {
	return request{Recipe: explore.Recipe{Seed: seed, Nodes: k.nodes, Workload: k.workload},
		CPULimitMs: cpuLimit.Milliseconds(), Mutations: numbers,
		Rules: strings.FieldsFunc(k.rules, func(c rune) bool { return c == ',' })}
}

// detects reports whether a run failed by violating one of k.rules.
func (k runKind) detects(result runResult) bool {
	return result.Verdict != "pass" &&
		(k.rules == "" || slices.Contains(strings.Split(k.rules, ","), result.Rule))
}

// withAllRules returns a copy of k that accepts a violation of any rule as a detection.
func (k runKind) withAllRules() runKind { return runKind{nodes: k.nodes, workload: k.workload} }

// defaultRun returns the default options of sim run.
func defaultRun() runKind { return runKind{workload: "mixed"} }

// String returns the corresponding flags of sim run.
func (k runKind) String() string {
	return fmt.Sprintf("--nodes %d --workload %s", k.nodes, k.workload)
}

// process is a running cmd/museum/seeds.
type process struct {
	command *exec.Cmd
	in      io.WriteCloser
	out     *bufio.Scanner
	stderr  bytes.Buffer
	// used is the CPU time of the completed runs.
	used time.Duration
}

func startProcess(ctx context.Context, binary string) (*process, error) {
	p := &process{command: exec.CommandContext(ctx, binary)}
	// Sequential runs on one thread with infrequent garbage collection give the most runs per CPU
	// second.
	p.command.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=400")
	p.command.Stderr = &p.stderr
	var err error
	if p.in, err = p.command.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := p.command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	p.out = bufio.NewScanner(out)
	p.out.Buffer(nil, 64<<20)
	if err := p.command.Start(); err != nil {
		return nil, err
	}
	return p, nil
}

// run runs one seed with the given mutations enabled. The number 0 means none.
func (p *process) run(seed uint64, cpuLimit time.Duration, k runKind,
	numbers ...int) (runResult, error) {
	return p.send(k.request(seed, cpuLimit, numbers))
}

// send executes a request. If the simulated broker's code crashes the process before it prints a
// result, the verdict is "died".
func (p *process) send(r request) (result runResult, err error) {
	if err := json.NewEncoder(p.in).Encode(r); err != nil {
		return result, err
	}
	if !p.out.Scan() {
		p.kill()
		exited := p.command.ProcessState
		return runResult{Seed: r.Seed, Verdict: "died", Reason: firstLine(p.stderr.Bytes()),
			CPUMs: (exited.UserTime() + exited.SystemTime() - p.used).Milliseconds()}, p.out.Err()
	}
	err = json.Unmarshal(p.out.Bytes(), &result)
	p.used += result.cpu()
	return result, err
}

// kill stops the process, even during a run.
func (p *process) kill() {
	_ = p.command.Process.Kill() // it may have exited already
	_ = p.command.Wait()         // the exit status is irrelevant
}
