package streamkill

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync/atomic"
	"syscall"
	"time"
)

// instance is a process of the application. It keeps its state directory and log across restarts.
type instance struct {
	run      *run
	stateDir string

	command  *exec.Cmd // nil unless started
	exited   chan struct{}
	stopping atomic.Bool
}

// instanceConfig is the last argument of an instance's command, as JSON.
type instanceConfig struct {
	Brokers        []string
	StateDir       string
	SessionTimeout time.Duration
}

func (i *instance) logPath() string { return i.stateDir + ".log" }

// start starts the process. If it exits by itself, the run fails: it must survive every fault.
func (i *instance) start() error {
	config, err := json.Marshal(instanceConfig{i.run.Bootstrap, i.stateDir, i.run.SessionTimeout})
	if err != nil {
		return err
	}
	log, err := os.OpenFile(i.logPath(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	arguments := append(slices.Clone(i.run.Instance[1:]), string(config))
	command := exec.Command(i.run.Instance[0], arguments...)
	command.Stdout, command.Stderr = log, log
	if _, err := command.StdinPipe(); err != nil { // closes if this process dies
		return err
	}
	if err := command.Start(); err != nil {
		return err
	}
	i.command, i.exited = command, make(chan struct{})
	i.stopping.Store(false)
	go func() { // exits with the process
		defer close(i.exited)
		if err := command.Wait(); !i.stopping.Load() {
			i.run.fail(fmt.Errorf("an instance exited unexpectedly (%v); see %s", err, i.logPath()))
		}
	}()
	return nil
}

func (i *instance) signal(signal syscall.Signal) {
	_ = i.command.Process.Signal(signal) // an exit has already failed the run
}

func (i *instance) kill() {
	if i.command != nil {
		i.stopping.Store(true)
		i.signal(syscall.SIGKILL)
		<-i.exited
		i.command = nil
	}
}

// stop shuts the process down cleanly.
func (i *instance) stop() error {
	defer i.kill()
	i.stopping.Store(true)
	i.signal(syscall.SIGTERM)
	select {
	case <-i.exited:
	case <-time.After(stepTimeout):
		return fmt.Errorf("an instance did not stop within %v; see %s", stepTimeout, i.logPath())
	}
	// A process that has only just started has no signal handler yet.
	state := i.command.ProcessState
	if !state.Success() && state.Sys().(syscall.WaitStatus).Signal() != syscall.SIGTERM {
		return fmt.Errorf("an instance stopped with %v; see %s", state, i.logPath())
	}
	return nil
}
