package simulation

import "odradek/sim/testbed"

// The scenarios in this file need coincidences that random faults rarely produce. One of them
// follows the fault phase of each run.

// trap holds the source's last task after one of its calls of Confirm.
type trap struct {
	confirms         int // the call after which the task waits
	caught, released bool
}

func (r *run) runDirected(seed uint64) {
	if n := int(seed / uint64(sinkKinds) % 3); n > 0 {
		r.awaitOperator("a stalled task was not replaced",
			func(o *operator) error { return o.replaceStalledTask(n) })
	} else {
		r.restartWorkersDuringHalt([]string{sourceName, sinkName}[r.below(2)])
	}
}

// replaceStalledTask lets a task continue only when a configuration without it has been running.
func (o *operator) replaceStalledTask(confirms int) error {
	o.configureTasks(sourceName, tasksMax)
	o.trap = &trap{confirms: confirms}
	for o.restart(sourceName); !o.trap.caught; {
		o.sleep(retryInterval)
	}
	o.configureTasks(sourceName, 1)
	err := o.gateway.Sleep(2 * testbed.SessionTimeout)
	if o.trap.released = true; err != nil {
		return err
	}
	return o.gateway.Sleep(2 * testbed.SessionTimeout)
}

// enterTrap is called after each successful Confirm.
func (o *owner) enterTrap() {
	t := o.trap
	o.confirms++
	if t == nil || t.caught || !o.Source || o.Index != tasksMax-1 || o.confirms != t.confirms {
		return
	}
	for t.caught, o.stalled = true, true; !t.released; {
		o.host.Sleep(retryInterval)
	}
}

func (r *run) restartWorkersDuringHalt(name string) {
	r.awaitOperator("the "+name+" has not halted",
		func(o *operator) error { o.endanger(name); return nil })
	r.bed.StopAll()
	r.bed.StartAll(0)
	r.bed.Wait(actionGapMax)
	r.incident = nil
	r.awaitOperator("the "+name+" was not restarted",
		func(o *operator) error { o.restart(name); return nil })
}
