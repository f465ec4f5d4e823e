package soak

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

// Runner executes rounds, each in a process with one thread.
type Runner struct {
	// Binaries holds the test binaries by package directory.
	Binaries map[string]string
	// Environment holds additional variables.
	Environment []string
	// CPULimit, rounded up to seconds, interrupts a round. 0 means no limit.
	CPULimit time.Duration
}

// Result is the outcome of a round.
type Result struct {
	// Failed is not set for a round that the CPU limit interrupted.
	Failed bool
	Output []byte
	CPU    time.Duration
}

// Run executes a round. A test that fails is a result. One that is killed from outside is an error.
func (r Runner) Run(ctx context.Context, round Round) (Result, error) {
	arguments := []string{r.Binaries[round.Dir], "-test.failfast", "-test.timeout", roundTimeout,
		"-test.run", "^" + round.Name + "$"}
	if r.CPULimit > 0 {
		script := fmt.Sprintf(`ulimit -t %d && exec "$@"`, (r.CPULimit+time.Second-1)/time.Second)
		arguments = append([]string{"sh", "-c", script, "sh"}, arguments...)
	}
	command := exec.CommandContext(ctx, arguments[0], arguments[1:]...)
	command.Dir = round.Dir
	command.Env = append(command.Environ(), "GOMAXPROCS=1", "GOGC=400", "RAPID_NOFAILFILE=true")
	command.Env = append(command.Env, "ENUMERATE_CASE=") // an exported replay would end the search
	command.Env = append(command.Env, round.environment()...)
	command.Env = append(command.Env, r.Environment...)
	output, err := command.CombinedOutput()
	state := command.ProcessState
	if state == nil || ctx.Err() != nil {
		return Result{}, errors.Join(ctx.Err(), err)
	}
	result := Result{Output: output, CPU: state.UserTime() + state.SystemTime()}
	if state.Exited() {
		result.Failed = !state.Success()
		return result, nil
	}
	// The kernel enforces the limit by sampling, so the measured time can be lower.
	if r.CPULimit > 0 && result.CPU > r.CPULimit/2 {
		return result, nil
	}
	return result, fmt.Errorf("%s: %w", round.Command(), err)
}
