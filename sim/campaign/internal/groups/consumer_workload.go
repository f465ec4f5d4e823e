package groups

import (
	"fmt"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/jepsen/check/groups"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/fault"
	"odradek/sim/internal/member"
)

// The code in consumer_*.go is the consumer group workload. Members of both rebalance protocols
// join, consume, commit, stall and crash, and jepsen/check/groups checks their history.
//
// Every group must become stable and consume all records twice: after the faults, and after all
// nodes have restarted.

// Consumers is the consumer groups of a run. It implements harness.Workload.
type Consumers struct {
	harness.NopWorkload
	run    *harness.Run
	groups []*consumerGroup
	// groupRecord is the history that the members write.
	groupRecord *member.Record
	phase       phase
	watch       *watcher
	hosts       []*coordinatorHost
	// loads are the loads of the group coordinators, by partition.
	loads map[kafka.Partition]*groups.Coordinator
}

// AddConsumers adds the members of all groups to a run whose shape has groups. The caller must also
// call AddWatcher.
func AddConsumers(r *harness.Run) *Consumers {
	w := &Consumers{run: r}
	w.addGroups()
	w.trackCoordinators()
	if letter := r.Shape.Groups.Suffix; letter != "" {
		r.OnOptions(func(a *harness.Actor, o *client.Options) {
			o.ClientID, o.Latin1 = a.Name+letter, true
		})
	}
	return w
}

// AddWatcher adds the auxiliary client that inspects the groups after the faults.
func (w *Consumers) AddWatcher() {
	w.watch = &watcher{Actor: w.run.AddInspector("watcher"), shared: w}
}

// Start begins the clock jumps that expire committed offsets.
func (w *Consumers) Start() { w.agePeriodically(chance.New(w.run.Shape.Seed, "aging")) }

// AfterHeal waits until every group is stable and has consumed everything, then stops the members.
func (w *Consumers) AfterHeal() {
	w.phase = phaseSettle
	w.settleGroups()
	w.stopMembers()
}

// phase controls the behaviour of group members.
type phase uint8

const (
	// In phaseWork members consume and misbehave.
	phaseWork phase = iota
	// In phaseSettle members consume correctly.
	phaseSettle
	// In phaseAway all members have left or crashed.
	phaseAway
	// In phaseReturn some members rejoin.
	phaseReturn
	// In phaseOver the clients exit.
	phaseOver
)

// consumerGroup is a consumer group of a run, and its clients.
type consumerGroup struct {
	shape   shape.Group
	clients []*groupClient
}

// addGroups adds the clients of all groups.
func (w *Consumers) addGroups() {
	w.groupRecord, w.loads = w.newGroupRecord(), map[kafka.Partition]*groups.Coordinator{}
	for _, spec := range w.run.Shape.Groups.Groups {
		g := &consumerGroup{shape: spec}
		w.groups = append(w.groups, g)
		for i, instance := range spec.Instances {
			w.run.AddActor(fmt.Sprintf("%s-member-%d", spec.Name, i+1), func(a *harness.Actor) harness.Role {
				c := &groupClient{shared: w, Consumer: &clients.Consumer{Actor: a}, group: g,
					instance: groups.InstanceID(instance), rejoins: i == 0 || i%2 == 0}
				a.Loop, a.ShortTimeouts = c.consume, true
				g.clients = append(g.clients, c)
				return c
			})
		}
	}
}

// groupTopics returns the topics that a group consumes.
func (w *Consumers) groupTopics(g *consumerGroup) []member.Topic {
	var all []member.Topic
	for _, index := range g.shape.Topics {
		t := w.run.Ledger.Named(w.run.Shape.Topics[index].Name)
		all = append(all, member.Topic{Name: t.Name, ID: t.ID})
	}
	return all
}

// newGroupRecord creates the group history.
func (w *Consumers) newGroupRecord() *member.Record {
	r := w.run
	return &member.Record{
		History: groups.History{MayExpire: r.OffsetMayExpire,
			Rules: groups.Rules{Expires: true, Vanishes: r.Shape.MayDeleteGroups()}},
		Operation: r.Recorder.Operation,
		Event:     func() check.Event { return check.Event(r.Recorder.Stamp()) },
		Letter:    r.Shape.Groups.Suffix,
		Now:       func() time.Duration { return r.World.Now().Since(0) },
	}
}

// agePeriodically repeatedly advances the brokers' clocks during the fault phase, if the retention
// of offsets is short: even its minimum of a minute outlasts a run.
func (w *Consumers) agePeriodically(draw chance.Stream) {
	r := w.run
	if !r.Shape.IsShort(config.OffsetsRetentionMinutes) {
		return
	}
	r.World.RunAt(r.World.Now().Plus(draw.Between(100*time.Millisecond, time.Second)), func() {
		if r.Healed {
			return
		}
		step := draw.Between(10*time.Second, 70*time.Second)
		for _, n := range r.Cluster.Brokers {
			r.WithFaults(func() { n.JumpClock(step) }, fault.NodeClockJump)
		}
		w.agePeriodically(draw)
	})
}

// settleGroups waits until every group is stable.
func (w *Consumers) settleGroups() {
	if w.run.World.Failure() != nil {
		return
	}
	w.do("the groups are watched", w.watch.settle)
}

// stopMembers stops all members.
func (w *Consumers) stopMembers() {
	w.phase = phaseAway
	w.run.Await("the members of groups are gone", harness.StepTimeout, func() bool {
		return w.everyGroupClient(func(c *groupClient) bool { return c.member == nil })
	})
	w.do("what groups leave behind is tidied up", w.watch.deleteUnused)
}

// AfterRestart resumes the groups. The coordinator must load them and expire the missing members.
func (w *Consumers) AfterRestart() {
	if w.run.World.Failure() != nil {
		return
	}
	began := w.groupRecord.Now()
	for _, g := range w.groups {
		w.do(g.shape.Name+" is loaded", func(t *task.Task) { w.watch.load(t, g, began) })
	}
	w.phase = phaseReturn
	w.settleGroups()
}

// Stop stops the group clients.
func (w *Consumers) Stop() {
	w.phase = phaseOver
	w.run.Await("the members of groups end", harness.StepTimeout, func() bool {
		return w.everyGroupClient(func(c *groupClient) bool { return c.Done })
	})
}

func (w *Consumers) everyGroupClient(holds func(c *groupClient) bool) bool {
	for _, g := range w.groups {
		for _, c := range g.clients {
			if !holds(c) {
				return false
			}
		}
	}
	return true
}
