package member_test

import (
	"cmp"
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/record"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/check"
	"odradek/jepsen/check/groups"
	"odradek/sim"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/fault"
	"odradek/sim/internal/member"
)

const (
	// logEnd is the number of records in each partition.
	logEnd = 400
	// sessionTimeout and heartbeatInterval apply to all members.
	sessionTimeout    = 500 * time.Millisecond
	heartbeatInterval = 100 * time.Millisecond
)

// fixture is a simulated world with one coordinator and a group of clients.
type fixture struct {
	world   *sim.World
	cluster *cluster
	broker  *sim.Node
	record  *member.Record
	events  int64
	ids     int
	calm    bool
	seed    uint64
	clients []*consumer
	// migrates makes each new member choose its protocol independently.
	migrates bool
}

// consumer is a client that runs one Member at a time, and creates a new one when it stops.
type consumer struct {
	*fixture
	name     string
	process  int
	instance groups.InstanceID
	protocol member.Protocol
	world    *env.World
	client   *client.Client
	member   *member.Member
	// refreshed is the last member on which Refresh was called after the faults ended.
	refreshed *member.Member
	steps     uint64
	// program, if set, is a scripted behaviour that runs before the random workload.
	program func(t *task.Task)
}

func newFixture(seed uint64, protocol member.Protocol, clients int, faults fault.Set) *fixture {
	s := &fixture{seed: seed, cluster: &cluster{settings: group.DefaultSettings(), topic: "orders",
		id: kafka.TopicID{1}, partitions: 3}}
	s.cluster.settings.Classic.GroupMinSessionTimeoutMs = 1
	s.cluster.settings.Classic.GroupInitialRebalanceDelayMs = 0
	s.cluster.settings.Consumer.SessionTimeout = sessionTimeout
	s.cluster.settings.Consumer.MinSessionTimeout = 1
	s.cluster.settings.Consumer.HeartbeatInterval = heartbeatInterval
	s.cluster.settings.Consumer.MinHeartbeatInterval = 1
	s.cluster.settings.Consumer.AssignmentInterval = time.Duration(seed%3) * 50 * time.Millisecond
	s.world = sim.New(sim.Config{Seed: seed, Faults: faults, Swarm: true})
	s.record = &member.Record{
		Operation: func(process int, called int64) check.Operation {
			s.ids++
			return check.Operation{ID: s.ids, Process: process, Call: check.Event(called),
				Return: check.Never}
		},
		Event: func() check.Event { return check.Event(s.stamp()) },
		Now:   func() time.Duration { return s.world.Now().Since(0) },
	}
	s.record.Names = map[kafka.TopicID]string{s.cluster.id: s.cluster.topic}
	s.cluster.loaded = func() { s.record.Reloads = append(s.record.Reloads, s.record.Event()) }
	s.broker = s.world.AddNode("broker", 1, s.cluster.boot)
	for i := range clients {
		c := &consumer{fixture: s, name: fmt.Sprintf("client-%d", i+1), process: i + 1,
			protocol: protocol}
		if i == 0 {
			c.instance = "static"
		}
		s.clients = append(s.clients, c)
		s.world.AddClient(c.name, func(w *env.World) {
			c.world = w
			c.client = client.New(c.options(), "broker:9092")
			w.Loop.Spawn(c.name, func(t *task.Task) {
				if c.program != nil {
					c.program(t)
				}
				c.runWorkload(t)
			})
		})
	}
	return s
}

func (s *fixture) stamp() int64 {
	s.events++
	return s.events
}

func (c *consumer) complain(format string, args ...any) {
	c.fixture.world.Fail(c.name, fmt.Sprintf(format, args...))
}

// options returns the client's connection options.
func (c *consumer) options() client.Options {
	return client.Options{World: c.world, ClientID: c.name, Stamp: c.stamp,
		Healed:   func() bool { return c.calm },
		Complain: func(sentence string) { c.complain("%s", sentence) }}
}

func (c *consumer) begin() {
	protocol := c.protocol
	if c.migrates && c.steps%2 == 0 {
		protocol = member.Consumer
	}
	c.member = member.New(member.Options{Process: c.process, Protocol: protocol,
		Migrates: c.migrates, Group: "g", Instance: c.instance, Name: c.name,
		All:     []member.Topic{{Name: c.cluster.topic, ID: c.cluster.id}},
		Session: sessionTimeout, Rebalance: 600 * time.Millisecond,
		Heartbeat: heartbeatInterval, Record: c.record, Client: c.client,
		Complain: c.complain, Trace: c.world.Trace})
}

