package checks

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker"
	"odradek/controller"
	machines "odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/sharestate"
	"odradek/core/coordinator/txn"
	txnrecord "odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/replica"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/internal/disturbance"
)

// requester is a group, one of its members, or a transactional ID.
type requester struct{ group, member, transaction string }

// requestLog follows the requests that restart a coordinator's timers or end a transaction.
type requestLog struct {
	// open holds the requests that were pending at the last survey, or were sent since.
	open []openRequest
	// activeUntil is the last survey before which a broker may have handled such a request.
	activeUntil map[requester]kafka.Instant
	// connections holds those that had not ended at the last survey.
	connections []*connection
}

type openRequest struct {
	*call
	from requester
	// lasts is how long the request has an effect even without further ones.
	lasts time.Duration
}

// noteSent records a client's request.
func (l *requestLog) noteSent(one *call) {
	if !slices.Contains(l.connections, one.conn) {
		l.connections = append(l.connections, one.conn)
	}
	open := openRequest{call: one}
	id, isMembership := groupOf(one.request)
	switch q := one.request.(type) {
	case *kmsg.InitProducerIDRequest:
		if q.TransactionalID == nil {
			return
		}
		open.from.transaction = *q.TransactionalID
	case *kmsg.EndTxnRequest:
		open.from.transaction = q.TransactionalID
	case *kmsg.OffsetCommitRequest:
		open.from = requester{group: id, member: q.MemberID}
	case *kmsg.TxnOffsetCommitRequest:
		open.from = requester{group: q.Group, member: q.MemberID}
	case *kmsg.StreamsGroupHeartbeatRequest:
		open.from = requester{group: q.Group, member: q.MemberID}
	default:
		if !isMembership {
			return
		}
		open.from = requester{group: id, member: messageOf(q).member}
	}
	if join, ok := one.request.(*kmsg.JoinGroupRequest); ok && join.MemberID == "" {
		open.lasts = milliseconds(join.SessionTimeoutMillis) // the coordinator reserves a member ID
	}
	l.open = append(l.open, open)
}

// update notes the open requests as active, and drops those that no fault can still delay.
func (l *requestLog) update(now kafka.Instant) {
	l.connections = slices.DeleteFunc(l.connections, func(c *connection) bool { return c.ended })
	l.open = slices.DeleteFunc(l.open, func(one openRequest) bool {
		l.activeUntil[one.from] = max(l.activeUntil[one.from], now.Plus(one.lasts))
		c := one.conn
		if !slices.Contains(c.pending, one.call) || c.node.Had(disturbance.Down, one.sent) {
			return true
		}
		return c.ended && now.Since(one.since)-one.explained().Duration() > 2*harness.LatencyMax
	})
}

// surveyedCoordinator is a loaded coordinator and its partition.
type surveyedCoordinator struct {
	*hostedReplica
	machine machines.Machine
}

// transactionalID is the state of a transactional ID at a coordinator.
type transactionalID struct {
	*txnrecord.Value
	id string
	at *surveyedCoordinator
}

func (s *survey) addCoordinators(n *surveyedNode, shard *broker.Shard) {
	for _, c := range shard.Coordinators() {
		r := n.Replica(c.Topic, c.Partition)
		if r == nil || c.Machine() == nil {
			continue
		}
		at := &surveyedCoordinator{&hostedReplica{r, n, shard}, c.Machine()}
		s.coordinators = append(s.coordinators, at)
		switch machine := at.machine.(type) {
		case *txn.Coordinator:
			for id, v := range machine.Stored() {
				s.transactions = append(s.transactions, transactionalID{v, id, at})
			}
		case *group.Coordinator:
			s.addGroups(at, machine)
		}
	}
}

// coordinatorOn returns the loaded coordinator of a replica, or nil.
func (s *survey) coordinatorOn(r *replica.Replica) *surveyedCoordinator {
	for _, c := range s.coordinators {
		if c.Replica == r {
			return c
		}
	}
	return nil
}

