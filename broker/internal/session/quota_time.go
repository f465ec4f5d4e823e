package session

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/authorize"
	"odradek/core/acl"
	"odradek/core/quota"
	"odradek/core/task"
	"odradek/core/wire"
)

// request_percentage limits the shard time that a client uses (KIP-124): for receiving a request,
// running its handler, and running the parts of a Produce or Fetch (legs) that belong to other
// shards. Waiting is not counted. The clock is read only for clients with this quota.

// requestOverhead is charged for each request in addition to the measured time. It approximates the
// work that a shard amortizes over many requests: system calls, commits and coordinator batches.
const requestOverhead = 5 * time.Microsecond

// startTiming starts timing a request, and reports whether the caller has a request quota.
func (s *Session) startTiming(r *RawRequest) bool {
	if s.isSettingUp(r.Header.Key) {
		return false
	}
	if s.ControllerListener && s.MayActAsNode() || s.Bucket(quota.RequestTime, r.Caller) == nil {
		return false
	}
	r.TimeQuota = s.quota.bindings[quota.RequestTime].limit
	s.quota.timing, s.quota.timingSince = true, s.server.World.Precise()
	return true
}

// isSettingUp reports whether a request is part of connection setup or authentication. These are
// exempt, because the sender may be a node that is not identified yet.
func (s *Session) isSettingUp(key int16) bool {
	if s.auth != nil {
		return s.auth.state != authenticated ||
			key == wire.KeySASLHandshake && s.server.World.Loop.Now() >= s.auth.renewable
	}
	return key == wire.KeyAPIVersions && s.next == 0
}

// stopTiming charges the time since startTiming. Further calls have no effect.
func (q *sessionQuota) stopTiming() {
	if !q.timing {
		return
	}
	q.timing = false
	spent := q.session.server.World.Precise().Since(q.timingSince) + requestOverhead
	q.session.Charge(q.bindings[quota.RequestTime].bucket, int64(spent))
}

// ExemptNode exempts a request from the request quota if it claims to come from another broker
// (claimed) and the caller has the CLUSTER_ACTION permission.
func (s *Session) ExemptNode(r *RawRequest, claimed bool) {
	if r.TimeQuota != nil && claimed && s.MayActAsNode() {
		r.TimeQuota, s.quota.timing = nil, false
	}
}

// handleTimed calls handleAuthorized and, unless timed is nil, charges its running time to the
// request quota.
func (s *Server) handleTimed(t *task.Task, q *Request, handle Handler,
	timed *quota.Limit) (response kmsg.Response) {
	if timed == nil {
		return s.handleAuthorized(t, q, handle)
	}
	spent := t.Timed(s.World.Precise, func() { response = s.handleAuthorized(t, q, handle) })
	if b := q.Session.Bucket(quota.RequestTime, q.Caller); b != nil {
		q.Session.Charge(b, int64(spent))
	}
	return response
}

// isInterBroker reports whether a request claims to come from another broker.
func isInterBroker(body kmsg.Request) bool {
	switch q := body.(type) {
	case *kmsg.WriteTxnMarkersRequest,
		*kmsg.InitializeShareGroupStateRequest, *kmsg.ReadShareGroupStateRequest,
		*kmsg.WriteShareGroupStateRequest, *kmsg.DeleteShareGroupStateRequest,
		*kmsg.ReadShareGroupStateSummaryRequest:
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

// MayActAsNode reports whether the caller has the CLUSTER_ACTION permission.
func (s *Session) MayActAsNode() bool {
	server, action := s.server, authorize.OnCluster(acl.ClusterAction)
	if server.Node.Authorization == nil ||
		s.permissions.Granted(s.Caller,
			server.access.ACLImage(s.ControllerListener).Provenance().LastOffset, action) {
		return true
	}
	authorizer := server.access.Authorizer(s.ControllerListener)
	subject := acl.NewSubject(s.Caller.Principal, s.Caller.Host)
	return authorizer.Authorize(&subject, action).Allowed
}
