package consumer

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/kafka"
)

// Leave handles a LeaveGroup from classic members, or from an administrator removing any member. It
// returns one code per member. Errors: UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID.
func (g *Group) Leave(c *Call, leaving []kmsg.LeaveGroupRequestMember) ([]kafka.ErrorCode,
	coordinator.Decision, *Downgrade) {
	codes := make([]kafka.ErrorCode, len(leaving))
	var removed []*member
	for i, identity := range leaving {
		m, f := g.find(identity.MemberID)
		if identity.InstanceID != nil {
			m = g.staticMember(*identity.InstanceID)
			id := identity.MemberID
			// An administrator sends only the instance ID.
			if id == "" && m != nil {
				id = m.id
			}
			f = m.checkInstance(id, *identity.InstanceID)
		}
		if f != nil {
			codes[i] = f.code
			continue
		}
		removed = append(removed, m)
	}
	if len(removed) == 0 {
		return codes, coordinator.Decision{}, nil
	}
	d, downgrade := g.fence(c, distinct(removed))
	return codes, d, downgrade
}
