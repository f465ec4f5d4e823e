package testbed

import (
	"time"

	"odradek/client/gateway"
	"odradek/core/kafka"
	"odradek/core/task"
	simgateway "odradek/sim/gateway"
)

// Thread is a concurrent part of a process, with a gateway of its own.
type Thread struct {
	Gateway gateway.Gateway
	process *Process
	task    *task.Task
}

// Go starts a thread, and returns a function that stops the thread's gateway.
func (p *Process) Go(name string, run func(Thread)) (stop func()) {
	var client *simgateway.Gateway
	stopped := false
	p.threads++
	p.task.Loop().Spawn(name, func(t *task.Task) {
		if client = p.newClient(t); stopped {
			client.Stop()
		}
		run(Thread{auditedGateway{client, p}, p, t})
		p.threads--
		p.threadExit.Broadcast()
	})
	return func() {
		if stopped = true; client != nil {
			client.Stop()
		}
	}
}

// Wait blocks until all of the process's threads have returned. It must be called from Config.Main.
func (p *Process) Wait() {
	for p.threads > 0 {
		_ = p.threadExit.Wait(p.task, kafka.Never, "its threads") // no deadline, so no error
	}
}

// Sleep blocks the thread, even if its gateway has been stopped.
func (t Thread) Sleep(d time.Duration) { t.task.Sleep(d) }

// Reach marks a step of the program at which the process may crash or pause. During the fault
// phase, each of the two happens about once in oneIn calls.
func (t Thread) Reach(step string, oneIn uint64) {
	if p := t.process; p.bed.faults.interrupt(p.instance, simgateway.Point(step), oneIn) {
		t.Sleep(time.Microsecond)
	}
}
