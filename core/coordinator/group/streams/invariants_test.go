package streams_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// TestInvariants checks the group from its clients' side, under lost responses, failed writes,
// timeouts, topic changes and failovers to compacted logs. The group must then converge.
//
//soak:random
func TestInvariants(t *testing.T) {
	suite.QuickChecks(t, 10)
	rapid.Check(t, func(t *rapid.T) {
		m := &model{world: newWorld(t)}
		m.topology.Subtopologies = parseTopology("in,>r", "<r,+c")
		m.resize(3)
		m.settings.StandbyReplicas = rapid.IntRange(0, 2).Draw(t, "standbys")
		delay := rapid.SampledFrom([]time.Duration{0, 0, time.Second})
		m.settings.InitialRebalanceDelay = delay.Draw(t, "initial delay")
		m.settings.AssignmentInterval = delay.Draw(t, "interval")
		for _, id := range []string{"a1", "a2", "b1", "b2", "c1"} {
			m.clients = append(m.clients, &client{id: id})
		}
		for range 80 {
			m.step(t)
			m.check()
		}
		m.converge()
	})
}

type model struct {
	*world
	clients []*client
}

func (m *model) resize(partitions int32) {
	for _, name := range []string{"in", "r", "c"} {
		m.setTopic(name, partitions)
	}
}

func (m *model) step(t *rapid.T) {
	c := rapid.SampledFrom(m.clients).Draw(t, "client")
	switch rapid.SampledFrom(strings.Fields("beat beat beat beat busy lost wait commit commit "+
		"leave rejoin failover fail resize drop standbys")).Draw(t, "action") {
	case "beat":
		c.owned = c.assigned
		m.beat(c)
	case "busy": // the client started its new tasks but has not stopped the old ones
		c.owned = c.owned.Plus(c.assigned)
		m.beat(c)
	case "lost":
		c.owned = c.assigned
		m.call(m.request(c))
	case "wait":
		m.wait(time.Duration(rapid.IntRange(1, 30).Draw(t, "seconds")) * time.Second)
	case "commit":
		m.checkCommit(c, rapid.Int32Range(0, 2).Draw(t, "partition"), rapid.Bool().Draw(t, "txn"))
	case "leave":
		m.call(m.request(&client{id: c.id, epoch: -1}))
		*c = client{id: c.id}
	case "rejoin":
		*c = client{id: c.id}
	case "failover":
		tail := rapid.IntRange(0, m.log.Len()).Draw(t, "tail")
		m.failOver(m.log.Len()-tail, rapid.Bool().Draw(t, "drop"))
	case "fail":
		m.failWrite = true
	case "resize":
		m.resize(rapid.Int32Range(1, 5).Draw(t, "partitions"))
	case "drop":
		m.setTopic("c", 0)
	case "standbys":
		m.settings.StandbyReplicas = rapid.IntRange(0, 2).Draw(t, "standbys")
	}
}

func (m *model) beat(c *client) {
	before := m.assignments()[c.id]
	r, ok := m.call(m.request(c)).(*kmsg.StreamsGroupHeartbeatResponse)
	if !ok {
		return
	}
	code := kafka.ErrorCode(r.ErrorCode)
	fenced := code == kafka.ErrFencedMemberEpoch || code == kafka.ErrUnknownMemberID
	if code != kafka.None && (c.epoch == 0 || !fenced) {
		m.t.Fatalf("%s at epoch %d: %s", c.id, c.epoch, *r.ErrorMessage)
	}
	c.receive(r)
	if m.partitions["c"] == 0 && r.ActiveTasks != nil && !c.assigned.Minus(before).Empty() {
		m.t.Fatalf("%s got %v while a topic is missing", c.id, c.assigned)
	}
	m.createMissing()
}

// assignments returns the current assignment of each member that is not fenced.
func (m *model) assignments() map[string]topology.Assignment {
	all := map[string]topology.Assignment{}
	for _, member := range m.describe().Members {
		active := topology.TasksFromWire(member.Assignment.ActiveTasks)
		all[member.MemberID] = topology.Assignment{Active: active,
			Standby: topology.TasksFromWire(member.Assignment.StandbyTasks)}
	}
	return all
}

func (m *model) checkCommit(c *client, partition int32, transactional bool) {
	if m.failWrite || partition >= m.partitions["in"] || c.epoch == 0 {
		return
	}
	_, member := m.assignments()[c.id]
	owner := member && c.owned.Active.Has(topology.TaskID{Subtopology: "0", Partition: partition})
	code := m.commit(c.id, c.epoch, "in", partition, transactional)
	if owner && code != kafka.None || !member && code == kafka.None {
		m.t.Fatalf("commit by %s (member %v, owner %v): %v", c.id, member, owner, code)
	}
}

// check verifies that no task is active on two members, and that no process has two copies of a
// task. It ignores fenced members.
func (m *model) check() {
	members, holders := m.assignments(), map[string]string{}
	for _, c := range m.clients {
		if _, member := members[c.id]; !member {
			continue
		}
		hold := func(scope string, set topology.TaskSet) {
			for _, id := range set {
				key := fmt.Sprint(id, " in ", scope)
				if holders[key] != "" {
					m.t.Fatalf("%s and %s both hold %s", holders[key], c.id, key)
				}
				holders[key] = c.id
			}
		}
		running := c.owned.Plus(c.assigned)
		hold("the group", running.Active)
		hold("process "+c.id[:1], topology.NewTaskSet(slices.Concat(running.Active, running.Standby)))
	}
	if d := m.describe(); d.State == "Empty" && d.Epoch != d.AssignmentEpoch {
		m.t.Fatalf("the empty group has epoch %d and assignment epoch %d", d.Epoch, d.AssignmentEpoch)
	}
}

func (m *model) converge() {
	m.failWrite = false
	for range 10 {
		for _, c := range m.clients {
			c.owned = c.assigned
			m.beat(c)
		}
		m.check()
		m.wait(time.Second)
	}
	active, standby, n := 0, 0, int(m.partitions["in"])
	for _, c := range m.clients {
		active, standby = active+len(c.owned.Active), standby+len(c.owned.Standby)
	}
	state := m.describe().State
	if state != "Stable" || active != 2*n || standby != n*m.settings.StandbyReplicas {
		m.t.Fatalf("%s with %d active and %d standby tasks for %d partitions", state, active, standby, n)
	}
}
