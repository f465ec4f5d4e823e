package checks

import (
	"slices"
	"time"

	"odradek/broker"
	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/replica"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/disk"
	"odradek/sim/internal/disturbance"
)

// survey is the state of all nodes at one instant, and their health since the previous survey.
type survey struct {
	*Obligations
	previous *survey
	now      kafka.Instant
	// obligation is the one that is being evaluated.
	obligation *obligation
	// leader is the quorum leader, or nil. decided is its metadata including uncommitted records, or
	// nil unless it is the active controller.
	leader        *surveyedNode
	epoch         kafka.LeaderEpoch
	decided       *image.Image
	replicas      []*hostedReplica
	coordinators  []*surveyedCoordinator
	transactions  []transactionalID
	groups        []*surveyedGroup
	hasAbsentNode bool
	// lost caches the results of lostOn.
	lost map[disturbance.Subject]time.Duration
}

// surveyedNode is what the surveys know about a node.
type surveyedNode struct {
	*harness.Node
	// doubtedTimeAt is when the node last started without its recorded time.
	doubtedTimeAt kafka.Instant
	surveyedProcess
}

// surveyedProcess is the part of surveyedNode that belongs to the current or last process.
type surveyedProcess struct {
	// view has the metadata of the first shard, once the process serves. numbers and topics cache the
	// settings that it implies.
	view    controller.View
	numbers map[string]int64
	topics  map[string]*config.TopicConfig
	// deleteDelays holds the longest file.delete.delay.ms of each topic, and the default under "".
	deleteDelays     map[string]int64
	deletedInStartup []string
	nextListing      map[string]kafka.Instant
	logs             map[*replica.Replica]*logFacts
	snapshots        snapshotFacts
}

// hostedReplica is a replica on a node that serves.
type hostedReplica struct {
	*replica.Replica
	node  *surveyedNode
	shard *broker.Shard
}

func (o *Obligations) node(id kafka.BrokerID) *surveyedNode {
	for _, n := range o.nodes {
		if n.ID == id {
			return n
		}
	}
	return nil
}

func (n *surveyedNode) boot(w *env.World) {
	if w.Shards.Self() == 0 {
		n.surveyedProcess = surveyedProcess{
			view:         controller.View{NodeID: n.ID, Static: n.Static},
			nextListing:  map[string]kafka.Instant{},
			deleteDelays: map[string]int64{}, logs: map[*replica.Replica]*logFacts{}}
	}
}

func (o *Obligations) onEvent(n *surveyedNode, kind string) {
	switch kind {
	case "recorded time ignored":
		n.doubtedTimeAt = o.run.World.Now()
	case "serves":
		n.noteStartup()
	case "snapshot":
		n.snapshots.writtenAt = o.run.World.Now()
		if q := n.Quorum(); q != nil {
			n.snapshots.countedFrom = q.HighWatermark()
		}
	case broker.SnapshotInstalled:
		n.snapshots.installed = true
	case "stopped cleanly":
		o.checkControlledShutdown(n)
	}
}

func (o *Obligations) newSurvey() *survey {
	s := &survey{Obligations: o, previous: o.last, now: o.run.World.Now(),
		lost: map[disturbance.Subject]time.Duration{}}
	o.requests.update(s.now)
	if leader := o.run.QuorumLeader(); leader != nil {
		s.leader = o.node(leader.ID)
		s.epoch = leader.Quorum().Epoch()
		s.decided = leader.Shard(0).ProposedMetadata()
		if s.decided == nil && s.epoch == s.previous.epoch {
			s.decided = s.previous.decided // a decision is in progress
		}
	}
	for _, n := range o.nodes {
		s.hasAbsentNode = s.hasAbsentNode || !n.Up() || (s.leader != nil && s.isPartitioned(n, s.leader))
		if !n.isServing() {
			continue
		}
		n.follow(n.Shards()[0].Metadata())
		for _, shard := range n.Shards() {
			for _, r := range shard.Replicas() {
				if r.Log.Failed() == nil {
					s.replicas = append(s.replicas, &hostedReplica{r, n, shard})
				}
			}
			s.addCoordinators(n, shard)
		}
	}
	return s
}

func (n *surveyedNode) isServing() bool {
	return len(n.Shards()) > 0 && !n.WasStopped(n.Incarnations()) && !n.Doomed()
}

// follow updates the node's metadata.
func (n *surveyedNode) follow(metadata *image.Image) {
	before := n.view.Image
	n.view.Image = metadata
	if before != metadata && (before == nil || !metadata.SharesSettings(before)) {
		n.numbers = map[string]int64{}
		n.topics = map[string]*config.TopicConfig{}
		n.noteDeleteDelays()
	}
}

// number returns a broker setting of a node that serves.
func (n *surveyedNode) number(name string) int64 {
	value, known := n.numbers[name]
	if !known {
		value, _ = n.view.Layers().Integer(name) // the callers name numeric settings
		n.numbers[name] = value
	}
	return value
}

func (n *surveyedNode) duration(name string) time.Duration { return timerOf(n.number(name)) }

// timerOf converts milliseconds, and limits them so that sums of timers do not overflow.
func timerOf(ms int64) time.Duration {
	return kafka.Milliseconds(min(ms, (1000 * day).Milliseconds()))
}

func (n *surveyedNode) topic(name string) *config.TopicConfig {
	if n.topics[name] == nil {
		settings := n.view.TopicConfig(name)
		n.topics[name] = &settings
	}
	return n.topics[name]
}

