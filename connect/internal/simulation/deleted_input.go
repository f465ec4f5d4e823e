package simulation

import (
	"slices"

	"odradek/client/gateway"
	"odradek/connect/internal/control"
	"odradek/connect/internal/task"
	"odradek/sim/testbed"
)

// checkDeletedInput deletes records of changingTopic, or the whole topic, before the sink has read
// them. It must halt, also after a restart of the workers, until the operator accepts that.
func (r *run) checkDeletedInput(a *application) {
	r.awaitOperator("the sink has not read "+changingTopic, func(o *operator) error {
		a.operator = o
		o.skipDeleted()
		for !o.isActive(a.topic) {
			a.produce()
			o.sleep(testbed.SessionTimeout)
		}
		return nil
	})
	r.bed.StopAll()
	r.awaitOperator("the input was not deleted", func(o *operator) error {
		a.operator = o
		o.awaitEmptyGroup()
		if r.random.OneIn(2) {
			a.recreate()
		} else {
			a.deleteUnread()
		}
		a.produce()
		return nil
	})
	for range 2 {
		r.bed.StopAll()
		r.bed.StartAll(0)
		r.awaitOperator("the sink has not halted at deleted input", func(o *operator) error {
			o.restart(sinkName)
			o.request("deleted-input", sinkName, func() error {
				return expectTask(o.store, sinkName, func(t control.Task) bool {
					return slices.ContainsFunc(t.Parts,
						func(p control.Part) bool { return p.Halted && p.Name == "topic "+changingTopic })
				})
			})
			return nil
		})
	}
	r.awaitOperator("the deleted input was not skipped", func(o *operator) error {
		o.skipDeleted()
		return nil
	})
}

// isActive reports whether the sink's status has this incarnation of a topic.
func (o *operator) isActive(topic gateway.Topic) bool {
	_, err := o.store.Get(sinkName)
	same := func(t gateway.Topic) bool { return t.ID == topic.ID }
	return err == nil && slices.ContainsFunc(o.store.ActiveTopics(sinkName), same)
}

// deleteUnread writes to partition 0, and deletes all its records.
func (a *application) deleteUnread() {
	first := a.topic.All()[:1]
	var before int64 = gateway.NoOffset
	a.request("delete-records", changingTopic, func() error {
		a.produce()
		ends, err := a.gateway.ListOffsets(gateway.HighWatermark, first)
		if err != nil {
			return err
		}
		if before < 0 {
			before = ends[0]
		}
		if ends[0] == before {
			return errNotYet
		}
		a.inputDeleted = true
		return a.gateway.DeleteRecords([]gateway.Offset{{TopicPartition: first[0], Offset: ends[0]}})
	})
}

// skipDeleted does what `odradek connect offsets skip` does for changingTopic.
func (o *operator) skipDeleted() {
	o.setState(sinkName, control.Stopped)
	o.awaitEmptyGroup()
	o.request("skip", sinkName, func() error {
		if o.commitSkip(o.changing) != nil {
			return errNotYet // the topic may have been deleted meanwhile
		}
		return nil
	})
	o.setState(sinkName, control.Running)
}

func (o *operator) awaitEmptyGroup() {
	o.request("await-exit", sinkName, func() error {
		members, err := o.gateway.CountMembers(task.Group(sinkName))
		if members > 0 {
			return errNotYet
		}
		return err
	})
}

func (o *operator) commitSkip(topic gateway.Topic) error {
	group := gateway.Generation{Group: task.Group(sinkName), ID: -1}
	changes, err := task.SkipDeleted(o.gateway, group.Group, topic)
	if err != nil || len(changes) == 0 {
		return err
	}
	report, err := o.gateway.DescribeAncestry(nil)
	if err != nil {
		return err
	}
	var offsets []gateway.Offset
	for _, c := range changes {
		offsets = append(offsets, gateway.Offset{
			TopicPartition: gateway.TopicPartition(c.TopicPartition), Offset: c.Offset,
			Metadata: task.AlteredMetadata(report, group.Group, topic, c.Offset)})
		stored := log{c.TopicPartition, c.TopicID}
		if next, found := o.target.offsets[stored]; found && next < c.Offset {
			o.target.offsets[stored] = c.Offset
		}
	}
	producer, err := o.gateway.NewProducer(gateway.ProducerConfig{Timeout: testbed.SessionTimeout})
	if err != nil {
		return err
	}
	defer producer.Close()
	return producer.Commit(group, offsets).Err
}
