package share

import (
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// memberIDLengthMax is the length of a UUID in text form.
const memberIDLengthMax = 36

// ValidateHeartbeat runs the checks that do not depend on the group.
func ValidateHeartbeat(q *kmsg.ShareGroupHeartbeatRequest) *Rejection {
	epoch := kafka.MemberEpoch(q.MemberEpoch)
	switch {
	case q.MemberID == "" || utf8.RuneCountInString(q.MemberID) > memberIDLengthMax:
		return &Rejection{Code: kafka.ErrInvalidRequest}
	case strings.TrimSpace(q.MemberID) == "":
		return reject(kafka.ErrInvalidRequest, "MemberId can't be empty.")
	case strings.TrimSpace(q.GroupID) == "":
		return reject(kafka.ErrInvalidRequest, "GroupId can't be empty.")
	case q.RackID != nil && strings.TrimSpace(*q.RackID) == "":
		return reject(kafka.ErrInvalidRequest, "RackId can't be empty.")
	case epoch == kafka.JoinEpoch && len(q.SubscribedTopicNames) == 0:
		return reject(kafka.ErrInvalidRequest, "SubscribedTopicNames must be set in first request.")
	case epoch < kafka.LeaveEpoch:
		return reject(kafka.ErrInvalidRequest, "MemberEpoch is invalid.")
	}
	return nil
}

// admit checks a heartbeat's member ID and epoch against the group.
func (g *Group) admit(c *Call, id string, epoch kafka.MemberEpoch) *Rejection {
	const rejoin = "The member must abandon all its partitions and rejoin."
	known, leaves, current := g.members.Has(id), epoch == kafka.LeaveEpoch, g.currentOf(id)
	switch {
	case !g.Exists() && leaves:
		return g.notFound()
	case !g.Exists() && epoch != kafka.JoinEpoch:
		return reject(kafka.ErrGroupIDNotFound, "Share group %s not found.", g.id)
	case !known && !leaves && g.members.Len() >= c.Settings.MaxSize:
		return reject(kafka.ErrGroupMaxSizeReached,
			"The share group has reached its maximum capacity of %d members.", c.Settings.MaxSize)
	case epoch == kafka.JoinEpoch:
		return nil
	case !known:
		return reject(kafka.ErrUnknownMemberID, "Member %s is not a member of group %s.", id, g.id)
	case epoch > current.MemberEpoch:
		return reject(kafka.ErrFencedMemberEpoch, "The share group member has a greater member epoch "+
			"(%d) than the one known by the group coordinator (%d). "+rejoin, epoch, current.MemberEpoch)
	case !leaves && epoch != current.MemberEpoch && epoch != current.PreviousMemberEpoch:
		return reject(kafka.ErrFencedMemberEpoch, "The share group member has a smaller member epoch "+
			"(%d) than the one known by the group coordinator (%d), and it does not match the previous "+
			"member epoch (%d). "+rejoin, epoch, current.MemberEpoch, current.PreviousMemberEpoch)
	}
	return nil
}

func (g *Group) notFound() *Rejection {
	return reject(kafka.ErrGroupIDNotFound, "Group %s not found.", g.id)
}
