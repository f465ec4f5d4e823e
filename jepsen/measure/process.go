package measure

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"syscall"
	"time"

	"odradek/jepsen/process"
	"odradek/netio/wait"
)

const (
	// RoundTimeout bounds one round.
	RoundTimeout = 2 * time.Minute
	stopTimeout  = 10 * time.Second
	pollInterval = 10 * time.Millisecond
)

// Process is a measured program. It is paused between rounds.
type Process struct {
	child *process.Process
	stdin io.Closer
}

// Start launches the command line. The program must exit when its stdin is closed.
func Start(line []string) (_ *Process, err error) {
	p := &Process{}
	command := exec.Command(line[0], line[1:]...)
	if p.stdin, err = command.StdinPipe(); err != nil {
		return nil, err
	}
	if p.child, err = process.Start(command, process.Options{}); err != nil {
		return nil, err
	}
	return p, nil
}

// Stop terminates the process. It ignores errors, which mean that the process has already exited.
func (p *Process) Stop() {
	_ = p.stdin.Close()
	_ = p.child.Stop(syscall.SIGCONT, stopTimeout)
}

// Round resumes the process, polls done until it returns true, and pauses the process again. On
// error, it stops the process.
func (p *Process) Round(
	ctx context.Context, done func(context.Context) (bool, error),
) (Usage, error) {
	ctx, cancel := context.WithTimeout(ctx, RoundTimeout)
	defer cancel()
	pid, start := p.child.PID(), time.Now()
	before, err := readUsage(pid)
	err = errors.Join(err, process.ResetPeak(pid), p.child.Signal(syscall.SIGCONT))
	if err == nil {
		err = p.await(ctx, done)
	}
	if err != nil {
		p.Stop()
		return Usage{}, fmt.Errorf("%w; the log ends with:\n%s", err, p.child.Log())
	}
	if err := p.child.Signal(syscall.SIGSTOP); err != nil {
		return Usage{}, err
	}
	after, err := readUsage(pid)
	return Usage{time.Since(start).Seconds(), after.CPUSeconds - before.CPUSeconds,
		after.JITSeconds - before.JITSeconds, after.PeakRSSBytes}, err
}

func (p *Process) await(ctx context.Context, done func(context.Context) (bool, error)) error {
	for {
		switch finished, err := done(ctx); {
		case finished || err != nil:
			return err
		case p.child.Err() != nil:
			return errors.New(p.child.State().String())
		case !wait.Sleep(ctx, pollInterval):
			return ctx.Err()
		}
	}
}
