package streamkill

import (
	"context"
	"encoding/json"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"odradek/internal/base/process"
)

// instance is a process of the application. It keeps its state directory and log across restarts.
type instance struct {
	run      *run
	stateDir string

	process *process.Process // nil unless started
	// unwatch is called before a deliberate exit, which must not fail the run.
	unwatch context.CancelFunc
}

// instanceConfig is the last argument of an instance's command, as JSON.
type instanceConfig struct {
	Brokers        []string
	StateDir       string
	SessionTimeout time.Duration
}

// start starts the process. If it exits by itself, the run fails: it must survive every fault.
func (i *instance) start() error {
	config, err := json.Marshal(instanceConfig{i.run.Bootstrap, i.stateDir, i.run.SessionTimeout})
	if err != nil {
		return err
	}
	arguments := append(slices.Clone(i.run.Instance[1:]), string(config))
	command := exec.Command(i.run.Instance[0], arguments...)
	if _, err := command.StdinPipe(); err != nil { // closes if this process dies
		return err
	}
	p, err := process.Start(command, process.Options{
		Name: "instance " + i.stateDir, LogPath: i.stateDir + ".log"})
	if err != nil {
		return err
	}
	watching, unwatch := context.WithCancel(context.Background())
	i.process, i.unwatch = p, unwatch
	go func() { // exits with the process
		if <-p.Exited(); watching.Err() == nil {
			i.run.fail(p.Err())
		}
	}()
	return nil
}

func (i *instance) signal(signal syscall.Signal) {
	_ = i.process.Signal(signal) // an exit has already failed the run
}

func (i *instance) kill() {
	if i.process != nil {
		i.unwatch()
		i.process.Kill()
		i.process = nil
	}
}

// stop shuts the process down cleanly.
func (i *instance) stop() error {
	defer i.kill()
	i.unwatch()
	err := i.process.Stop(syscall.SIGTERM, stepTimeout)
	if i.process.State().Sys().(syscall.WaitStatus).Signal() == syscall.SIGTERM {
		return nil // a process that has only just started has no signal handler yet
	}
	return err
}
