package fetch

import (
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/wire"
	"odradek/replica/partitions"
	"odradek/replica/replication"
)

// authorize checks a consumer's permission on the topic, or a follower's on the cluster. found is
// the result of the topic lookup, which is returned if access is allowed.
func (f *fetch) authorize(route *partitions.TopicRoute, name []byte,
	found kafka.ErrorCode) kafka.ErrorCode {
	s := f.ticket.Session
	if f.request.ReplicaID == replication.RepairReplicaID && s.MayActAsNode() {
		return found
	}
	if f.request.ReplicaID < 0 {
		return s.AuthorizeTopic(wire.KeyFetch, route.Name(), name, found)
	}
	if !s.Authorize(wire.KeyFetch, acl.Cluster, acl.ClusterName) {
		return kafka.ErrTopicAuthorizationFailed
	}
	return found
}

// reauthorize applies ACL changes made while the fetch waited. Otherwise a client could choose a
// long max_wait and read records written after its access was revoked.
func (f *fetch) reauthorize(r runner) {
	if f.authorizedAt == f.handler.Image.Provenance().LastOffset {
		return
	}
	for i := range f.entries {
		r.pace(1)
		e := &f.entries[i]
		if e.id.Topic.IsZero() {
			continue // already rejected
		}
		route := f.handler.partitions.TopicByID(e.id.Topic)
		if code := f.authorize(route, f.names[i].topic, kafka.None); code != kafka.None {
			e.outcome.drop()
			e.outcome = failedFetch(code)
			e.outcome.unread = true
		}
	}
}
