package groups

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// streamsOperator manages the topics and watches the group.
type streamsOperator struct {
	caller
	source kafka.TopicID
}

// Step implements harness.Role.
func (o *streamsOperator) Step(t *task.Task, op *chance.Stream) {
	w := o.shared
	switch {
	case !w.started:
		w.started = !w.Migrates || o.createSource(t) && o.commit(t, "", -1, nil)
	case o.source.IsZero():
		if op.OneIn(2) {
			o.createSource(t)
		}
	case op.OneIn(100): // the broker must recreate the changelog topic
		o.Call(t, &kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{changelogTopic},
			TimeoutMillis: harness.AdminTimeoutMillis})
	case op.OneIn(2):
		o.describe(t)
	}
}

func (o *streamsOperator) createSource(t *task.Task) bool {
	o.shared.sourceRequested = true
	return !o.source.IsZero() || clients.EnsureTopic(o.Actor, t, sourceTopic,
		o.shared.SourcePartitions, config.CleanupDelete, &o.source)
}

// Finish implements harness.Role. It waits until the group is stable and every thread runs exactly
// the tasks that the coordinator lists for it. The topology description must be a live member's.
func (o *streamsOperator) Finish(t *task.Task) {
	w := o.shared
	d, ok := o.await(t, func(d *description) bool {
		agreeing, current := 0, w.version == 0
		for _, described := range d.Members {
			current = current || described.MemberID == authorOf(d)
			for _, m := range w.threads {
				if m.id == described.MemberID && slices.Equal(m.running, assignedTo(described)) {
					agreeing++
				}
			}
		}
		return o.createSource(t) && d.State == "Stable" && agreeing == len(w.threads) &&
			agreeing == len(d.Members) && current
	})
	if !ok {
		o.violates(converges, "%s", summary(d))
	}
	w.converged = true
	o.coordinator.close()
}
