package groups

import (
	"fmt"

	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/jepsen/check/queues"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
)

// The code in queue_*.go is the share group workload: producers, unreliable workers and an operator
// use one topic, and jepsen/check/queues checks what they observe.
//
// The topic's records are called jobs. Clients act only on responses. The nodes' internal state is
// used only to label each request with its term, which the protocol does not reveal. A term begins
// whenever a leader loads a share partition's state (queue_terms.go).
//
// Continue with queue_worker.go. See docs/reference/simulation-rules.md.

const (
	jobsTopic       = "jobs"
	deadLetterTopic = "dlq.jobs"
	// partitionsMax is the partition count to which the operator may grow jobsTopic.
	partitionsMax = 4
)

// queueWorkload is the state that the share group clients of a run have in common.
type queueWorkload struct {
	harness.NopWorkload
	run               *harness.Run
	jobs, deadLetters topic
	groups            []*queueGroup
	// logs are copies of the partitions of jobs.
	logs [partitionsMax]logCopy
	// endSent maps a transactional record's hash to the event number just before its producer sent
	// EndTxn.
	endSent map[check.Hash]check.Event
	terms   terms
	// members counts the member IDs that have been used.
	members int
	// restarted is set after the restart of all nodes, and verified after the final reads.
	restarted, verified bool
}

// topic is a topic of the workload. Its ID is zero until it exists.
type topic struct {
	shape.Topic
	id kafka.TopicID
}

func (t *topic) partition(index int32) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: t.id, Partition: kafka.Partition(index)}
}

// queueGroup is a share group and its history.
type queueGroup struct {
	groupPlan
	histories [partitionsMax]queues.History
	// assigned is set once a member has received a partition.
	assigned bool
	// paused makes the workers leave the group for an offset reset. active counts the workers that
	// are still members.
	paused bool
	active int
	// latest is the most recent delivery to any member.
	latest job
}

// period returns the current period of a partition's history.
func (g *queueGroup) period(partition int32) *queues.Period {
	all := g.histories[partition].Periods
	return all[len(all)-1]
}

// AddQueues adds the share group clients of a run, if it has any.
func AddQueues(r *harness.Run) harness.Workload {
	if r.Shape.ShareGroups == 0 {
		return harness.NopWorkload{}
	}
	draw := chance.New(r.Shape.Seed, "queues")
	w := &queueWorkload{run: r, endSent: map[check.Hash]check.Event{}}
	w.jobs.Topic, w.deadLetters.Topic = drawTopics(&draw, r.Shape.Compacts)
	for _, t := range []*topic{&w.jobs, &w.deadLetters} {
		t.Settings = r.Shape.Tier(t.Name, r.Shape.WithoutFixed(t.Settings))
	}
	w.watchNodes()
	r.Ledger.Ignore(func(name string) bool {
		return name == jobsTopic || name == deadLetterTopic || name == kafka.ShareGroupStateTopic
	})
	r.AddActor("queue-operator", w.newOperator)
	r.AddActor("job-producer", w.newProducer)
	r.AddActors(int(draw.Below(3)), "job-transactor", w.newTransactor)
	for i := range r.Shape.ShareGroups {
		g := newGroup(drawGroup(r.Shape, &draw, i))
		w.groups = append(w.groups, g)
		r.AddActors(g.workers, fmt.Sprint("worker-", i+1), func(a *harness.Actor) harness.Role {
			a.ShortTimeouts, a.ThinkTime = true, 3*a.ThinkTime
			return &worker{queueMember: queueMember{Actor: a, shared: w, group: g}}
		})
		r.Shape.QueueNotes += fmt.Sprintf("\nshare group %q: fetches of %v%s", g.id,
			units.ByteSize(g.fetchBytes), shape.DescribeSettings(g.settings()))
	}
	r.Shape.QueueNotes += w.jobs.Topic.Describe() + w.deadLetters.Topic.Describe()
	return w
}

func newGroup(plan groupPlan) *queueGroup {
	g := &queueGroup{groupPlan: plan}
	for i := range g.histories {
		first := &queues.Period{}
		if g.fromLatest {
			first.Start = kafka.NoOffset
		}
		g.histories[i] = queues.History{Name: fmt.Sprintf("group %q, %s-%d", g.id, jobsTopic, i),
			Settings: g.Settings, Periods: []*queues.Period{first}}
	}
	return g
}

// ready reports whether the operator has completed the setup.
func (w *queueWorkload) ready() bool { return !w.jobs.id.IsZero() }

// AfterRestart implements harness.Workload.
func (w *queueWorkload) AfterRestart() { w.restarted = true }

// Check implements harness.Workload.
func (w *queueWorkload) Check(search check.Search) (verdict check.Verdict,
	searched check.Searched) {
	if !w.verified {
		verdict.Add(check.Verdict{Open: []string{"the share groups were not read back"}})
		return verdict, searched
	}
	for _, g := range w.groups {
		for i := range g.histories {
			g.histories[i].Log = w.logs[i].entries
			one, more := queues.Run(&g.histories[i], search)
			verdict.Add(one)
			searched.Add(more)
		}
	}
	return verdict, searched
}
