package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"time"
)

// roundTimeout makes a test that hangs fail with the stacks of its goroutines.
const roundTimeout = "10m"

// Round is one execution of a test.
type Round struct {
	Test
	// Seed is rapid's seed. It is 0 for an enumeration.
	Seed uint64
	// Long selects the size of the long suite.
	Long bool
}

// Command returns the shell command that repeats the round.
func (r Round) Command() string {
	return fmt.Sprintf("%s go test -count 1 -run '^%s$' ./%s", strings.Join(r.environment(), " "),
		r.Name, r.Dir)
}

func (r Round) environment() []string {
	variables := []string{fmt.Sprint("LONG_TESTS=", r.Long)}
	if !r.Exhaustive {
		variables = append(variables, fmt.Sprint("RAPID_SEED=", r.Seed))
	}
	return variables
}

// Result is the outcome of a round.
type Result struct {
	Failed bool
	Output []byte
	CPU    time.Duration
}

// run executes a round in a process with one thread. A test that fails is a result. One that is
// killed from outside is an error.
func (r Round) run(ctx context.Context, binary string) (Result, error) {
	command := exec.CommandContext(ctx, binary, "-test.failfast", "-test.timeout", roundTimeout,
		"-test.run", "^"+r.Name+"$")
	command.Dir = r.Dir
	command.Env = append(command.Environ(), "GOMAXPROCS=1", "GOGC=400", "RAPID_NOFAILFILE=true")
	command.Env = append(command.Env, "ENUMERATE_CASE=") // an exported replay would end the search
	command.Env = append(command.Env, r.environment()...)
	output, err := command.CombinedOutput()
	state := command.ProcessState
	if state == nil || ctx.Err() != nil {
		return Result{}, errors.Join(ctx.Err(), err)
	}
	if !state.Exited() {
		return Result{}, fmt.Errorf("%s: %w", r.Command(), err)
	}
	cpu := state.UserTime() + state.SystemTime()
	return Result{Failed: !state.Success(), Output: output, CPU: cpu}, nil
}
