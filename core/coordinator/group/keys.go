package group

import (
	"encoding/binary"

	"odradek/core/coordinator/group/record"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// KeyOf returns the ID of the group that a request can change, or "" if it changes none or several.
// The runtime keeps the requests of one group in order.
func (c *Coordinator) KeyOf(q kmsg.Request) string {
	switch q := q.(type) {
	case *kmsg.OffsetCommitRequest:
		return q.Group
	case *kmsg.TxnOffsetCommitRequest:
		return q.Group
	case *kmsg.OffsetDeleteRequest:
		return q.Group
	case *kmsg.JoinGroupRequest:
		return q.Group
	case *kmsg.SyncGroupRequest:
		return q.Group
	case *kmsg.HeartbeatRequest:
		return q.Group
	case *kmsg.LeaveGroupRequest:
		return q.Group
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return q.Group
	case *kmsg.ShareGroupHeartbeatRequest:
		return q.GroupID
	case *kmsg.StreamsGroupHeartbeatRequest:
		return q.Group
	case *kmsg.StreamsGroupTopologyDescriptionUpdateRequest:
		return q.Group
	}
	return ""
}

// UnitOf returns a record's group, and whether it is valid without the rest of its decision.
// The other consecutive records of one group must be written atomically: part of a rebalance could
// give a partition to two members.
func (c *Coordinator) UnitOf(r record.Record) (id string, independent bool) {
	if r, ok := r.(*record.OffsetCommit); ok {
		return r.Group, !r.Legacy // see offset.Store.WriteTombstone
	}
	// Every key starts with the record type and the group ID.
	key := r.AppendKey(nil)
	return string(key[4:][:binary.BigEndian.Uint16(key[2:])]), false
}
