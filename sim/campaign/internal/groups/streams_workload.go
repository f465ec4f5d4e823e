package groups

import (
	"fmt"
	"strings"

	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
)

// The code in streams_*.go runs a streams group (KIP-1071) whose members crash, stall, revoke late
// and rejoin, while an operator creates the source topic late and deletes the changelog. In some
// runs the members are static, and every restart changes the topology description.
//
// The checks do not depend on time. Two members may hold the same task, provided that one of them
// has been fenced. An acknowledged offset commit has been written to the coordinator's log, so it
// proves that the member had not been fenced. The run therefore fails if both members commit
// afterwards. Continue with streams_checks.go.

const groupID = "streams-app"

// streamsWorkload is the state that the clients of the streams group share.
type streamsWorkload struct {
	harness.NopWorkload
	*shape.Streams
	run     *harness.Run
	threads []*thread
	// version is the version of the heartbeats. From version 1 on, the members report task offsets and
	// describe their topology. static gives them instance IDs.
	version int16
	static  bool
	// authors has the IDs of the members that have sent a description.
	authors map[string]bool
	// started lets the members join, and converged lets them stop.
	started, converged bool
	// sourceRequested is set before the first attempt to create the source topic.
	sourceRequested bool
	// committedEpoch is the highest member epoch of an acknowledged commit.
	committedEpoch int32
	// committed is when that commit was sent.
	committed check.Event
	// final is the group after its last member has gone, or nil.
	final *description
}

// AddStreams adds the streams group's clients, if the run has any.
func AddStreams(r *harness.Run) harness.Workload {
	if r.Shape.Streams == nil {
		return harness.NopWorkload{}
	}
	w := &streamsWorkload{Streams: r.Shape.Streams, run: r, authors: map[string]bool{}}
	if draw := chance.New(r.Shape.Seed, "streams protocol"); !draw.OneIn(3) {
		w.version, w.static = 1, draw.OneIn(2)
	}
	r.Ledger.Ignore(func(name string) bool { return strings.HasPrefix(name, groupID) })
	r.AddActor("streams-operator", func(a *harness.Actor) harness.Role {
		return &streamsOperator{caller: w.newCaller(a)}
	})
	for process := range w.Processes {
		name := fmt.Sprint("streams-", process+1)
		r.AddActors(w.Threads, name, func(a *harness.Actor) harness.Role {
			m := &thread{caller: w.newCaller(a), process: name}
			m.restart()
			w.threads = append(w.threads, m)
			return m
		})
	}
	return w
}

func (w *streamsWorkload) newCaller(a *harness.Actor) caller {
	a.ShortTimeouts, a.ThinkTime = true, w.Heartbeat()
	return caller{Actor: a, shared: w}
}

// Verify implements harness.Workload. The members have left or crashed, so the group must become
// empty. Its offsets keep it from being deleted, and a restart must not change it.
func (w *streamsWorkload) Verify(t *task.Task, _ *chance.Stream, a *harness.Actor) {
	if w.committedEpoch == 0 {
		return
	}
	c := caller{Actor: a, shared: w}
	defer c.coordinator.close()
	d, ok := c.await(t, func(d *description) bool { return d.ErrorCode != 0 || d.State == "Empty" })
	switch {
	case !ok:
		c.violates(converges, "the group is not empty: %s", summary(d))
	case d.ErrorCode != 0 || d.Epoch < w.committedEpoch:
		if w.run.OffsetMayExpire(w.committed, check.Never) {
			return
		}
		c.violates(durable, "after a commit at epoch %d: %s", w.committedEpoch, summary(d))
	case d.Topology == nil || len(d.Topology.Subtopologies) != len(w.topology().Subtopologies):
		c.violates(durable, "the topology is %+v", d.Topology)
	case w.final != nil && d.Epoch < w.final.Epoch:
		c.violates(durable, "%s, and before the restart %s", summary(d), summary(w.final))
	}
	w.final = d
}
