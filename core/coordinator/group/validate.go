package group

import (
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/classic"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// validate performs the checks that need no group state. Package wire has already rejected strings
// that are too long for a record.
func (c *Coordinator) validate(from coordinator.Client, q kmsg.Request) kafka.ErrorCode {
	switch q := q.(type) {
	case *kmsg.JoinGroupRequest:
		return c.validateJoin(from, q)
	case *kmsg.SyncGroupRequest:
		if q.Version >= 5 && (q.ProtocolType == nil || q.Protocol == nil) {
			return kafka.ErrInconsistentGroupProtocol
		}
		return requireGroupID(q.Group)
	case *kmsg.HeartbeatRequest:
		return requireGroupID(q.Group)
	case *kmsg.LeaveGroupRequest:
		return requireGroupID(q.Group)
	case *kmsg.OffsetDeleteRequest:
		return requireGroupID(q.Group)
	case *kmsg.TxnOffsetCommitRequest:
		return requireGroupID(q.Group)
	}
	return kafka.None
}

// requireGroupID rejects an empty group ID. OffsetCommit and OffsetFetch skip this check, because
// clients have always been able to commit without a group ID.
func requireGroupID(id string) kafka.ErrorCode {
	if id == "" {
		return kafka.ErrInvalidGroupID
	}
	return kafka.None
}

// validateJoin validates a JoinGroup, including that the generated member ID fits in a record.
func (c *Coordinator) validateJoin(from coordinator.Client,
	q *kmsg.JoinGroupRequest) kafka.ErrorCode {
	if q.Group == "" {
		return kafka.ErrInvalidGroupID
	}
	settings := c.options.Settings().Classic
	if q.SessionTimeoutMillis < settings.GroupMinSessionTimeoutMs ||
		q.SessionTimeoutMillis > settings.GroupMaxSessionTimeoutMs {
		return kafka.ErrInvalidSessionTimeout
	}
	name := from.ID
	if q.InstanceID != nil {
		name = *q.InstanceID
	}
	if len(name)+classic.MemberIDSuffixBytes > record.StringBytesMax {
		return kafka.ErrInvalidRequest
	}
	if g, ok := c.streams(q.Group); ok && !g.Empty() || c.ShareGroup(q.Group) != nil {
		return kafka.ErrInconsistentGroupProtocol
	}
	return kafka.None
}
