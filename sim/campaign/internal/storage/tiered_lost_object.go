package storage

import (
	"fmt"
	"slices"

	"odradek/client/admin/tiered"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/fault"
)

// loseObject removes one of the restored topic's segments from the bucket, and runs the code of
// `odradek remote repair`. Consumers must then get the same records as before, except for those
// that the repair has discarded.
func (c *restorer) loseObject(t *task.Task) {
	dir := remote.PartitionPrefix(c.topic.Partition(0))
	p := c.workload.partitions[dir]
	want, intact := c.readRestored(t, p)
	lost := slices.DeleteFunc(slices.Clone(c.workload.partitions[dir].segments),
		func(e remote.Entry) bool { return e.End > p.RestoredEnd })
	if !intact || len(lost) == 0 {
		return
	}
	e := lost[c.draw.Below(uint64(len(lost)))]
	c.Run.WithFaults(func() { c.Run.Bucket.Tamper(p.Key(e.Name), nil) }, fault.ObjectsBadRead)
	var discarded []tiered.RepairStep
	for ; ; t.Sleep(restorePause) {
		steps, err := c.repair(t)
		discarded = append(discarded, steps...)
		if err == nil {
			break
		}
		c.status = fmt.Sprintf("fails to repair topic %s: %v", c.topic.Name, err)
	}
	c.Run.Sometimes(siteDiscarded, len(discarded) > 0)
	got, intact := c.readRestored(t, p)
	for _, s := range discarded {
		if s.Base < e.Base || s.End > e.End {
			c.workload.fail(ruleRepair, c.Name, "it discards %+v for the lost %v", s, e.Name)
		}
		// A cache may still have them, or a later attempt may have found them.
		want = slices.DeleteFunc(want, func(r placed) bool {
			return s.Base <= r.offset && r.offset < s.End && !slices.Contains(got, r)
		})
	}
	if intact && !slices.Equal(got, want) {
		c.workload.fail(ruleRepair, c.Name, "after the loss of %v, %s has the committed records %v "+
			"instead of %v", e.Name, c.topic.Name, got, want)
	}
	c.delete(t, c.topic.ID) // an idle leader would not look for the orphans of failed attempts
}

// readRestored returns a partition's committed records from before its restore. intact is false if
// a delayed request has deleted some.
func (c *restorer) readRestored(t *task.Task, p *stored) (_ []placed, intact bool) {
	got, start := c.read(t, &clients.Cursor{Topic: &c.topic, Offset: p.Start}, p.RestoredEnd-1)
	return slices.DeleteFunc(got.records, func(r placed) bool { return r.offset >= p.RestoredEnd }),
		start == p.Start
}

// repair is one run of the command without --force. It returns the losses that it has accepted.
func (c *restorer) repair(t *task.Task) (discarded []tiered.RepairStep, _ error) {
	bucket := &remote.Bucket{Store: c.World.Objects, Random: c.World.Random}
	command := tiered.RepairClient{Bucket: bucket, Cluster: c, Now: c.World.Clock.Wall}
	all, err := command.Describe(t, c.topic.Name)
	if err != nil {
		return nil, err
	}
	m, err := bucket.Manifest(t, c.topic.Partition(0))
	if err != nil {
		return nil, err
	}
	reader := tiered.Reader{Bucket: bucket}
	verdicts, err := reader.Verify(t, []tiered.Partition{{ID: m.ID(), Manifest: m}})
	if err != nil {
		return nil, err
	}
	plan, err := all[0].PlanRepair(t, verdicts[0].Faults)
	if err != nil {
		return nil, err
	}
	discarded = slices.DeleteFunc(plan.Steps(),
		func(s tiered.RepairStep) bool { return s.Action != tiered.RepairDiscard })
	if len(discarded) > 0 && len(plan.Down) > 0 {
		return nil, kafka.ErrReplicaNotAvailable
	}
	if err := plan.Record(t); err != nil {
		return nil, err
	}
	return discarded, plan.Apply(t)
}