// replicaOn returns a node's replica of a partition, or nil.
func (s *survey) replicaOn(node kafka.BrokerID, id kafka.TopicPartition) *hostedReplica {
	n := s.node(node)
	if n == nil || !n.isServing() {
		return nil
	}
	for _, shard := range n.Shards() {
		if r := shard.Replica(id); r != nil && r.Log.Failed() == nil {
			return &hostedReplica{r, n, shard}
		}
	}
	return nil
}

func eachNode(find func(*survey, *surveyedNode)) func(*survey) {
	return func(s *survey) {
		for _, n := range s.nodes {
			find(s, n)
		}
	}
}

func eachReplica(find func(*survey, *hostedReplica)) func(*survey) {
	return func(s *survey) {
		for _, r := range s.replicas {
			find(s, r)
		}
	}
}

// The methods below return how much of the time since the previous survey an action has lost to
// faults. Add their results if an action needs several things.

// failed is the time lost to a fault that may restart the broker's timers, and so restarts the
// clock of a debt. It also stands for something that the action cannot do without.
const failed = 1000 * time.Hour

// unless returns failed unless a condition holds.
func unless(holds bool) time.Duration {
	if holds {
		return 0
	}
	return failed
}

// lostOn returns the time lost on one node or link, including that for recovering from faults.
func (s *survey) lostOn(subject disturbance.Subject) time.Duration {
	lost, known := s.lost[subject]
	if !known {
		lost = s.lostTo(delaying, subject)
		s.lost[subject] = lost
	}
	return lost
}

// lostTo is lostOn for some kinds of disturbances.
func (s *survey) lostTo(kinds disturbance.Kind, subject disturbance.Subject) time.Duration {
	const breaking = disturbance.Failures | disturbance.NetworkPartition | disturbance.HalfOpen
	from := s.previous.now
	found := s.ledger.During(from.Plus(-lookback), s.now, kinds, subject)
	lost := unless(len(found.During(from, s.now, breaking)) == 0)
	return lost + explained(found, from, s.now, len(s.nodes) > 1).Duration()
}

// duringShutdown returns a copy of the survey in which a node's shutdown is not a fault.
func (s *survey) duringShutdown(n *surveyedNode) *survey {
	own, copied := disturbance.Node(n.Index()), *s
	copied.lost = map[disturbance.Subject]time.Duration{
		own: s.lostTo(delaying&^disturbance.Shutdown, own)}
	return &copied
}

// together is for an action that needs some nodes and the links between them.
func (s *survey) together(nodes ...*surveyedNode) (lost time.Duration) {
	for i, a := range nodes {
		for _, b := range nodes[i:] {
			lost += s.lostOn(disturbance.Link(a.Index(), b.Index()))
		}
	}
	return lost
}

// withController is for an action that also needs the quorum leader and a majority of its voters.
func (s *survey) withController(nodes ...*surveyedNode) time.Duration {
	if s.leader == nil || s.epoch != s.previous.epoch {
		return failed
	}
	return s.together(append(nodes, s.leader)...) + s.majorityAround(s.leader)
}

// majorityAround is for an action that needs a node's healthiest majority of the voters.
func (s *survey) majorityAround(n *surveyedNode) time.Duration {
	var lost []time.Duration
	for _, v := range n.Quorum().Voters() {
		voter := s.node(v.ID)
		if voter == nil || !voter.IsVoterFor(n.Node) || s.mayAwaitRepair(voter) {
			lost = append(lost, failed)
		} else {
			lost = append(lost, s.together(n, voter))
		}
	}
	if len(lost) == 0 {
		return failed
	}
	slices.Sort(lost)
	return lost[len(lost)/2]
}

// isPartitioned reports whether the link between two nodes has been cut since the previous survey.
func (s *survey) isPartitioned(a, b *surveyedNode) bool {
	from := s.previous.now
	partitions := s.ledger.During(from, s.now, disturbance.NetworkPartition,
		disturbance.Link(a.Index(), b.Index()))
	return slices.ContainsFunc(partitions,
		func(e disturbance.Entry) bool { return e.From == from && e.To == s.now })
}

// mayAwaitRepair reports whether a starting node may wait for an operator, or for all other nodes.
func (s *survey) mayAwaitRepair(n *surveyedNode) bool {
	return !n.Serves() && (n.HaltCauses.Misconfigured || n.HaltCauses.SecondHistory ||
		n.LostLogDir || n.Had(disturbance.DiskCorrupt, 0))
}

// unimpaired is for an action that the controller refuses if a broker reports a failed or stalled
// directory. A directory counts as stalled until it has been healthy for a while.
func (s *survey) unimpaired(n *surveyedNode) time.Duration {
	const stalls = disturbance.DiskSlow | disturbance.Paused | disturbance.Busy
	limit := s.run.Shape.StallTimeout()
	from := max(n.Booted(), s.now.Plus(-stallMemory*limit))
	if s.ledger.During(from, s.now, stalls, disturbance.Node(n.Index())).Duration() >= limit/2 {
		return s.now.Since(s.previous.now)
	}
	return unless(!n.HasFailedLogDir() && !slices.ContainsFunc(n.Disks(), (*disk.Disk).Full))
}

// mayDoubtTime reports whether a node may have another time than its machine, or may have had one
// within a lifetime. It does not count the time that a corrected clock has skipped.
func (o *Obligations) mayDoubtTime(n *surveyedNode, lifetime time.Duration) bool {
	since := o.run.World.Now().Plus(-lifetime - probation)
	return n.doubtedTimeAt >= since ||
		o.run.Cluster.Any(func(other *harness.Node) bool { return other.HadClockError(since) })
}

// trustedClock is for the expiry of state with a lifetime.
func (s *survey) trustedClock(n *surveyedNode, lifetime time.Duration) time.Duration {
	return unless(!s.mayDoubtTime(n, lifetime) && !n.Had(disturbance.ClockJump, s.previous.now))
}
