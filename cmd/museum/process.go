package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// answer is what cmd/museum/seeds says about a run.
type answer struct {
	Seed    uint64 `json:"seed"`
	Verdict string `json:"verdict"`
	Reason  string `json:"reason,omitempty"`
	Hash    string `json:"hash"`
	Rule    string `json:"rule,omitempty"`
	CPUMs   int64  `json:"cpu_ms"`
	Reached []byte `json:"reached,omitempty"`
}

// runKind is what sim run is told beside the seed. With 0 nodes the seed says how many there are.
type runKind struct {
	nodes    int
	workload string
	// rules are the only ones that count, with commas between them; "" for all.
	rules string
}

// finds reports whether a run has failed, and by a rule that counts.
func (k runKind) finds(a answer) bool {
	return a.Verdict != "pass" &&
		(k.rules == "" || slices.Contains(strings.Split(k.rules, ","), a.Rule))
}

// withAllRules is the same kind of run, in which every rule counts.
func (k runKind) withAllRules() runKind { return runKind{nodes: k.nodes, workload: k.workload} }

// anyRun is what sim run makes when it is told nothing.
func anyRun() runKind { return runKind{workload: "mixed"} }

// String is the flags of sim run.
func (k runKind) String() string {
	return fmt.Sprintf("--nodes %d --workload %s", k.nodes, k.workload)
}

// process is a running cmd/museum/seeds.
type process struct {
	command *exec.Cmd
	in      io.WriteCloser
	out     *bufio.Scanner
	errs    bytes.Buffer
}

func startProcess(ctx context.Context, binary string) (*process, error) {
	p := &process{command: exec.CommandContext(ctx, binary)}
	// One run after the other on one thread, with a collector that has room: that is
	// the most runs for a processor's time.
	p.command.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=400")
	p.command.Stderr = &p.errs
	var err error
	if p.in, err = p.command.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := p.command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	p.out = bufio.NewScanner(out)
	p.out.Buffer(nil, 1<<20)
	return p, p.command.Start()
}

// run makes one run, with some mutations; the number zero is none. A process that ends
// without an answer was ended by the broker's own code, in a way that no program can
// recover from.
func (p *process) run(seed uint64, most time.Duration, k runKind, numbers ...int) (answer, error) {
	mutations := "0"
	for _, number := range numbers {
		mutations += fmt.Sprint(",", number)
	}
	_, err := fmt.Fprintln(p.in, seed, most.Milliseconds(), mutations, k.nodes, k.workload,
		cmp.Or(k.rules, "all"))
	if err != nil {
		return answer{}, err
	}
	if !p.out.Scan() {
		p.end()
		return answer{Seed: seed, Verdict: "died", Reason: firstLine(p.errs.Bytes())}, nil
	}
	var a answer
	err = json.Unmarshal(p.out.Bytes(), &a)
	return a, err
}

// end stops the process, also in the middle of a run.
func (p *process) end() {
	_ = p.command.Process.Kill() // it may have ended by itself
	_ = p.command.Wait()         // killed, or ended: nothing is left to know
}
