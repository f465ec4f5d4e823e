package streamkill

import (
	"context"
	"encoding/json"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"odradek/jepsen/process"
)

// instance is a process of the application. It keeps its state directory and log across restarts.
type instance struct {
	run      *run
	stateDir string

	process *process.Process // nil unless started
	// unwatch stops treating an exit of the process as a failure. Call it before a deliberate exit.
	unwatch context.CancelFunc
}

// instanceConfig is the last argument of an instance's command, as JSON.
type instanceConfig struct {
	Brokers        []string
	StateDir       string
	SessionTimeout time.Duration
}

// start starts the process. The application must survive every fault, so the run fails if the
// process exits by itself.
func (i *instance) start() error {
	config, err := json.Marshal(instanceConfig{i.run.Bootstrap, i.stateDir, i.run.SessionTimeout})
	if err != nil {
		return err
	}
	arguments := append(slices.Clone(i.run.Instance[1:]), string(config))
	command := exec.Command(i.run.Instance[0], arguments...)
	// stdin closes if the test dies, which stops the instance
	if _, err := command.StdinPipe(); err != nil {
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
	_ = i.process.Signal(signal) // fails only after an exit, which has already failed the run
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
		// SIGTERM killed the process before it had installed its signal handler, which is not a failure
		return nil
	}
	return err
}
