package testserver

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"

	"odradek/internal/base/loopback"
)

const (
	startTimeout = time.Minute
	pollInterval = 25 * time.Millisecond
	logTailBytes = 2000
)

var errExited = errors.New("process exited")

// Process is a child process. On Linux it receives SIGQUIT if this process dies.
type Process struct {
	command *exec.Cmd
	logPath string
	exited  chan struct{}
}

// Start starts a command and appends its output to a file.
func Start(command *exec.Cmd, logPath string) (*Process, error) {
	log, err := os.OpenFile(logPath, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	command.Stdout, command.Stderr = log, log
	if command.SysProcAttr == nil {
		command.SysProcAttr = &syscall.SysProcAttr{}
	}
	quitWithParent(command.SysProcAttr)
	p, started := &Process{command, logPath, make(chan struct{})}, make(chan error)
	go func() { // exits with the process
		// The kernel signals the child when the thread that started it exits.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		started <- command.Start()
		_ = command.Wait() // Err reports the status
		close(p.exited)
	}()
	if err := <-started; err != nil {
		return nil, err
	}
	return p, nil
}

// Err returns nil while the process runs, and then its exit status and the end of its log.
func (p *Process) Err() error {
	select {
	case <-p.exited:
		return p.withLog(fmt.Errorf("%w (%v)", errExited, p.command.ProcessState))
	default:
		return nil
	}
}

// Signal sends a signal, unless the process has exited.
func (p *Process) Signal(signal syscall.Signal) {
	_ = p.command.Process.Signal(signal) // Err reports an exit
}

// Stop sends a signal and waits for the process to exit.
func (p *Process) Stop(signal syscall.Signal) {
	p.Signal(signal)
	<-p.exited
}

func (p *Process) withLog(err error) error {
	log, _ := os.ReadFile(p.logPath) // only adds detail
	return fmt.Errorf("%s: %w; its log ends with:\n%s",
		p.command.Path, err, log[max(0, len(log)-logTailBytes):])
}

// await repeats a check until it passes, the process exits or startTimeout expires.
func (p *Process) await(check func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	for {
		err := check(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-p.exited:
			return p.Err()
		case <-ctx.Done():
			return p.withLog(fmt.Errorf("not ready after %v: %w", startTimeout, err))
		case <-time.After(pollInterval):
		}
	}
}

// freePorts returns n distinct loopback ports that are not in use.
func freePorts(n int) (ports []int, err error) {
	for len(ports) < n {
		address, err := loopback.FreeAddress()
		if err != nil {
			return nil, err
		}
		_, text, _ := net.SplitHostPort(address) // a listener's address is valid
		if port, _ := strconv.Atoi(text); !slices.Contains(ports, port) {
			ports = append(ports, port)
		}
	}
	return ports, nil
}
