package simulation

import (
	"context"
	"errors"
	"fmt"
	"time"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/pipeline"
	"odradek/connect/internal/task"
	"odradek/sim/testbed"
)

// errExternal is a failure of the system behind a connector.
var errExternal = errors.New("the external system failed")

// worker is the main function of a worker process.
func (r *run) worker(p *testbed.Process) error {
	h := herder.New(p.Gateway, herder.Config{Layout: r.layout, WorkerID: p.ID, Logger: p.Logger,
		SessionTimeout: testbed.SessionTimeout,
		Spawn:          func(t *herder.Task) func() { return r.spawn(p, t) }})
	err := h.Run()
	p.Wait()
	h.Close()
	if errors.Is(err, herder.ErrRestored) {
		return r.worker(p)
	}
	return err
}

func (r *run) spawn(p *testbed.Process, t *herder.Task) (stop func()) {
	name := fmt.Sprint(t.Connector, "-", t.Index)
	o := &owner{Task: t, run: r}
	stopNow := p.Go(name, func(host testbed.Thread) {
		o.host = host
		err := r.runTask(p, o)
		if err != nil && !gateway.Retriable(err) {
			r.fail(testbed.RuleExit, "task %s on %s: %v", name, p.Name, err)
		}
		t.Exit(err)
	})
	// Safety must not depend on how soon a revoked task stops. So the stop function sometimes creates
	// a zombie: it tells the herder that the task has exited, but stops the task only later.
	return func() {
		if o.revoked = true; !o.stalled && !r.injectFault("task.zombie", 3) {
			stopNow()
			return
		}
		t.Exit(nil)
		p.Go("stop "+name, func(host testbed.Thread) {
			for r.trap != nil && !r.trap.released {
				host.Sleep(retryInterval)
			}
			host.Sleep(r.random.Between(0, 4*testbed.SessionTimeout))
			stopNow()
		})
	}
}

func (r *run) runTask(p *testbed.Process, o *owner) error {
	t, host := o.Task, o.host
	plugin := o.sinkPlugin()
	if t.Source {
		plugin = o.sourcePlugin()
	} else if r.restoreSink != nil {
		plugin = r.restoreSink(o)
	}
	plugin.Settings = []connect.Setting{{Name: "revision", Type: connect.Int}}
	spec, err := pipeline.Parse(plugin, t.Config, nil)
	if err != nil {
		panic(err)
	}
	return task.Run(host.Gateway, task.Config{Spec: spec, Owner: o,
		Task: connect.Task{Connector: t.Connector, Index: t.Index, Count: t.Count,
			Logger: p.Logger.With("connector", t.Connector, "task", t.Index)},
		OffsetTopic: r.layout.OffsetTopic, TransactionalID: t.TransactionalID,
		InstanceID:     t.TransactionalID,
		SessionTimeout: testbed.SessionTimeout, TransactionTimeout: testbed.TransactionTimeout,
		NewThread: func() task.Thread { return &thread{run: r, host: host} }})
}

// owner injects faults just after Confirm, so that the confirmation can become outdated.
type owner struct {
	*herder.Task
	*run
	host             testbed.Thread
	stalled, revoked bool
	confirms         int
	halted           *incident // what the status showed before the latest Confirm
}

func (o *owner) Confirm(clock gateway.Clock) error {
	if i := o.incident; i != nil && i.shown && i.connector == o.Connector {
		o.halted = i
	}
	err := o.Task.Confirm(clock)
	o.host.Reach("after-confirm", 30)
	if o.stalled = err == nil && o.Source && o.injectFault("task.stall", 8); o.stalled {
		for waited := time.Duration(0); !o.revoked && waited < actionGapMax; waited += retryInterval {
			o.host.Sleep(retryInterval)
		}
		o.host.Sleep(o.random.Between(0, testbed.SessionTimeout))
		o.stalled = false
	} else if err == nil {
		o.enterTrap()
	}
	return err
}

func (o *owner) HaltPart(name, cause string) {
	lacksInput := name == "topic "+changingTopic && o.inputDeleted && !o.latest
	if name != "topic "+brokenTopic && !lacksInput && o.restoreSink == nil {
		o.fail(ruleHalt, "%s halted without a danger: %s", name, cause)
	}
	o.Task.HaltPart(name, cause)
}

func (o *owner) CountLoss() {
	o.losses++
	o.Task.CountLoss()
}

// thread implements task.Thread. A call takes effect at the end of a random latency.
type thread struct {
	*run
	host    testbed.Thread
	call    task.Call
	due     time.Time
	stopped bool
}

func (t *thread) Start(call task.Call) {
	latency := t.random.Between(time.Millisecond, 10*time.Millisecond)
	if t.injectFault("connector.hang", 1000) {
		latency = t.random.Between(0, 2*testbed.TransactionTimeout)
	}
	t.call, t.due = call, t.host.Gateway.Now().Add(latency)
}

func (t *thread) Wait(timeout time.Duration) (bool, error) {
	remaining := t.due.Sub(t.host.Gateway.Now())
	if t.host.Sleep(min(remaining, timeout)); remaining > timeout {
		return false, nil
	}
	call := t.call
	t.call = nil
	return true, call(context.Background())
}

func (t *thread) OnLoop(f func() error) error {
	if t.stopped {
		return context.Canceled
	}
	return f()
}

// Stop lets an abandoned call take effect, as if the connector had ignored its context.
func (t *thread) Stop(last task.Call, _ time.Duration) error {
	if t.stopped = true; t.call != nil {
		_ = t.call(context.Background()) // the session has ended, so the error is irrelevant
	}
	return last(context.Background())
}
