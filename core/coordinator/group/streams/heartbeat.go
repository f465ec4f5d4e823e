package streams

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert"
	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/kafka"
)

// step holds the inputs of one operation on the group and collects the records that it writes.
type step struct {
	*Call
	g *Group
	resolved
	records []record.Record
	// replaced is the former member ID of a static member that rejoins under a new one, or "".
	replaced string
}

func (s *step) write(records ...record.Record) { s.records = append(s.records, records...) }

// Heartbeat handles a request that has passed Validate. It returns the records to write and the
// response, which is a *MissingTopics if the broker must create internal topics.
func (g *Group) Heartbeat(c *Call,
	q *kmsg.StreamsGroupHeartbeatRequest) ([]record.Record, kmsg.Response) {
	s := &step{Call: c, g: g}
	handle := s.heartbeat
	if kafka.MemberEpoch(q.MemberEpoch) < kafka.JoinEpoch {
		handle = s.leave
	}
	response, rejection := handle(q)
	if rejection != nil {
		return nil, rejection.Response()
	}
	if q.ShutdownApplication && g.shutdownBy == "" {
		g.shutdownBy = q.MemberID
		c.Log.Warn("streams group member requested an application shutdown", "group", g.id,
			"member", q.MemberID)
	}
	if s.layout != nil && len(s.layout.Missing) > 0 {
		return s.records, &MissingTopics{response, s.layout.Missing}
	}
	return s.records, response
}

func (s *step) heartbeat(q *kmsg.StreamsGroupHeartbeatRequest) (
	*kmsg.StreamsGroupHeartbeatResponse, *Rejection) {
	g, owned := s.g, reportedTasks(q)
	before, r := s.admit(q, owned)
	if r != nil {
		return nil, r
	}
	m := before.updated(s.Client, q)
	changed := !m.hasMetadata || !sameValue(g.metadataRecord(before), g.metadataRecord(m))
	if s.replaced != "" {
		s.write(g.memberTombstones(s.replaced)...)
		s.write(g.metadataRecord(m), g.targetRecord(m.id, m.target))
	} else if changed {
		s.write(g.metadataRecord(m))
	}
	if r := s.useTopology(q); r != nil {
		return nil, r
	}
	if r := s.checkTasks(m, q); r != nil {
		return nil, r
	}

	g.recordProgress(q)
	epoch := s.updateEpoch(changed && (q.InstanceID == nil || m.affectsAssignment(before)))
	if g.Empty() {
		g.timers.startInitialDelay(s.Call)
	}
	targetEpoch, delay := g.assignmentEpoch(), s.assignmentDelay(epoch)
	if targetEpoch < epoch && delay == "" {
		targetEpoch = epoch
		s.assign(epoch, m)
	}
	m.current = s.reconcile(m, targetEpoch, owned)
	advanced := !m.current.equal(&before.current)
	if advanced {
		s.write(g.currentRecord(m))
	}
	g.timers.renew(s.Call, m, advanced)

	response := newResponse()
	response.MemberID, response.MemberEpoch = m.id, int32(m.epoch)
	response.HeartbeatIntervalMillis = int32(s.Settings.HeartbeatInterval.Milliseconds())
	response.TaskOffsetIntervalMillis = int32(s.Settings.TaskOffsetInterval.Milliseconds())
	response.AcceptableRecoveryLag = s.Settings.AcceptableRecoveryLag
	response.TopologyDescriptionRequired = s.solicitDescription(q, m)
	s.addStatus(response, q, m, delay)
	reassigned := q.Topology != nil || !m.assigned.Equal(before.assigned)
	// If the reported tasks differ from the assigned ones, the member may have missed a response.
	if reassigned || owned != nil && !owned.Equal(m.assigned) {
		response.ActiveTasks, response.StandbyTasks = m.assigned.Active.Wire(), m.assigned.Standby.Wire()
		response.WarmupTasks = []kmsg.TaskIDs{}
	}
	s.addEndpoints(response, q, m,
		m.endpoint() != before.endpoint() || reassigned && m.metadata.UserEndpoint != nil)
	return response, nil
}

// reportedTasks returns the tasks that a member claims to own, or nil if it does not report them.
func reportedTasks(q *kmsg.StreamsGroupHeartbeatRequest) *topology.Assignment {
	if q.ActiveTasks == nil {
		return nil
	}
	return &topology.Assignment{Active: topology.TasksFromWire(q.ActiveTasks),
		Standby: topology.TasksFromWire(q.StandbyTasks)}
}

// useTopology resolves the group's topology. The first member's topology becomes the group's.
func (s *step) useTopology(q *kmsg.StreamsGroupHeartbeatRequest) *Rejection {
	t, sent := s.g.topology, (*record.StreamsGroupTopologyValue)(q.Topology)
	if t == nil {
		// Copy the topology by encoding and parsing it. This drops unknown tagged fields, which point
		// into the request's buffer.
		r := &record.StreamsGroupTopology{GroupID: s.g.id, Value: sent}
		parsed, err := record.Parse(r.AppendKey(nil), r.AppendValue(nil))
		assert.That(err == nil, "an encoded topology can be parsed")
		s.write(parsed)
		t = topology.New(parsed.(*record.StreamsGroupTopology).Value)
	} else if sent != nil && sent.Epoch >= t.Epoch && !t.Equal(sent) {
		return invalid("Topology updates are not supported yet.")
	}
	s.resolved = s.g.resolve(t, s.Topics)
	if p := s.layout.Problem; p != nil && p.Status == topology.Invalid {
		return &Rejection{kafka.ErrStreamsInvalidTopology, p.Detail}
	}
	return nil
}

// checkTasks rejects reported tasks that do not exist, unless the member still owns them. A member
// can own such a task after a topic is recreated with fewer partitions.
func (s *step) checkTasks(m *member, q *kmsg.StreamsGroupHeartbeatRequest) *Rejection {
	if !s.layout.Ready() {
		return nil
	}
	for _, entry := range slices.Concat(q.ActiveTasks, q.StandbyTasks, q.WarmupTasks) {
		count, found := s.layout.TaskCounts[entry.SubtopologyID]
		if !found {
			return unknownSubtopology(entry.SubtopologyID)
		}
		for _, p := range entry.Partitions {
			id := topology.TaskID{Subtopology: entry.SubtopologyID, Partition: p}
			if !s.layout.Has(id) && !m.assigned.Has(id) && !m.revoking.Has(id) {
				return reject(kafka.ErrInvalidRequest, "Task %d for subtopology %s is invalid. "+
					"Number of tasks for this subtopology: %d", p, id.Subtopology, count)
			}
		}
	}
	return nil
}
