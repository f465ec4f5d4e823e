package testbed

import (
	"errors"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/core/env"
	"odradek/core/task"
	simgateway "odradek/sim/gateway"
)

// Operation is what an operator does to the program or its topics in the middle of the faults.
type Operation struct {
	// Run is called once, from outside the simulation. Faults and input continue while it waits, and
	// for some time afterwards.
	Run func()
	// Held is the number of records at the end of the input that wait for Bed.ReleaseInput. If it is
	// positive, Run starts when the others are acknowledged. Otherwise the seed chooses when.
	Held int
}

// ReleaseInput lets the records of Operation.Held follow.
func (b *Bed) ReleaseInput() { b.startFeed(len(b.input)) }

// ReleaseInputExcept is like ReleaseInput, but keeps holding the last records. It returns once the
// others are readable.
func (b *Bed) ReleaseInputExcept(held int) {
	end := len(b.input) - held
	b.startFeed(end)
	b.require("produce the input", b.fed)
	last := b.input[end-1]
	b.require("read the input", func() bool {
		return slices.ContainsFunc(b.Records(last.To),
			func(r gateway.Record) bool { return r.Timestamp == last.Timestamp })
	})
}

// Wait advances the run by d.
func (b *Bed) Wait(d time.Duration) {
	end := b.World.Now().Plus(d)
	b.Await(func() bool { return b.World.Now() >= end })
}

// StopAll stops all instances until StartAll.
func (b *Bed) StopAll() { b.hold(b.instances...) }

// StartAll ends StopAll. All later processes run the given version.
func (b *Bed) StartAll(version int) {
	for _, in := range b.instances {
		in.version = version
		in.release()
	}
}

// Roll replaces the instances with another version, one at a time. Until its turn, an instance
// restarts with its old version. Roll ends early if abort, which may be nil, returns true.
func (b *Bed) Roll(version int, abort func() bool) {
	for i, in := range b.instances {
		if abort != nil && abort() {
			return
		} else if in.version == version {
			continue
		}
		b.hold(in)
		in.version = version
		if in.release(); in.wanted {
			b.disturbRoll(in, b.instances[i+1:])
		}
	}
}

// disturbRoll runs the time between two replacements. An instance that has yet to be replaced may
// crash, and the one that was just replaced may go down and leave the others alone.
func (b *Bed) disturbRoll(replaced *instance, rest []*instance) {
	wait := func() { b.Wait(b.operator.Between(0, 2*SessionTimeout)) }
	if wait(); len(rest) == 0 {
		return
	}
	if old := rest[b.operator.Below(uint64(len(rest)))]; old.node.Up() && b.operator.OneIn(2) {
		b.note(old.node.Name(), crash)
		b.exit(old, false)
	}
	if wait(); b.operator.OneIn(2) {
		b.hold(replaced)
		wait()
		replaced.release()
	}
}

// Withdraw stops a process's instance, or cuts it off from the brokers, until restore is called.
func (b *Bed) Withdraw(p *Process, isolated bool) (restore func()) {
	in := p.instance
	if !isolated {
		b.hold(in)
		return in.release
	}
	for _, n := range b.cluster.Nodes {
		b.World.PartitionLink(in.node, n.Node)
	}
	return func() {
		for _, n := range b.cluster.Nodes {
			b.World.RepairLink(in.node, n.Node)
		}
	}
}

// IsolateBroker cuts the broker with an index off from the other brokers, and runs a client that
// gets its metadata from that broker. It then names itself as the leader of partitions that have
// another one. The isolation ends when the client returns.
func (b *Bed) IsolateBroker(index int, client func(gateway.Gateway)) {
	isolated := b.cluster.Nodes[index]
	b.cluster.Isolate(isolated)
	finished := false
	b.tester.Spawn(0, "client of an isolated broker", func(t *task.Task, w *env.World) {
		options := b.Options(w, "tester")
		options.Bootstrap = options.Bootstrap[index : index+1]
		client(simgateway.New(t, options))
		finished = true
	})
	b.require("run the client of an isolated broker", func() bool { return finished })
	b.cluster.Reconnect(isolated)
}

// hold stops instances, and keeps their supervisors from restarting them.
func (b *Bed) hold(instances ...*instance) {
	for _, in := range instances {
		in.held = true
		in.terminate()
	}
	isUp := func(in *instance) bool { return in.node.Up() }
	if !b.Await(func() bool { return !slices.ContainsFunc(instances, isUp) }) {
		b.fail(RuleExit, "tester", "an instance has not exited after a request to stop")
	}
}

func (in *instance) release() {
	if in.held = false; in.wanted {
		in.node.Start()
	}
}

// DeleteTopic deletes a topic once the auditor has read it. It requires Config.FollowAll.
func (b *Bed) DeleteTopic(name string) {
	t := b.Topic(name)
	b.awaitAudited(func(l *partitionLog) bool { return l.Topic == name })
	b.audit.deleted = append(b.audit.deleted, t.ID)
	b.Do("delete "+name, func(g gateway.Gateway) error { return g.DeleteTopics([][16]byte{t.ID}) })
}

// ProvideTopic creates a topic or adds partitions to it, and waits until Topic and all brokers show
// the result. It requires Config.FollowAll.
func (b *Bed) ProvideTopic(spec gateway.TopicSpec) {
	exists := b.Topic(spec.Name).Partitions > 0
	b.Do("provide "+spec.Name, func(g gateway.Gateway) error {
		if exists {
			return g.CreatePartitions(spec.Name, spec.Partitions)
		}
		return g.CreateTopics(b.tier([]gateway.TopicSpec{spec}))
	})
	b.Do("describe "+spec.Name, func(g gateway.Gateway) error {
		topics, err := g.DescribeTopics([]string{spec.Name})
		if b.learn(topics); err == nil && b.Topic(spec.Name).Partitions < spec.Partitions {
			return errors.New("the broker's metadata is stale")
		}
		return err
	})
	b.awaitKnown(spec)
}

// awaitKnown waits until every broker reports the partitions of a topic.
func (b *Bed) awaitKnown(spec gateway.TopicSpec) {
	known := 0
	for i := range b.cluster.Nodes {
		b.tester.Spawn(0, "client of one broker", func(t *task.Task, w *env.World) {
			options := b.Options(w, "tester")
			options.Bootstrap = options.Bootstrap[i : i+1]
			for g := simgateway.New(t, options); ; t.Sleep(tick) {
				topics, err := g.DescribeTopics([]string{spec.Name})
				if err == nil && topics[0].Partitions >= spec.Partitions {
					known++
					return
				}
			}
		})
	}
	b.require("spread the metadata", func() bool { return known == len(b.cluster.Nodes) })
}
