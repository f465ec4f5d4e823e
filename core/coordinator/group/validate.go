package group

import (
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/classic"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// acceptable checks a request as far as no group is needed for it. Its strings can be written:
// package wire lets none pass that is longer than a record's may be.
func (c *Coordinator) acceptable(from coordinator.Client, q kmsg.Request) kafka.ErrorCode {
	switch q := q.(type) {
	case *kmsg.JoinGroupRequest:
		return c.acceptableJoin(from, q)
	case *kmsg.SyncGroupRequest:
		if q.Version >= 5 && (q.ProtocolType == nil || q.Protocol == nil) {
			return kafka.ErrInconsistentGroupProtocol
		}
		return groupNamed(q.Group)
	case *kmsg.HeartbeatRequest:
		return groupNamed(q.Group)
	case *kmsg.LeaveGroupRequest:
		return groupNamed(q.Group)
	case *kmsg.OffsetDeleteRequest:
		return groupNamed(q.Group)
	case *kmsg.TxnOffsetCommitRequest:
		return groupNamed(q.Group)
	}
	return kafka.None
}

// groupNamed checks a group id. That of offsets alone may be empty: clients that name no
// group have always been able to commit.
func groupNamed(id string) kafka.ErrorCode {
	if id == "" {
		return kafka.ErrInvalidGroupID
	}
	return kafka.None
}

// acceptableJoin checks a JoinGroup. What is made of its strings must fit into a record, too.
func (c *Coordinator) acceptableJoin(from coordinator.Client,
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
