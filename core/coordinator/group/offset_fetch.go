package group

import (
	"odradek/core/coordinator/group/offset"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// offsetFetch handles an OffsetFetch for one group or, from version 8, several.
func (c *Coordinator) offsetFetch(s *Step, q *kmsg.OffsetFetchRequest) {
	var groups []kmsg.OffsetFetchResponseGroup
	fetches := offset.Fetches(q)
	for i := range fetches {
		c.options.Pace.Work(1)
		fetch := &fetches[i]
		code := kafka.None
		if g := c.group(fetch.Group); g != nil {
			code = g.MayFetch(fetch.MemberID, kafka.MemberEpoch(fetch.MemberEpoch))
		}
		if code != kafka.None {
			groups = append(groups, offset.RejectFetch(q.Version, fetch, code))
			continue
		}
		groups = append(groups, c.offsets.Fetch(s.Topics, q.Version, fetch, q.RequireStable))
	}
	s.respond(offset.FetchResponse(q.Version, groups))
}
