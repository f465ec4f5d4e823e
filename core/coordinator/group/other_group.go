package group

import (
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// applyOther notes that there is a group of a type that this broker does not have, or that it is
// gone. Kafka may have left some in the log, and may take the log back. It then refuses to load
// the partition, and with it all other groups there, if one id has records of two types; and the
// tombstone of a classic group ends a group of any type. So nothing is written here that makes,
// or ends, a group of such an id.
func (c *Coordinator) applyOther(r *record.OtherGroup) {
	if r.Gone() {
		delete(c.others, r.Group)
		return
	}
	c.others[r.Group] = Type(r.Type)
}

// isOther reports whether an id is that of a group of another type. There may be a classic group
// in its place, which has the offsets of a streams group.
func (c *Coordinator) isOther(id string) bool { return c.others[id] != "" }

// mayDelete tells whether a group is there and may be deleted.
func (c *Coordinator) mayDelete(id string) kafka.ErrorCode {
	g := c.group(id)
	if g == nil || c.isOther(id) {
		return kafka.ErrGroupIDNotFound
	}
	return g.MayDelete()
}
