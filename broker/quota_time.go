package broker

import (
	"time"

	"odradek/broker/authorize"
	"odradek/core/acl"
	"odradek/core/quota"
	"odradek/core/task"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// request_percentage limits the time that shards work for a client (KIP-124): on taking a request
// in, in its handler, and on the legs of a Produce or Fetch on other shards. Waiting is not
// counted. The clock is read only for clients that have this quota.

// requestOverhead is charged for each request on top of what is measured. It stands for the work
// that a shard does for many requests together: system calls, commits, coordinators' batches.
const requestOverhead = 5 * time.Microsecond

// startTiming begins to count a request's time, and reports whether the caller has a quota for it.
func (s *session) startTiming(r *heldRequest) bool {
	if s.isSettingUp(r.header.Key) {
		return false
	}
	if s.peers && s.mayActAsNode() || s.bucket(quota.RequestTime, r.caller) == nil {
		return false
	}
	r.timed = s.quota.bindings[quota.RequestTime].limit
	s.quota.timing, s.quota.timingSince = true, s.shard.world.Precise()
	return true
}

// isSettingUp reports whether a request is part of opening a connection or of a login. Nodes send
// these too, and whose they are may not be known yet.
func (s *session) isSettingUp(key int16) bool {
	if s.login != nil {
		return s.login.state != loggedIn ||
			key == wire.KeySASLHandshake && s.shard.world.Loop.Now() >= s.login.renewable
	}
	return key == wire.KeyAPIVersions && s.next == 0
}

// stopTiming charges the time since startTiming, unless that was done already.
func (q *sessionQuota) stopTiming() {
	if !q.timing {
		return
	}
	q.timing = false
	spent := q.session.shard.world.Precise().Since(q.timingSince) + requestOverhead
	q.session.charge(q.bindings[quota.RequestTime].bucket, int64(spent))
}

// exemptNode undoes startTiming for a request that rightly claims to be another node's.
func (s *session) exemptNode(r *heldRequest, claimed bool) {
	if r.timed != nil && claimed && s.mayActAsNode() {
		r.timed, s.quota.timing = nil, false
	}
}

// answerTimed is answerAuthorized that charges the time it runs, unless timed is nil.
func (s *Shard) answerTimed(t *task.Task, q *request, answer handler,
	timed *quota.Limit) (response kmsg.Response) {
	if timed == nil {
		return s.answerAuthorized(t, q, answer)
	}
	spent := t.Timed(s.world.Precise, func() { response = s.answerAuthorized(t, q, answer) })
	if b := q.session.bucket(quota.RequestTime, q.caller); b != nil {
		q.session.charge(b, int64(spent))
	}
	return response
}

// isInterBroker reports whether a request claims to come from another broker.
func isInterBroker(body kmsg.Request) bool {
	switch q := body.(type) {
	case *kmsg.WriteTxnMarkersRequest:
		return true
	case *kmsg.AddPartitionsToTxnRequest:
		return q.Version >= 4
	case *kmsg.ListOffsetsRequest:
		return q.ReplicaID >= 0
	case *kmsg.OffsetForLeaderEpochRequest:
		return q.ReplicaID >= 0
	}
	return false
}

// mayActAsNode reports whether a caller that claims to be another node is believed.
func (s *session) mayActAsNode() bool {
	shard, action := s.shard, authorize.OnCluster(acl.ClusterAction)
	if shard.node.Authorization == nil ||
		s.rights.Granted(s.caller, shard.aclImage(s.peers).Provenance().LastOffset, action) {
		return true
	}
	authorizer, who := shard.authorizer(s.peers), acl.NewSubject(s.caller.Principal, s.caller.Host)
	return authorizer.Authorize(&who, action).Allowed
}

// beginLeg does this shard's part of another shard's request, and charges the time to limit unless
// that is nil.
func (s *Shard) beginLeg(leg interface{ begin(*Shard) }, limit *quota.Limit) {
	if limit == nil {
		leg.begin(s)
		return
	}
	began := s.world.Precise()
	leg.begin(s)
	s.chargeQuota(s.bucketOf(limit), int64(s.world.Precise().Since(began)))
}
