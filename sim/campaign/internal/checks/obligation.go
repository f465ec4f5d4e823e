package checks

import (
	"fmt"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/exempt"
	"odradek/sim/internal/disturbance"
)

// Clients do not notice a timer that never fires, or a decision that is never made, if they retry
// or do not depend on it. So every such action is an obligation in the table below.
//
// A survey of all nodes runs periodically, during the faults too. For each obligation it lists the
// debts: the actions whose condition holds, and that have not happened yet. A debt has a timer,
// which comes from the node's settings, and a clock, which runs only while the nodes and links that
// the action needs are healthy. Other nodes may be down. The run fails if the clock exceeds the
// timer by more than debtSlack.
//
// Most actions take less time than passes between two surveys, and so never appear as debts.

// obligation is an action that a broker must take on its own.
type obligation struct {
	rule, expected string
	// find calls survey.owe for each debt. It must not use the broker's code for the same decision.
	find func(*survey)
}

var obligations = []obligation{
	{"RL-LeaderElected", "A connected majority of the voters elects a leader, which becomes the " +
		"active controller.", findElection},
	{"RL-WritesResolved", "The quorum leader commits its metadata records.", findMetadataCommit},
	{"IL-MetadataConverges", "Every shard applies the committed metadata.",
		eachNode(findOldMetadata)},
	{"RL-SnapshotTaken", "A node writes a metadata snapshot after " +
		"metadata.log.max.record.bytes.between.snapshots.", eachNode(findSnapshot)},
	{"IL-BrokerFenced", "A broker that is down or cut off from the controller is fenced after " +
		"broker.session.timeout.ms.", eachNode(findFencing)},
	{"IL-BrokerUnfences", "A running node completes its startup and is unfenced.",
		eachNode(findUnfencing)},
	{"IL-ShutdownCompletes", "A node completes its shutdown.", eachNode(findShutdown)},

	{"IL-LeaderElected", "A partition gets a leader if a member of its ISR or ELR is active.",
		eachPartition(findLeaderless)},
	{"IL-PreferredLeader", "Leadership returns to a preferred leader that is in the ISR, after " +
		"leader.imbalance.check.interval.seconds.", eachPartition(findPreferredElection)},
	{"IL-ReassignmentCompletes", "A reassignment completes once its new replicas are in the ISR.",
		eachPartition(findReassignment)},
	{"IL-WritesAcked", "An elected leader takes up its role.", eachPartition(findIdleLeader)},
	{"IL-WritesFlushed", "A replica flushes the records that it has appended.",
		eachReplica(findFlush)},
	{"IL-WritesAcked", "The high watermark passes what the ISR and the ELR have flushed.",
		eachReplica(findCommit)},
	{"IL-AlterPartitionResolves", "An ISR change is accepted or rejected.",
		eachReplica(findProposal)},
	{"IL-FollowerCatchesUp", "A follower replicates its leader's records, high watermark and log " +
		"start offset.", eachFollower(findReplication)},
	{"IL-ISRReturns", "A follower that has caught up joins the ISR.", eachFollower(findExpansion)},
	{"IL-ISRShrinks", "A follower that stops replicating leaves the ISR after " +
		"replica.lag.time.max.ms.", eachFollower(findShrink)},

	{"CL-Records", "No segment outlives retention.ms or retention.bytes.",
		eachReplica(findRetention)},
	{"CL-Records", "A log that is due is compacted.", eachReplica(findCompaction)},
	{"CL-Records", "Producer state expires after producer.id.expiration.ms.",
		eachReplica(findExpiredProducers)},
	{"CL-Files", "The files of deleted segments, replicas and shards are removed, and so are " +
		"temporary files.", eachNode(findFiles)},
	{"CL-Metadata", "Replaced metadata snapshots and expired delegation tokens are removed.",
		eachNode(findMetadataLeftovers)},

	{"GL-CoordinatorLoads", "The leader of an internal partition loads its coordinator.",
		eachReplica(findUnloaded)},
	{"CL-Transactions", "An open transaction is aborted after its timeout.",
		eachTransaction(findTransactionTimeout)},
	{"CL-Transactions", "A decided transaction gets its markers and completes.",
		eachTransaction(findMarkers)},
	{"CL-Transactions", "A transactional ID expires after transactional.id.expiration.ms.",
		eachTransaction(findExpiredID)},
	{"CL-Transactions", "No partition keeps a transaction open that its coordinator has ended.",
		eachReplica(findHangingTransactions)},
	{"CL-Groups", "A silent member is removed after its session timeout.",
		eachGroup(findSilentMembers)},
	{"CL-Groups", "A rebalance waits for a member no longer than its rebalance timeout.",
		eachGroup(findRebalance)},
	{"CL-Groups", "Expired offsets, the offsets of deleted topics and empty groups are removed.",
		eachGroup(findExpiredOffsets)},
	{"CL-Groups", "Superseded share state is removed, and so is that of deleted topics and groups.",
		eachReplica(findShareState)},

	{"CL-Resources", "An idle connection is closed after connections.max.idle.ms.",
		findIdleConnections},
	{"CL-Resources", "Clients that have exited leave no connection, share session, waiting request " +
		"or record lock, and client.state.max.bytes counts only state that exists.",
		eachNode(findResources)},
}