// runWorkload consumes records, and misbehaves at random until the faults end.
func (c *consumer) runWorkload(t *task.Task) {
	for {
		c.steps++
		op := chance.New(c.seed<<32|uint64(c.process)<<24|c.steps, "step")
		if c.member == nil || c.member.Dead() {
			c.begin()
		}
		if c.calm && c.refreshed != c.member {
			c.member.Refresh()
			c.refreshed = c.member
		}
		switch kind := op.Below(200); {
		case c.calm || kind > 14:
			c.poll(t, &op)
		case kind == 0:
			c.member.Drop()
		case kind == 1:
			c.member.Leave(t, &op)
		case kind < 4:
			t.Sleep(op.Between(400*time.Millisecond, 900*time.Millisecond))
			c.member.CommitAll(t, &op)
		case kind < 6:
			c.member.CommitTwice(t, &op)
		case kind < 8:
			c.member.CommitPast(t, &op)
		case kind < 9: // restart while the old member is still running
			old := c.member
			c.begin()
			c.poll(t, &op)
			old.CommitAll(t, &op)
			old.Drop()
		case kind < 10:
			c.member.CommitStale(t, &op)
		case kind < 11:
			c.member.Deafen(1 + int(op.Below(3)))
		case kind < 12:
			c.member.Dawdle(10 + int(op.Below(60)))
		case kind < 13:
			c.member.DeleteOffset(t, &op, kafka.TopicPartition{Topic: c.cluster.id,
				Partition: kafka.Partition(op.Below(3))})
		default:
			c.member.Describe(t, &op)
		}
		t.Sleep(5 * time.Millisecond)
	}
}

// poll consumes a few more records, up to the end of the log.
func (c *consumer) poll(t *task.Task, op *chance.Stream) {
	m := c.member
	m.Poll(t, op)
	m.Begin(t, op)
	for _, claim := range m.Claims() {
		if claim.Started {
			m.Take(claim, min(logEnd, claim.Offset+kafka.Offset(op.Below(8))), false)
		}
	}
	if op.OneIn(4) {
		m.CommitAll(t, op)
	}
}

// settled reports whether every partition has one owner and is fully consumed.
func (s *fixture) settled() bool {
	owners := map[kafka.Partition]int{}
	for _, c := range s.clients {
		if c.member == nil || !c.member.AtRest() {
			return false
		}
		for _, claim := range c.member.Claims() {
			if owners[claim.Partition]++; claim.Offset != logEnd || owners[claim.Partition] > 1 {
				return false
			}
		}
	}
	return len(owners) == int(s.cluster.partitions)
}

// run runs the clients under faults and then waits for the group to converge.
func (s *fixture) run(t *testing.T) (check.Verdict, *sim.Report) {
	s.world.Unleash(s.broker)
	s.world.RunFor(6 * time.Second)
	s.world.Calm()
	s.calm = true
	healed := s.record.Now()
	settlement := groups.Settlement{Group: "g", Healed: healed, Settled: -1, Finished: -1,
		Bound: 15 * time.Second, Story: "its clients are not at rest"}
	if s.world.RunWhile(s.world.Now().Plus(settlement.Bound), func() bool { return !s.settled() }) {
		settlement.Settled, settlement.Finished = s.record.Now(), s.record.Now()
	}
	for _, c := range s.clients {
		settlement.Story += fmt.Sprintf("; %s is %s", c.name, c.member.Story())
	}
	for p := range s.cluster.partitions {
		settlement.Ends = append(settlement.Ends, groups.End{Partition: kafka.TopicPartition{
			Topic: s.cluster.id, Partition: kafka.Partition(p)}, End: logEnd})
	}
	s.record.Settlements = append(s.record.Settlements, settlement)
	report := s.world.Close()
	if report.Failure != nil {
		t.Fatalf("seed %d: %s", s.seed, report)
	}
	verdict, _ := groups.RunSearched(&s.record.History, check.Search{})
	return verdict, report
}

// faults returns the usual faults, without resharding: the test broker always has one shard.
func faults() fault.Set { return fault.Everything().Without(fault.NodeReshard) }

// seeds is the number of runs per protocol.
const seeds = 40

