package measure

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"syscall"
	"time"
)

const (
	// RoundTimeout bounds one round.
	RoundTimeout = 2 * time.Minute
	stopTimeout  = 10 * time.Second
	pollInterval = 10 * time.Millisecond
	// logTailBytes is how much of a failed process's output is reported.
	logTailBytes = 4000
)

// Process is a measured program. It is paused between rounds.
type Process struct {
	Name    string
	command *exec.Cmd
	stdin   io.Closer
	quit    syscall.Signal
	log     bytes.Buffer
	exited  chan struct{}
}

// Start runs a program that exits on the signal quit or, if that is 0, when its stdin closes.
func Start(name string, command []string, quit syscall.Signal) (_ *Process, err error) {
	p := &Process{Name: name, quit: quit, exited: make(chan struct{})}
	p.command = exec.Command(command[0], command[1:]...)
	p.command.Stdout, p.command.Stderr = &p.log, &p.log
	if p.stdin, err = p.command.StdinPipe(); err != nil {
		return nil, err
	}
	if err := p.command.Start(); err != nil {
		return nil, err
	}
	go func() {
		_ = p.command.Wait() // ProcessState has the result
		close(p.exited)
	}()
	return p, nil
}

// Stop ends the process. It ignores errors, which mean that it has already exited.
func (p *Process) Stop() {
	process := p.command.Process
	_, _, _ = p.stdin.Close(), process.Signal(p.quit), process.Signal(syscall.SIGCONT)
	defer time.AfterFunc(stopTimeout, func() { _ = process.Kill() }).Stop()
	<-p.exited
}

// Round resumes the process until done, which it polls, returns true. An error stops the process.
func (p *Process) Round(
	ctx context.Context, done func(context.Context) (bool, error),
) (Usage, error) {
	ctx, cancel := context.WithTimeout(ctx, RoundTimeout)
	defer cancel()
	process, start := p.command.Process, time.Now()
	before, err := readUsage(process.Pid)
	err = errors.Join(err, resetPeakRSS(procDir(process.Pid)), process.Signal(syscall.SIGCONT))
	if err == nil {
		err = p.await(ctx, done)
	}
	if err != nil {
		p.Stop()
		tail := p.log.Bytes()[max(0, p.log.Len()-logTailBytes):]
		return Usage{}, fmt.Errorf("%s process: %w\n%s", p.Name, err, tail)
	}
	if err := process.Signal(syscall.SIGSTOP); err != nil {
		return Usage{}, err
	}
	after, err := readUsage(process.Pid)
	return Usage{time.Since(start).Seconds(), after.CPUSeconds - before.CPUSeconds,
		after.JITSeconds - before.JITSeconds, after.PeakRSSBytes}, err
}

func (p *Process) await(ctx context.Context, done func(context.Context) (bool, error)) error {
	for {
		if finished, err := done(ctx); finished || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-p.exited:
			return errors.New(p.command.ProcessState.String())
		case <-time.After(pollInterval):
		}
	}
}