const (
	// surveyInterval is the time between surveys. It grows while an idle world has no new debts.
	surveyInterval = 250 * time.Millisecond
	// debtSlack is how long an action may take after its timer has fired.
	debtSlack = time.Second
	// settleRounds is the length of the chains of actions that Settle waits for, such as a fencing,
	// the election that it allows, and the load of a coordinator by the new leader.
	settleRounds = 3
)

// debt is an action that is due, or whose timer is running.
type debt struct {
	*obligation
	node *surveyedNode
	// what identifies the action, and changes with any progress.
	what string
	// timer is the longest that any survey has reported, because a running timer may keep an old
	// setting. waited is the healthy time since the debt was found, or since the last failure.
	timer, waited time.Duration
	// found and seen are the times of the first and the last survey that has listed the debt.
	found, seen kafka.Instant
	// blocked is set if something that the action needs has failed before the last survey.
	blocked   bool
	isOverdue bool
	exemption *exempt.Exemption
}

// Obligations checks the obligations in one run.
type Obligations struct {
	run    *harness.Run
	ledger *disturbance.Ledger
	nodes  []*surveyedNode
	debts  []*debt
	// byAction indexes debts by what.
	byAction map[string]*debt
	// last is the latest survey, and interval the time until the next.
	last     *survey
	interval time.Duration
	// lastFoundAt is when a survey last found a new debt.
	lastFoundAt kafka.Instant
	// listsAll makes a survey list all directories.
	listsAll bool
	requests requestLog
	// departedAt is when all clients exited, or kafka.Never.
	departedAt kafka.Instant
}

// WatchObligations checks the obligations for the rest of a run. Call it before the nodes boot.
func WatchObligations(r *harness.Run) *Obligations {
	o := &Obligations{run: r, ledger: r.World.Trace().Disturbances, byAction: map[string]*debt{},
		last: &survey{}, requests: requestLog{activeUntil: map[requester]kafka.Instant{}},
		departedAt: kafka.Never}
	for _, n := range r.Cluster.All {
		o.nodes = append(o.nodes, &surveyedNode{Node: n, doubtedTimeAt: -kafka.Never})
	}
	r.OnBoot(func(n *harness.Node, w *env.World) {
		node := o.node(n.ID)
		node.boot(w)
		// A timer would keep an idle world busy, and the nodes' state changes only in their turns.
		n.AfterTurn(w.Shards.Self(), func() {
			if shards := n.Shards(); len(shards) > 0 {
				node.follow(shards[0].Metadata())
			}
			if r.World.Now().Since(o.last.now) >= o.interval {
				o.takeSurvey()
			}
		})
	})
	r.OnEvent(func(n *harness.Node, e harness.Event) { o.onEvent(o.node(n.ID), e.Kind) })
	return o
}