// writing is for an action that writes a record to a leader.
func (s *survey) writing(leader *hostedReplica) time.Duration {
	lost, _ := s.replicating(leader)
	minISR := leader.node.topic(leader.Topic).MinInsyncReplicas
	p := leader.shard.Metadata().Partition(leader.Partition)
	return lost + unless(p != nil && len(p.ISR) >= minISR.For(p.ReplicationFactor()))
}

// coordinating is for an action of a coordinator, whose timers restart when it loads.
func (s *survey) coordinating(c *surveyedCoordinator) time.Duration {
	before := s.previous.coordinatorOn(c.Replica)
	return s.writing(c.hostedReplica) + unless(before != nil && before.machine == c.machine)
}

// seeingAll is for a condition that depends on all coordinators of a topic. It needs every node,
// because a deposed coordinator has outdated state.
func (s *survey) seeingAll(n *surveyedNode, name string) time.Duration {
	topic, loaded := n.view.Image.Topic(name), 0
	for _, c := range s.coordinators {
		if c.Topic == name {
			loaded++
		}
	}
	return s.together(s.nodes...) + unless(topic == nil || loaded == topic.PartitionCount())
}

func findUnloaded(s *survey, r *hostedReplica) {
	if r.Leads() && controller.IsInternal(r.Topic) && s.coordinatorOn(r.Replica) == nil {
		s.owe(r.node, 0, s.together(r.node)+s.intact(r.node, r.Partition),
			"has not loaded the coordinator of %s in epoch %d", r.Log.Dir(), r.Epoch())
	}
}

func eachTransaction(find func(*survey, transactionalID)) func(*survey) {
	return func(s *survey) {
		for _, t := range s.transactions {
			find(s, t)
		}
	}
}

// findTransactionTimeout finds an open transaction. A coordinator that loads one subtracts its age
// by the wall clock from the timeout, and ignores later jumps of that clock.
func findTransactionTimeout(s *survey, t transactionalID) {
	if t.State != txnrecord.Ongoing {
		return
	}
	n, timeout := t.at.node, int64(t.TimeoutMs)
	left := timeout
	if !n.Had(disturbance.ClockJump, n.Booted()+1) && !s.mayDoubtTime(n, 0) {
		left -= min(max(int64(n.Wall()-t.Begun), 0), timeout)
	}
	s.owe(n, timerOf(left), s.coordinating(t.at),
		"has not aborted the transaction of %q that began at time %d with a timeout of %d ms", t.id,
		t.Begun, timeout)
}

// markerTimeout is the timeout of a WriteTxnMarkers request.
const markerTimeout = 3 * time.Second

func findMarkers(s *survey, t transactionalID) {
	if !t.State.Prepared() {
		return
	}
	n, lost := t.at.node, s.coordinating(t.at)
	if len(s.nodes) > 1 {
		lost += s.withController(n) // the coordinator must know the current leaders
	}
	for _, p := range t.Partitions {
		topic := n.view.Image.Topic(p.Topic)
		if topic == nil || topic.Partition(p.Partition) == nil {
			continue
		}
		id := kafka.TopicPartition{Topic: topic.ID, Partition: p.Partition}
		leader := s.replicaOn(topic.Partition(p.Partition).Leader, id)
		if leader != nil && leader.Leads() {
			lost = max(lost, s.together(n, leader.node)+s.writing(leader))
		} else {
			lost = failed
		}
	}
	timer := 2 * n.fetchWait()
	const silences = disturbance.NetworkPartition | disturbance.HalfOpen | disturbance.Delay |
		disturbance.Paused
	for _, other := range s.nodes {
		link := disturbance.Link(n.Index(), other.Index())
		since := s.now.Plus(-markerTimeout)
		if len(s.ledger.During(since, s.now, silences, link, disturbance.Node(other.Index()))) > 0 {
			timer += markerTimeout // as in Kafka, a request to a former leader must time out first
			break
		}
	}
	s.owe(n, timer, lost,
		"has not completed the transaction of %q in state %v and epoch %d", t.id, t.State, t.Epoch)
}