// firstSeed and moreSeeds make TestMembers run a chosen range of seeds. These runs have no disk and
// hardly any log, so they are 100 times faster than those of sim/campaign:
//
//	go test ./sim/internal/member -run TestMembers -from 40 -seeds 10000
var (
	firstSeed = flag.Uint64("from", 0, "the first seed of TestMembers")
	moreSeeds = flag.Uint64("seeds", 0, "how many seeds TestMembers runs, instead of the default")
)

// With a correct coordinator, no fault or client misbehaviour violates an invariant.
func TestMembers(t *testing.T) {
	seen := map[kafka.ErrorCode]int{}
	count := cmp.Or(*moreSeeds, suite.Size[uint64](4, seeds))
	for seed := *firstSeed; seed < *firstSeed+count; seed++ {
		for kind := range member.Protocols + member.Consumer {
			protocol := kind % member.Protocols
			s := newFixture(seed, protocol, 1+int(seed%4), faults())
			s.migrates = kind != protocol
			s.record.Rules.Vanishes = s.migrates
			if verdict, report := s.run(t); verdict.Result != check.Pass {
				t.Errorf("seed %d, %v, migrates %v: %v\n%s", seed, protocol, s.migrates, verdict, report)
			}
			for _, a := range s.record.Requests {
				seen[a.Code]++
			}
			for _, c := range s.record.Commits {
				seen[c.Code]++
			}
		}
	}
	for _, code := range []kafka.ErrorCode{kafka.ErrMemberIDRequired, kafka.ErrUnknownMemberID,
		kafka.ErrRebalanceInProgress, kafka.ErrFencedInstanceID, kafka.ErrFencedMemberEpoch,
		kafka.ErrUnreleasedInstanceID, kafka.ErrStaleMemberEpoch} {
		if seen[code] == 0 && (suite.Long() || *moreSeeds > 0) {
			t.Errorf("nobody is ever told %v: the clients have an easy life", code)
		}
	}
}

// Regression test: a coordinator crashed between downgrading a group and the following rebalance,
// which left a partition permanently unassigned.
func TestACrashAfterADowngrade(t *testing.T) {
	s := newFixture(1537, member.Eager, 2, faults())
	s.migrates, s.record.Rules.Vanishes = true, true
	if verdict, report := s.run(t); verdict.Result != check.Pass {
		t.Errorf("%v\n%s", verdict, report)
	}
}

// The checker detects a broker that misbehaves occasionally.
func TestFaultyCoordinatorIsDetected(t *testing.T) {
	// every40th returns a function that returns true on every 40th call.
	every40th := func() func() bool {
		count := 0
		return func() bool {
			count++
			return count%40 == 0
		}
	}
	drop := func(d *coordinator.Decision, kind func(record.Record) bool) {
		d.Records = slices.DeleteFunc(d.Records, kind)
	}
	for name, broken := range map[string]struct {
		invariant string
		spoil     func(often func() bool) func(*coordinator.Decision)
	}{
		"drops a commit": {"G-OffsetStable", func(often func() bool) func(*coordinator.Decision) {
			return func(d *coordinator.Decision) {
				drop(d, func(r record.Record) bool {
					_, commit := r.(*record.OffsetCommit)
					return commit && often()
				})
			}
		}},
		"loses a generation": {"G-EpochMonotonic", func(func() bool) func(*coordinator.Decision) {
			return func(d *coordinator.Decision) {
				for _, r := range d.Records {
					if g, is := r.(*record.GroupMetadata); is && g.Value != nil && g.Value.Generation > 4 {
						g.Value.Generation = 4
					}
				}
			}
		}},
		"expires offsets early": {"G-NoEarlyExpiry", func(often func() bool) func(*coordinator.Decision) {
			return func(d *coordinator.Decision) {
				for _, r := range d.Records {
					if c, is := r.(*record.OffsetCommit); is && often() {
						d.Write(&record.OffsetCommit{Group: c.Group, Topic: c.Topic, Partition: c.Partition})
					}
				}
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(seeds) {
				s := newFixture(seed, member.Eager, 3, faults())
				s.cluster.spoil = broken.spoil(every40th())
				verdict, _ := s.run(t)
				if slices.ContainsFunc(verdict.Violations, func(v check.Violation) bool {
					return v.Check == broken.invariant
				}) {
					return
				}
			}
			t.Errorf("%d runs have not shown it", seeds)
		})
	}
}