// takeSurvey updates the debts, and fails the run if one is overdue.
func (o *Obligations) takeSurvey() {
	s := o.newSurvey()
	for i := range obligations {
		s.obligation = &obligations[i]
		s.obligation.find(s)
	}
	s.checkEarlyEnds()
	open := o.debts[:0]
	for _, d := range o.debts {
		if d.seen == s.now {
			d.checkOverdue()
			open = append(open, d)
			continue
		}
		delete(o.byAction, d.what)
		if !d.blocked {
			o.run.Sometimes(dueSite+d.expected, s.hasAbsentNode)
		}
	}
	o.debts = open
	s.previous = nil
	o.last = s
	o.interval = surveyInterval
	if o.run.Healed {
		o.interval = max(surveyInterval, s.now.Since(o.lastFoundAt)/2)
	}
}

// dueSite begins the name of the coverage site that counts the debts of an obligation that have
// ended. It is hit if a node was down or cut off at that time.
const dueSite = "campaign: done while a node is absent: "

// owe reports a debt of the current obligation. lost is the time that faults have taken from the
// action since the previous survey; see survey.together.
func (s *survey) owe(n *surveyedNode, timer, lost time.Duration, format string,
	args ...any) *debt {
	what := n.Name() + " " + fmt.Sprintf(format, args...)
	d := s.byAction[what]
	if d == nil {
		d = &debt{obligation: s.obligation, node: n, what: what, found: s.now, seen: s.now}
		s.byAction[what] = d
		s.debts = append(s.debts, d)
		s.lastFoundAt = s.now
	}
	d.timer = max(d.timer, timer)
	d.waited += max(s.now.Since(d.seen)-lost, 0)
	d.seen = s.now
	d.blocked = lost >= failed
	if d.blocked {
		d.waited = 0
	}
	return d
}

// allow lets a debt become overdue if it is within the bound of an exemption.
func (d *debt) allow(e *exempt.Exemption, withinBound bool) *debt {
	if withinBound {
		d.exemption = e
	}
	return d
}

func (d *debt) checkOverdue() {
	if d.isOverdue || d.waited-debtSlack <= d.timer {
		return
	}
	d.isOverdue = true
	if d.exemption != nil {
		d.exemption.Excuses(d.node.Run, true)
		return
	}
	d.node.Violation(d.rule, d.expected,
		"%s, after %v without a fault on the nodes that this needs; its timer is %v", d.what,
		d.waited.Round(time.Millisecond), d.timer)
}

// Settle runs the world until the current debts, and those that follow from them, have ended or are
// overdue. It skips debts that are blocked, or whose timers have more than patience left. A run
// would otherwise often end before a debt is overdue.
func (o *Obligations) Settle(timeout time.Duration) {
	w := o.run.World
	// Lasting delays can stop the clock of a debt that is not blocked.
	limit := w.Now().Plus(2*timeout + settleRounds*(rejoinTime+debtSlack))
	if o.departedAt != kafka.Never {
		limit = limit.Plus(departureTimeout)
	}
	for range settleRounds {
		if w.Failure() != nil {
			return
		}
		w.RunFor(time.Millisecond)
		o.listsAll = true
		o.takeSurvey()
		o.listsAll = false
		began := w.Now()
		for o.awaitsDebt(began, timeout) && w.Now() < limit && w.Failure() == nil {
			w.RunFor(surveyInterval)
		}
	}
}

func (o *Obligations) awaitsDebt(foundBy kafka.Instant, timeout time.Duration) bool {
	for _, d := range o.debts {
		isNear := d.timer-d.waited <= timeout || d.timer == departureTimeout
		if d.found <= foundBy && !d.blocked && !d.isOverdue && isNear {
			return true
		}
	}
	return false
}
