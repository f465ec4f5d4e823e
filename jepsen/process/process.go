package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"time"
)

// ErrExited is wrapped by the errors that report an unexpected exit.
var ErrExited = errors.New("exited")

// Options configure Start. All are optional.
type Options struct {
	// Name identifies the process in errors. The default is the name of the executable.
	Name string
	// LogPath names the log, a file to which the process appends. Without it, only the end of the
	// log is kept, in memory.
	LogPath string
	// OrphanSignal is sent to the process if its parent dies, on Linux. The default is SIGKILL.
	OrphanSignal syscall.Signal
}

// Process is a child that has been started. Its methods are safe for concurrent use.
type Process struct {
	options Options
	command *exec.Cmd
	tail    tail // unused if there is a LogPath
	exited  chan struct{}
	waitErr error // valid once exited is closed
}

// Start starts a command. Its stdout and stderr go to the log, unless the command sets them. The
// command must not use StdoutPipe or StderrPipe, which discard unread output when it exits.
func Start(command *exec.Cmd, o Options) (*Process, error) {
	o.Name = cmp.Or(o.Name, filepath.Base(command.Path))
	p := &Process{options: o, command: command, exited: make(chan struct{})}
	var log io.Writer = &p.tail
	if o.LogPath != "" {
		file, err := os.OpenFile(o.LogPath, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		log = file
	}
	command.Stdout, command.Stderr = cmp.Or(command.Stdout, log), cmp.Or(command.Stderr, log)
	setOrphanSignal(command, cmp.Or(o.OrphanSignal, syscall.SIGKILL))
	started := make(chan error)
	go func() { // exits with the process
		// Keep this thread alive until the child exits: the kernel sends the orphan signal when the
		// thread that started the child exits, even if the parent process is still running.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		started <- command.Start()
		p.waitErr = command.Wait()
		close(p.exited)
	}()
	if err := <-started; err != nil {
		return nil, fmt.Errorf("start %s: %w", o.Name, err)
	}
	return p, nil
}

// PID returns the process ID.
func (p *Process) PID() int { return p.command.Process.Pid }

// Await repeats ready until it succeeds. It fails if the process exits, the timeout expires or ctx
// is done, and does not stop the process.
func (p *Process) Await(ctx context.Context, interval, timeout time.Duration,
	ready func(context.Context) error) error {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		err := ready(limited)
		if err == nil {
			return nil
		}
		select {
		case <-p.exited:
			return p.errorf("%w during startup (%v)", ErrExited, p.State())
		case <-limited.Done():
			return cmp.Or(ctx.Err(), p.errorf("did not respond within %v (%w)", timeout, err))
		case <-time.After(interval):
		}
	}
}

// Signal sends a signal. It fails if the process has exited.
func (p *Process) Signal(signal syscall.Signal) error { return p.command.Process.Signal(signal) }

// Stop sends a signal and waits for the process to exit, or kills it after the timeout. It returns
// nil if the process was running and exits with status 0. If it exits otherwise after the signal,
// the error wraps an *exec.ExitError.
func (p *Process) Stop(signal syscall.Signal, timeout time.Duration) error {
	if err := p.Signal(signal); err != nil {
		p.Kill()
		return p.Err()
	}
	select {
	case <-p.exited:
	case <-time.After(timeout):
		p.Kill()
		return p.errorf("did not stop within %v", timeout)
	}
	if p.waitErr != nil {
		return p.errorf("did not shut down cleanly (%w)", p.waitErr)
	}
	return nil
}

// Kill sends SIGKILL and waits for the process to exit. It does nothing if p is nil or has exited.
func (p *Process) Kill() {
	if p != nil {
		_ = p.Signal(syscall.SIGKILL) // fails only if it has exited
		<-p.exited
	}
}

// Exited is closed when the process has exited and all its output has been written.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// State waits for the process to exit, and returns its status.
func (p *Process) State() *os.ProcessState {
	<-p.exited
	return p.command.ProcessState
}

// Err returns nil while the process runs, and then an error with its status and the end of its log.
func (p *Process) Err() error {
	select {
	case <-p.exited:
		return p.errorf("%w unexpectedly (%v)", ErrExited, p.State())
	default:
		return nil
	}
}

// Log returns the end of the log.
func (p *Process) Log() string {
	if p.options.LogPath == "" {
		return p.tail.String()
	}
	return Tail(p.options.LogPath)
}

func (p *Process) errorf(format string, arguments ...any) error {
	return fmt.Errorf("%s %w; its log ends with: %s",
		p.options.Name, fmt.Errorf(format, arguments...), p.Log())
}
