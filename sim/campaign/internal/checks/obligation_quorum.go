package checks

import (
	"time"

	"odradek/core/metadata/config"
	"odradek/sim/internal/disturbance"
)

// electionRounds is how many elections in a row may fail by chance.
const electionRounds = 8

// findElection finds a voter that could lead a majority, while no leader that it can reach decides.
func findElection(s *survey) {
	if s.leader != nil && s.decided == nil {
		s.owe(s.leader, 0, s.withController(), "leads epoch %d but is not the controller", s.epoch)
	}
	// Only the voter set of the longest log is certainly current.
	var longest *surveyedNode
	for _, n := range s.nodes {
		if n.Quorum() != nil && (longest == nil ||
			n.Quorum().Log.LogEndOffset() > longest.Quorum().Log.LogEndOffset()) {
			longest = n
		}
	}
	for _, n := range s.nodes {
		q := n.Quorum()
		if q == nil || (s.leader != nil && !s.isPartitioned(n, s.leader)) || !n.IsVoterFor(longest.Node) {
			continue
		}
		// A voter that still reaches the leader rejects pre-votes.
		var voters []*surveyedNode
		for _, v := range s.nodes {
			isOrphan := s.leader == nil || s.isPartitioned(v, s.leader)
			if isOrphan && v.IsVoterFor(longest.Node) && !s.mayAwaitRepair(v) &&
				s.together(append(voters, v)...) < failed {
				voters = append(voters, v)
			}
		}
		if 2*len(voters) > len(longest.Quorum().Voters()) && voters[0] == n {
			round := timerOf(2*q.Cluster.ElectionMs + q.Cluster.BackoffMs + q.Cluster.RetryMs)
			s.owe(n, 2*timerOf(q.Cluster.FetchMs)+electionRounds*round, s.together(voters...),
				"and %d other voters have no leader", len(voters)-1)
		}
	}
}

func findMetadataCommit(s *survey) {
	if s.leader == nil {
		return
	}
	if q := s.leader.Quorum(); q.HighWatermark() < q.Log.LogEndOffset() {
		s.owe(s.leader, timerOf(q.Cluster.FetchMs), s.withController(),
			"has not committed metadata beyond offset %d", q.HighWatermark())
	}
}

func findOldMetadata(s *survey, n *surveyedNode) {
	if s.leader == nil || !n.isServing() {
		return
	}
	q := s.leader.Quorum()
	for i, shard := range n.Shards() {
		if applied := shard.Metadata().Provenance().LastOffset; applied+1 < q.HighWatermark() {
			s.owe(n, 2*timerOf(q.Cluster.FetchMs), s.withController(n),
				"has not applied metadata beyond offset %d on shard %d", applied, i)
		}
	}
}

// heartbeatTimeout is the shortest timeout of a broker's heartbeat request.
const heartbeatTimeout = time.Second

func findFencing(s *survey, n *surveyedNode) {
	if s.decided == nil || (n.Up() && !s.isPartitioned(n, s.leader)) {
		return
	}
	if b := s.decided.Broker(n.ID); b != nil && !b.Fenced {
		settings := s.leader.Quorum().Cluster
		// The controller checks 16 times per session. If only its responses are cut off, it still
		// receives the next heartbeat.
		s.owe(s.leader, timerOf(settings.SessionMs*17/16+settings.HeartbeatMs), s.withController(),
			"has not fenced process %d of %s", n.Incarnations(), n.Name())
	}
}

func findUnfencing(s *survey, n *surveyedNode) {
	if !n.Up() || n.WasStopped(n.Incarnations()) || s.mayAwaitRepair(n) {
		return
	}
	if len(s.nodes) == 1 && !n.Serves() {
		s.owe(n, rejoinTime, s.together(n), "has not completed its startup")
	}
	if s.decided == nil {
		return
	}
	if b := s.decided.Broker(n.ID); n.Serves() && (b == nil || !b.Fenced) {
		return // an unregistered broker halts
	}
	needed := []*surveyedNode{n}
	if first := s.node(s.run.Shape.Roles.Voters[0]); n.Quorum() == nil {
		needed = append(needed, first) // it may be the only bootstrap address
	}
	settings := s.leader.Quorum().Cluster
	s.owe(n, timerOf(settings.SessionMs+2*settings.FetchMs)+heartbeatTimeout,
		s.withController(needed...)+s.unimpaired(n), "is starting or fenced")
}

// controlledShutdownMax is how long a broker waits for the controller to approve its shutdown.
const controlledShutdownMax = 10 * time.Second

// findShutdown finds a node that is stopping. The controller approves that once the other brokers
// know the new leaders, or have been fenced.
func findShutdown(s *survey, n *surveyedNode) {
	if !n.Up() || !n.WasStopped(n.Incarnations()) {
		return
	}
	s = s.duringShutdown(n)
	if s.leader == nil {
		s.owe(n, controlledShutdownMax+rejoinTime, s.together(n), "has not exited")
		return
	}
	lost := s.withController(n)
	for _, other := range s.nodes {
		if other.Up() {
			lost += s.together(other, s.leader)
		}
	}
	settings := s.leader.Quorum().Cluster
	s.owe(n, timerOf(settings.SessionMs+settings.HeartbeatMs+settings.FetchMs), lost,
		"has not exited")
}

// checkControlledShutdown checks that a broker has not exited too early.
//
// Rule IL-ShutdownCompletes: A broker that can reach the controller hands over its partitions
// first.
func (o *Obligations) checkControlledShutdown(n *surveyedNode) {
	leader, now := o.run.QuorumLeader(), o.run.World.Now()
	stops := o.ledger.During(n.Booted(), now, disturbance.Shutdown, disturbance.Node(n.Index()))
	if leader == nil || n.view.Image == nil || len(stops) == 0 || n.Doomed() {
		return
	}
	enabled, _, _ := n.view.Layers().BrokerValue(config.ControlledShutdown)
	decided := leader.Shard(0).ProposedMetadata()
	if enabled == "false" || decided == nil || o.last.decided == nil ||
		leader.Quorum().Epoch() != o.last.epoch {
		return
	}
	if b := decided.Broker(n.ID); b == nil || !b.Active() {
		return
	}
	// This survey covers the shutdown, which is no fault of its own node here.
	s := &survey{Obligations: o, now: now, leader: o.node(leader.ID), epoch: o.last.epoch,
		previous: &survey{now: stops[0].From, epoch: o.last.epoch},
		lost:     map[disturbance.Subject]time.Duration{disturbance.Node(n.Index()): 0}}
	if s.withController(n) == 0 && !n.Had(delaying&^disturbance.Shutdown, now.Plus(-lookback)) {
		n.Violation("IL-ShutdownCompletes", "A node completes its shutdown.",
			"%s exits without a controlled shutdown, although the controller is healthy", n.Name())
	}
}
