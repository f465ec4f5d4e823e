package streams

import (
	"iter"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// Limits on the memory of topology descriptions. A node of a topology takes about 200 bytes.
const (
	descriptionBytesMax = 1 << 20
	// descriptionsBytesMax applies to all groups of one __consumer_offsets partition.
	descriptionsBytesMax = 4 << 20
)

// The values of TopologyDescriptionStatus, if the client has requested the description.
const (
	descriptionNotStored = 1
	descriptionAvailable = 3
)

// description is the processor graph that a member has sent for display (KIP-1331). It is never
// written to the log: a new coordinator requests it again.
//
// A redeployment can change the processors and keep the topology epoch. A description therefore
// counts as current only while its author is a member. After that it is shown until another member
// has replaced it.
type description struct {
	// graph is nil if there is none. bytes is its approximate size in memory.
	graph  *processorGraph
	bytes  int
	author string
	// requestedFrom is the member from which the description was last requested. It has until retryAt
	// to send it.
	requestedFrom string
	retryAt       kafka.Instant
}

// solicitDescription decides whether to request the description from the sender of a heartbeat.
func (s *step) solicitDescription(q *kmsg.StreamsGroupHeartbeatRequest, m *member) bool {
	d, members := &s.g.description, s.g.members
	if q.Topology != nil && m.id == d.author { // a joining member may run another program
		d.author = ""
	}
	if q.Version < 1 || m.metadata.TopologyEpoch != s.topology.Epoch {
		return false
	}
	present := func(id string) bool { return members.Has(id) && id != s.replaced }
	if present(d.author) || present(d.requestedFrom) && s.Now < d.retryAt {
		return false
	}
	d.requestedFrom, d.retryAt = m.id, s.Now.Plus(s.Settings.SessionTimeout)
	return true
}

// ValidateUpdate performs the checks of a description update that do not depend on its group.
func ValidateUpdate(q *kmsg.StreamsGroupTopologyDescriptionUpdateRequest) *Rejection {
	switch {
	case strings.TrimSpace(q.MemberID) == "":
		return invalid("MemberId can't be empty.")
	case strings.TrimSpace(q.Group) == "":
		return invalid("GroupId can't be empty.")
	}
	return nil
}

// UpdateDescription handles a request that has passed ValidateUpdate, and returns nil on success.
// all yields the streams groups of the coordinator, which share a memory limit.
func (g *Group) UpdateDescription(c *Call, q *kmsg.StreamsGroupTopologyDescriptionUpdateRequest,
	all iter.Seq[*Group]) *Rejection {
	switch {
	case !g.members.Has(q.MemberID) || g.topology == nil:
		return g.unknownMember(q.MemberID)
	case q.TopologyEpoch != g.topology.Epoch:
		return reject(kafka.ErrInvalidRequest, "Topology epoch %d does not match the group's current "+
			"topology epoch %d.", q.TopologyEpoch, g.topology.Epoch)
	}
	sent, bytes, problem := copyGraph(&q.TopologyDescription)
	if problem != "" {
		return invalid(problem)
	}
	// Drop the old graph even if the new one does not fit, because it may be outdated.
	d, failed := &g.description, kafka.ErrStreamsTopologyDescriptionUpdateFailed
	d.graph, d.bytes, d.author = nil, 0, ""
	var r *Rejection
	switch {
	case bytes > descriptionBytesMax:
		d.author = q.MemberID // a retry cannot succeed
		r = reject(failed, "The topology description takes %d bytes, and the limit is %d.", bytes,
			descriptionBytesMax)
	case !reserveDescription(all, bytes):
		r = reject(failed, "The topology descriptions of the running applications on this partition "+
			"of %s would exceed %d bytes.", kafka.ConsumerOffsetsTopic, descriptionsBytesMax)
	default:
		*d = description{graph: sent, bytes: bytes, author: q.MemberID}
		return nil
	}
	c.Log.Warn("cannot store the topology description of a streams group", "group", g.id,
		"error", r.Message, "remedy", "the application is unaffected; set "+
			"topology.description.push.enabled=false in it to stop this warning")
	return r
}

// reserveDescription reports whether another description fits. If necessary, it drops those of
// empty groups.
func reserveDescription(all iter.Seq[*Group], bytes int) bool {
	for g := range all {
		bytes += g.description.bytes
	}
	for g := range all {
		if bytes > descriptionsBytesMax && g.Empty() {
			bytes -= g.description.bytes
			g.description = description{}
		}
	}
	return bytes <= descriptionsBytesMax
}

// AddDescription adds the topology description and its status to the result of Describe.
func (g *Group) AddDescription(d *kmsg.StreamsGroupDescribeResponseGroup) {
	d.TopologyDescription, d.TopologyDescriptionStatus = g.description.graph, descriptionAvailable
	if d.TopologyDescription == nil {
		d.TopologyDescriptionStatus = descriptionNotStored
	}
}
