package apprun

import (
	"fmt"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/sim/apprun/bridge"
)

const (
	// restartDelay is the minimum time between two processes of an instance.
	restartDelay = 200 * time.Millisecond
	// lingerTime lets the last requests of a process that has exited reach the brokers.
	lingerTime = 50 * time.Millisecond
	// gracePeriod is how long a process may take to shut down before it is killed.
	gracePeriod = 10 * time.Second
)

// Instance is one copy of an application, across its restarts.
type Instance struct {
	Name string
	// Process is the current or last process.
	Process *bridge.Process
	// Exits counts the processes that have ended without being told to. LastErr is the error of the
	// last one.
	Exits   int
	LastErr error
	// Finished is set once the instance will not be restarted.
	Finished bool

	supervisor *Supervisor
	app        App
	number     int
	program    Program // nil between processes
	// connected is set once an earlier process has sent a request.
	connected bool
	// signalled is set once the program has been killed or told to terminate.
	signalled bool
	// downs counts the faults that prevent a restart.
	downs int
	// killAt is the end of the grace period, or 0.
	killAt   time.Duration
	exitedAt time.Duration
	// failedAt is the time of LastErr.
	failedAt time.Duration
}

// Running reports whether the instance has a process that has not been told to end.
func (i *Instance) Running() bool { return i.program != nil && !i.signalled }

// Down reports whether the last process has ended, and so have its connections.
func (i *Instance) Down() bool { return i.program == nil && !i.Process.Alive() }

// Connected reports whether any process of the instance has sent a request.
func (i *Instance) Connected() bool { return i.connected || i.Process.Requests > 0 }

// ExitSummary describes the instance's own exits, or is empty if it had none.
func (i *Instance) ExitSummary() string {
	if i.Exits == 0 {
		return ""
	}
	times := "once,"
	if i.Exits > 1 {
		times = fmt.Sprintf("%d times, last", i.Exits)
	}
	if i.LastErr == nil {
		return fmt.Sprintf("%s exited %s without an error", i.Name, times)
	}
	return fmt.Sprintf("%s exited %s with: %v", i.Name, times, i.LastErr)
}

// activity says what a running instance is doing, in a sentence that begins with its name.
func (i *Instance) activity() string {
	text := i.Name + " " + i.Process.Activity()
	if code := i.Process.InjectedError; code != kafka.None {
		text += fmt.Sprintf("; a fault has sent it %v", code)
	}
	return text
}

// Kill crashes the current process.
func (i *Instance) Kill() {
	i.signalled = true
	i.killAt = 0
	if i.program != nil {
		i.program.Kill()
	}
	i.disconnect()
}

// Terminate asks the current process to shut down, and kills it after a grace period.
func (i *Instance) Terminate() {
	if !i.Running() {
		return
	}
	i.signalled = true
	i.killAt = i.supervisor.cluster.Now() + gracePeriod
	i.program.Terminate()
}

// KeepDown prevents a restart until release is called.
func (i *Instance) KeepDown() (release func()) {
	i.downs++
	return func() { i.downs-- }
}

// Pause suspends a running instance until resume is called.
func (i *Instance) Pause() (resume func()) {
	p := i.Process
	resumeTraffic := p.Pause()
	i.program.Pause(true)
	return func() {
		resumeTraffic()
		if i.Process == p && i.program != nil && !p.Paused() {
			i.program.Pause(false)
		}
	}
}

func (i *Instance) tick() {
	now := i.supervisor.cluster.Now()
	if i.program != nil {
		if exited, err := i.program.Exited(); exited {
			i.handleExit(err)
		} else if i.killAt > 0 && now >= i.killAt {
			i.emit(bridge.Exit, fmt.Sprintf("is killed: it has not shut down within %v", gracePeriod))
			i.Kill()
		}
		return
	}
	if now >= i.exitedAt+lingerTime {
		i.disconnect()
	}
	if now >= i.exitedAt+restartDelay && i.downs == 0 && !i.Finished {
		_ = i.launch() // recorded as an exit, and retried
	}
}

func (i *Instance) launch() error {
	i.Process = i.supervisor.cluster.StartProcess(i.Name)
	i.signalled = false
	i.killAt = 0
	program, err := i.app.Launch(i.number, i.Process)
	if err != nil {
		i.handleExit(err)
		return err
	}
	i.program = program
	i.emit(bridge.Launch, "starts")
	return nil
}

func (i *Instance) handleExit(err error) {
	i.program = nil
	i.exitedAt = i.supervisor.cluster.Now()
	if i.signalled {
		return
	}
	i.Exits++
	i.LastErr = err
	i.failedAt = i.exitedAt
	i.Finished = i.Finished || i.app.Finite
	if err == nil {
		i.emit(bridge.Exit, "exits")
		return
	}
	summary, _, _ := strings.Cut(err.Error(), "\n")
	i.emit(bridge.Exit, "exits: "+summary)
}

func (i *Instance) disconnect() {
	if !i.Process.Alive() {
		return
	}
	i.connected = i.Connected()
	i.Process.End()
	if i.supervisor.OnEnd != nil {
		i.supervisor.OnEnd(i.Process)
	}
}

func (i *Instance) emit(kind bridge.EventKind, text string) {
	i.supervisor.cluster.Emit(bridge.Event{Kind: kind, Who: i.Name, Text: text})
}
