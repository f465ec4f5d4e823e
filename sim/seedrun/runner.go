package seedrun

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"
)

// Runner executes requests in a child process. It starts a new process whenever a run terminates
// the current one.
type Runner struct {
	ctx     context.Context
	binary  string
	process *process
}

// NewRunner returns a runner for a result of Build. Cancelling ctx kills its process.
func NewRunner(ctx context.Context, binary string) *Runner {
	return &Runner{ctx: ctx, binary: binary}
}

// Run executes a request. A run that fails or crashes is a result, not an error.
func (r *Runner) Run(request Request) (result Result, err error) {
	if r.process == nil {
		if r.process, err = startProcess(r.ctx, r.binary); err != nil {
			return result, err
		}
	}
	result, err = r.process.send(request)
	if err != nil || result.KilledProcess() {
		r.Close()
	}
	return result, cmp.Or(r.ctx.Err(), err)
}

// Close stops the process.
func (r *Runner) Close() {
	if r.process != nil {
		r.process.kill()
		r.process = nil
	}
}

// RunAll executes the requests in up to jobs processes, and passes each result to done, from one
// goroutine at a time. It stops at the first error.
func RunAll(ctx context.Context, binary string, jobs int, requests iter.Seq[Request],
	done func(Result) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	queue := make(chan Request)
	var lock sync.Mutex
	var workers sync.WaitGroup
	for range jobs {
		workers.Go(func() {
			runner := NewRunner(ctx, binary)
			defer runner.Close()
			for request := range queue {
				result, err := runner.Run(request)
				if err == nil {
					lock.Lock()
					err = done(result)
					lock.Unlock()
				}
				if err != nil {
					cancel(err)
				}
			}
		})
	}
	for request := range requests {
		if ctx.Err() != nil {
			break
		}
		queue <- request
	}
	close(queue)
	workers.Wait()
	return context.Cause(ctx)
}

// process is a running Program.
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

// send executes a request. If the simulated broker's code crashes the process before it prints a
// result, the verdict is "died".
func (p *process) send(r Request) (result Result, err error) {
	if err := json.NewEncoder(p.in).Encode(r); err != nil {
		return result, err
	}
	if !p.out.Scan() {
		p.kill()
		exited := p.command.ProcessState
		if p.stderr.Len() == 0 && p.out.Err() == nil {
			// The Go runtime explains every crash, so this says nothing about the simulated code.
			return result, fmt.Errorf("the process for seed %d was stopped from outside: %v", r.Seed, exited)
		}
		reason, _, _ := strings.Cut(strings.TrimSpace(p.stderr.String()), "\n")
		return Result{Seed: r.Seed, Verdict: "died", Reason: reason,
			Crash: exited.String() + "\n" + p.stderr.String(),
			CPUMs: (exited.UserTime() + exited.SystemTime() - p.used).Milliseconds()}, p.out.Err()
	}
	err = json.Unmarshal(p.out.Bytes(), &result)
	p.used += result.CPU()
	return result, err
}

// kill stops the process, even during a run.
func (p *process) kill() {
	_ = p.command.Process.Kill() // it may have exited already
	_ = p.command.Wait()         // the exit status is irrelevant
}
