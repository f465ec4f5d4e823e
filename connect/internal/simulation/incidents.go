package simulation

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/sim/testbed"
)

// While run.broken is set, the source cannot write brokenShard, nor the sink brokenTopic.
const (
	brokenShard = 0
	brokenTopic = "events0"
)

// errDanger halts task 0 of the source, or brokenTopic in the sink.
var errDanger = connect.Halt(errors.New("data is in danger"))

// incident is a danger to one connector. The connector detects it only until the status shows the
// halt, so the workers must remember it.
type incident struct {
	connector string
	shown     bool
}

func (r *run) endangered(connector string) bool {
	return r.incident != nil && r.incident.connector == connector && !r.incident.shown
}

// checkNotHalted is called when a task opens the subject of incidents.
func (o *owner) checkNotHalted() {
	if o.halted != nil && o.halted == o.incident {
		o.fail(ruleHalt, "task %d of the %s continues after a halt", o.Index, o.Connector)
	}
}

// isHalted ignores changingTopic, which halts whenever it is recreated.
func isHalted(t control.Task) bool {
	halted := func(p control.Part) bool { return p.Halted && p.Name != "topic "+changingTopic }
	return t.Halted || slices.ContainsFunc(t.Parts, halted)
}

// halt endangers a connector, leaves it halted for a while, and restarts it.
func (o *operator) halt(name string) {
	o.endanger(name)
	o.sleep(2 * actionGapMax)
	o.incident = nil
	o.restart(name)
}

// endanger begins an incident, and waits until the status shows it.
func (o *operator) endanger(name string) {
	o.incident = &incident{connector: name}
	o.restart(name)
	o.request("halt", name, func() error { return expectTask(o.store, name, isHalted) })
	o.incident.shown = true
}

// expectTask returns nil if a failed task of the connector matches.
func expectTask(store *herder.Store, name string, matches func(control.Task) bool) error {
	c, err := store.Get(name)
	failed := func(t control.Task) bool { return t.State == control.Failed && matches(t) }
	if err == nil && !slices.ContainsFunc(c.Tasks, failed) {
		return errNotYet
	}
	return err
}

// backup returns a copy of a tableSink's target.
func (t target) backup() target {
	t.copies, t.offsets = maps.Clone(t.copies), maps.Clone(t.offsets)
	return t
}

// restore replaces the target with a backup, which closes the sinks' connections.
func (o *operator) restore(backup target) {
	o.target = backup.backup()
	o.restores++
	o.reached["target.restored"]++
	o.restart(sinkName)
}

// checkIsolation checks that the healthy parts finish while others fail, and that the statuses name
// the failed ones.
func (r *run) checkIsolation() {
	r.await("a failed part has stopped the source's others", func() bool {
		remaining := r.checkSource()
		return !slices.ContainsFunc(remaining, func(i item) bool { return i.shard != brokenShard })
	})
	r.awaitNoLag("a failed topic has stopped the sink's others", slices.DeleteFunc(r.sinkPartitions(),
		func(p gateway.TopicPartition) bool { return p.Topic == brokenTopic }))
	for _, failed := range [][2]string{
		{sourceName, shardPart(brokenShard)}, {sinkName, "topic " + brokenTopic}} {
		r.awaitOperator("the status does not show "+failed[1], func(o *operator) error {
			return expectTask(o.store, failed[0],
				func(t control.Task) bool { return len(t.Parts) == 1 && t.Parts[0].Name == failed[1] })
		})
	}
	r.reached["parts.isolated"]++
}

// checkGap restores a backup from before the first retained record of a partition. The topic must
// halt until the operator restores the latest backup.
func (r *run) checkGap() {
	latest, old := r.target.backup(), r.target.backup()
	p := gateway.TopicPartition{Topic: brokenTopic}
	for key, next := range latest.offsets {
		if key.TopicPartition != connect.TopicPartition(p) {
			continue
		}
		old.offsets[key] = 0
		r.bed.Do("delete records", func(g gateway.Gateway) error {
			return g.DeleteRecords([]gateway.Offset{{TopicPartition: p, Offset: next}})
		})
	}
	r.awaitOperator(fmt.Sprint("the sink has not halted at the gap in ", p), func(o *operator) error {
		o.restore(old)
		o.request("gap", sinkName, func() error { return expectTask(o.store, sinkName, isHalted) })
		o.sleep(testbed.SessionTimeout)
		o.restore(latest)
		return nil
	})
}