func findExpiredID(s *survey, t transactionalID) {
	n := t.at.node
	lifetime := n.number(config.TransactionalIDExpirationMs)
	if t.State != txnrecord.Ongoing && !t.State.Prepared() && int64(n.Wall()-t.Updated) > lifetime {
		s.owe(n, n.duration(config.TransactionCleanupIntervalMs),
			s.coordinating(t.at)+s.trustedClock(n, timerOf(lifetime)),
			"keeps the transactional ID %q, which is unused since time %d", t.id, t.Updated)
	}
}

// checkEarlyEnds checks the transactions and transactional IDs that have ended since the previous
// survey.
//
// Rule CL-NotEarly: A coordinator aborts a transaction unasked only after its timeout, and deletes
// a transactional ID only after transactional.id.expiration.ms.
func (s *survey) checkEarlyEnds() {
	for _, was := range s.previous.transactions {
		n, c := was.at.node, s.coordinatorOn(was.at.Replica)
		if c == nil || c.machine != was.at.machine {
			continue
		}
		at := slices.IndexFunc(s.transactions,
			func(t transactionalID) bool { return t.at == c && t.id == was.id })
		since, lifetime := was.Updated, n.number(config.TransactionalIDExpirationMs)
		if at >= 0 {
			t := s.transactions[at]
			isAborted := t.State == txnrecord.PrepareAbort || t.State == txnrecord.CompleteAbort
			if was.State != txnrecord.Ongoing || !isAborted || t.Begun != was.Begun ||
				s.requests.activeUntil[requester{transaction: t.id}] == s.now {
				continue
			}
			since, lifetime = was.Begun, int64(was.TimeoutMs)
		}
		age := int64(n.Wall() - since)
		if 0 <= age && age+1 < lifetime && !s.mayDoubtTime(n, 0) &&
			!n.Had(disturbance.ClockJump, s.previous.now.Plus(-timerOf(lifetime))) {
			n.Violation(earlyRule.name, earlyRule.expected,
				"%s ends the state %v of the transactional ID %q after %d of %d ms", n.Name(), was.State,
				was.id, age, lifetime)
		}
	}
}

func hasOpenTransaction(leader *replica.Replica) bool {
	return leader != nil && leader.Log.OpenTransactions() > 0
}

func findHangingTransactions(s *survey, r *hostedReplica) {
	if !r.Leads() || !hasOpenTransaction(r.Replica) {
		return
	}
	for _, p := range r.Log.Producers() {
		isKnown := func(t transactionalID) bool {
			return t.ProducerID == p.ID && (t.State == txnrecord.Ongoing || t.State.Prepared())
		}
		if p.TransactionStart != kafka.NoOffset && !slices.ContainsFunc(s.transactions, isKnown) {
			s.owe(r.node, 0, s.seeingAll(r.node, kafka.TransactionStateTopic),
				"keeps a transaction of producer %d open at offset %d of %s", p.ID, p.TransactionStart,
				r.Log.Dir()).allow(&hangingTransaction, mayHang(s.run.Shape, p.ID))
		}
	}
}

// sharePause is the pause between two passes of the cleaner of share state.
const sharePause = time.Second

func findShareState(s *survey, r *hostedReplica) {
	c := s.coordinatorOn(r.Replica)
	if c == nil || c.Topic != kafka.ShareGroupStateTopic {
		return
	}
	n, machine := r.node, c.machine.(*sharestate.Coordinator)
	timer := 2 * (n.duration(config.SharePruneIntervalMs) + sharePause)
	for _, key := range machine.Keys() {
		exists := func(g *surveyedGroup) bool { return g.id == key.Group }
		if n.view.Image.Partition(key.Partition) == nil {
			s.owe(n, timer, s.coordinating(c), "keeps share state of %q for a deleted topic", key.Group)
		} else if !slices.ContainsFunc(s.groups, exists) {
			s.owe(n, timer, s.coordinating(c)+s.seeingAll(n, kafka.ConsumerOffsetsTopic),
				"keeps share state of the deleted group %q", key.Group)
		}
	}
	if machine.Redundant() > 0 {
		s.owe(n, timer, s.coordinating(c), "keeps superseded records in %s, which ends at offset %d",
			r.Log.Dir(), r.Log.LogEndOffset())
	}
}
