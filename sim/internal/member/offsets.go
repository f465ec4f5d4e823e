package member

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/jepsen/check/groups"
	"odradek/sim/chance"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The lowest versions of OffsetCommit and OffsetFetch that the member uses, and the versions that
// add instance IDs, member epochs, multiple groups and topic IDs.
const (
	commitMin       = 2
	commitInstances = 7
	commitEpochs    = 9
	commitIDs       = 10
	fetchMin        = 1
	fetchGroups     = 8
	fetchIDs        = 10
)

// CommitAll commits the position of every started claim.
func (m *Member) CommitAll(t *task.Task, op *chance.Stream) {
	m.commit(t, op, m.claims)
}

// CommitTwice commits all claims on one connection and then, without waiting for the response,
// again on a second connection. The first commit may arrive last.
func (m *Member) CommitTwice(t *task.Task, op *chance.Stream) {
	if m.dead || m.epoch == 0 || !m.connect(t, op) {
		return
	}
	if first := m.sendCommit(op, m.epoch, m.positions(m.claims)); first != nil {
		old := m.conn
		m.conn = nil
		m.CommitAll(t, op)
		response, err := first.call.Await(t, t.Now().Plus(client.RequestTimeout))
		old.Close()
		if err == nil {
			m.handleCommitResponse(t, first, response)
		}
	}
}

// CommitPast commits the last position of a random partition that the member no longer owns.
func (m *Member) CommitPast(t *task.Task, op *chance.Stream) {
	if len(m.past) == 0 {
		return
	}
	one := m.past[op.Below(uint64(len(m.past)))]
	if m.claimed(one.partition()) != nil {
		return
	}
	m.commit(t, op, []*Claim{&one})
}

// CommitStale commits with the previous epoch, like a thread that started before a rebalance. The
// member does not act on the response.
func (m *Member) CommitStale(t *task.Task, op *chance.Stream) {
	positions := m.positions(m.claims)
	if m.dead || m.previousEpoch == 0 || len(positions) == 0 || !m.connect(t, op) {
		return
	}
	c := m.sendCommit(op, m.previousEpoch, positions)
	response := m.conn.Await(t, c.call, 0)
	if response == nil {
		m.disconnect()
		return
	}
	m.recordCommitResponse(c, response.(*kmsg.OffsetCommitResponse))
}

// commit commits the positions of some claims and waits for the response.
func (m *Member) commit(t *task.Task, op *chance.Stream, claims []*Claim) {
	positions := m.positions(claims)
	if len(positions) == 0 || m.dead || m.epoch == 0 || !m.connect(t, op) {
		return
	}
	c := m.sendCommit(op, m.epoch, positions)
	response := m.conn.Await(t, c.call, 0)
	if response == nil {
		m.disconnect()
		return
	}
	m.handleCommitResponse(t, c, response)
}

// positions returns the claims that have started, and so have an offset to commit.
func (m *Member) positions(claims []*Claim) []*Claim {
	var all []*Claim
	for _, c := range claims {
		if c.Started {
			all = append(all, c)
		}
	}
	return all
}

// pendingCommit is an in-flight OffsetCommit.
type pendingCommit struct {
	call    *client.Call
	claims  []*Claim
	indices []int // index in Record.Commits of each claim's commit
}

// sendCommit sends a commit and adds it to the history, since it may take effect from now on.
func (m *Member) sendCommit(op *chance.Stream, epoch groups.Epoch,
	positions []*Claim) *pendingCommit {
	if len(positions) == 0 {
		return nil
	}
	low := int16(commitMin)
	if m.Instance != "" {
		low = commitInstances
	}
	if m.Protocol == Consumer {
		low = commitEpochs
	}
	request := kmsg.NewPtrOffsetCommitRequest()
	request.SetVersion(between(op, low, commitIDs))
	request.Group, request.MemberID, request.InstanceID = string(m.Group), string(m.id), m.instance()
	request.Generation = int32(epoch)
	c := &pendingCommit{claims: positions}
	for _, claim := range positions {
		m.Record.marks++
		mark := fmt.Sprint(m.Process, "-", m.Record.marks, m.Record.Letter)
		addCommit(request, claim, mark)
		c.indices = append(c.indices, len(m.Record.Commits))
		m.Record.Commits = append(m.Record.Commits, groups.Commit{Group: m.Group, Member: m.id,
			Instance: m.Instance, Consumer: m.Protocol == Consumer, Epoch: epoch,
			Partition: claim.partition(), Value: groups.Value{Offset: claim.Offset, Metadata: mark}})
	}
	c.call = m.conn.Send(request, true)
	for _, index := range c.indices {
		m.Record.Commits[index].Operation = m.Record.Operation(m.Process, c.call.Called)
	}
	return c
}

func addCommit(request *kmsg.OffsetCommitRequest, claim *Claim, mark string) {
	one := kmsg.NewOffsetCommitRequestTopicPartition()
	one.Partition, one.Offset = int32(claim.Partition), int64(claim.Offset)
	one.Metadata = &mark
	for i := range request.Topics {
		if request.Topics[i].TopicID == claim.Topic.ID {
			request.Topics[i].Partitions = append(request.Topics[i].Partitions, one)
			return
		}
	}
	topic := kmsg.NewOffsetCommitRequestTopic()
	topic.Topic, topic.TopicID = claim.Topic.Name, claim.Topic.ID
	topic.Partitions = append(topic.Partitions, one)
	request.Topics = append(request.Topics, topic)
}

// handleCommitResponse records an OffsetCommit response and handles its error.
func (m *Member) handleCommitResponse(t *task.Task, c *pendingCommit, response kmsg.Response) {
	result := response.(*kmsg.OffsetCommitResponse)
	switch worst := m.recordCommitResponse(c, result); worst {
	case kafka.None:
	case kafka.ErrStaleMemberEpoch:
		m.next = 0 // send a heartbeat to learn the current epoch
	case kafka.ErrUnknownTopicOrPartition, kafka.ErrUnknownTopicID:
		// The coordinator may not know of a new partition yet.
	default:
		if !m.handleError(t, worst) {
			m.Complain("OffsetCommit v%d returned unexpected error %v", result.Version, worst)
		}
	}
}

// recordCommitResponse adds an OffsetCommit response to the history and returns its last error, if
// any.
func (m *Member) recordCommitResponse(c *pendingCommit,
	result *kmsg.OffsetCommitResponse) kafka.ErrorCode {
	worst := kafka.None
	for i, claim := range c.claims {
		code, found := committedCode(result, claim)
		if !found {
			m.Complain("OffsetCommit response omits partition %d of %s", claim.Partition,
				claim.Topic.Name)
			return kafka.None
		}
		one := &m.Record.Commits[c.indices[i]]
		one.Code = code
		switch {
		case code == kafka.None:
			one.Outcome, one.Return = check.OK, check.Event(c.call.Returned)
			m.Trace.Event("committed", claim.Topic.Name, int64(claim.Partition), int64(one.Value.Offset))
		case !groups.Indeterminate(code):
			one.Outcome, one.Return = check.Failed, check.Event(c.call.Returned)
		}
		if code != kafka.None {
			worst = code
		}
	}
	if worst != kafka.None {
		m.Trace.Event("commit is refused", worst.String(), int64(m.epoch), 0)
	}
	return worst
}

// committedCode returns a partition's error code from a response.
func committedCode(result *kmsg.OffsetCommitResponse, claim *Claim) (kafka.ErrorCode, bool) {
	for i := range result.Topics {
		topic := &result.Topics[i]
		if result.Version >= commitIDs && kafka.TopicID(topic.TopicID) != claim.Topic.ID ||
			result.Version < commitIDs && topic.Topic != claim.Topic.Name {
			continue
		}
		for _, one := range topic.Partitions {
			if one.Partition == int32(claim.Partition) {
				return kafka.ErrorCode(one.ErrorCode), true
			}
		}
	}
	return 0, false
}

// Begin fetches the starting offsets of the claims that have not started.
func (m *Member) Begin(t *task.Task, op *chance.Stream) {
	var waiting []*Claim
	var wanted []kafka.TopicPartition
	for _, c := range m.claims {
		if !c.Started {
			waiting, wanted = append(waiting, c), append(wanted, c.partition())
		}
	}
	if len(waiting) == 0 || m.dead {
		return
	}
	values, _ := m.Committed(t, op, wanted)
	for i, c := range waiting {
		if values == nil || m.claimed(c.partition()) != c {
			return
		}
		c.Started, c.Offset = true, max(0, values[i].Offset)
		o := m.Record.Operation(m.Process, 0)
		m.Record.Starts = append(m.Record.Starts, groups.Start{ID: o.ID, Group: m.Group, Member: m.id,
			Partition: c.partition(), At: m.Record.Event(), Offset: c.Offset})
	}
}

// Committed fetches committed offsets and adds them to the history. On failure values is nil, and
// code is the error, or None if there was no valid response.
func (m *Member) Committed(t *task.Task, op *chance.Stream,
	wanted []kafka.TopicPartition) (values []groups.Value, code kafka.ErrorCode) {
	if !m.connect(t, op) {
		return nil, kafka.None
	}
	request := m.offsetFetch(op, wanted)
	call, response := m.send(t, request)
	result, ok := response.(*kmsg.OffsetFetchResponse)
	if !ok {
		return nil, kafka.None
	}
	for _, p := range wanted {
		value, code, found := m.committedValue(result, p)
		if !found {
			m.Complain("OffsetFetch v%d response omits a partition", request.Version)
			return nil, kafka.None
		}
		switch code {
		case kafka.None:
			values = append(values, value)
			continue
		case kafka.ErrStaleMemberEpoch:
			m.next = 0
		default:
			if !m.handleError(t, code) {
				m.Complain("OffsetFetch v%d returned unexpected error %v", request.Version, code)
			}
		}
		return nil, code
	}
	for i, p := range wanted {
		o := m.Record.Operation(m.Process, call.Called)
		o.Return, o.Outcome = check.Event(call.Returned), check.OK
		m.Record.Reads = append(m.Record.Reads, groups.Read{Operation: o, Group: m.Group,
			Partition: p, Value: values[i]})
	}
	return values, kafka.None
}

// offsetFetch builds an OffsetFetch request for some partitions.
func (m *Member) offsetFetch(op *chance.Stream,
	wanted []kafka.TopicPartition) *kmsg.OffsetFetchRequest {
	request := kmsg.NewPtrOffsetFetchRequest()
	request.SetVersion(between(op, fetchMin, fetchIDs))
	request.RequireStable = op.OneIn(2)
	request.Group = string(m.Group)
	group := kmsg.NewOffsetFetchRequestGroup()
	group.Group, group.MemberEpoch = string(m.Group), -1
	if m.Protocol == Consumer && m.epoch > 0 && op.OneIn(2) {
		group.MemberID, group.MemberEpoch = kmsg.StringPtr(string(m.id)), int32(m.epoch)
	}
	for _, topic := range m.All {
		var partitions []int32
		for _, p := range wanted {
			if p.Topic == topic.ID {
				partitions = append(partitions, int32(p.Partition))
			}
		}
		if len(partitions) == 0 {
			continue
		}
		old := kmsg.NewOffsetFetchRequestTopic()
		old.Topic, old.Partitions = topic.Name, partitions
		request.Topics = append(request.Topics, old)
		one := kmsg.NewOffsetFetchRequestGroupTopic()
		one.Topic, one.TopicID, one.Partitions = topic.Name, topic.ID, partitions
		group.Topics = append(group.Topics, one)
	}
	request.Groups = append(request.Groups, group)
	return request
}

// committedValue returns a partition's offset and error code from a response.
func (m *Member) committedValue(result *kmsg.OffsetFetchResponse,
	p kafka.TopicPartition) (groups.Value, kafka.ErrorCode, bool) {
	topic, _ := m.topicWith(p.Topic)
	value := func(offset int64, metadata *string) groups.Value {
		v := groups.Value{Offset: kafka.Offset(offset)}
		if metadata != nil {
			v.Metadata = *metadata
		}
		return v
	}
	if result.Version < fetchGroups {
		if result.ErrorCode != 0 {
			return groups.Value{}, kafka.ErrorCode(result.ErrorCode), true
		}
		for i := range result.Topics {
			for _, one := range result.Topics[i].Partitions {
				if result.Topics[i].Topic == topic.Name && one.Partition == int32(p.Partition) {
					return value(one.Offset, one.Metadata), kafka.ErrorCode(one.ErrorCode), true
				}
			}
		}
		return groups.Value{}, 0, false
	}
	if len(result.Groups) != 1 {
		return groups.Value{}, 0, false
	}
	group := &result.Groups[0]
	if group.ErrorCode != 0 {
		return groups.Value{}, kafka.ErrorCode(group.ErrorCode), true
	}
	for i := range group.Topics {
		named := result.Version < fetchIDs && group.Topics[i].Topic == topic.Name ||
			result.Version >= fetchIDs && kafka.TopicID(group.Topics[i].TopicID) == topic.ID
		for _, one := range group.Topics[i].Partitions {
			if named && one.Partition == int32(p.Partition) {
				return value(one.Offset, one.Metadata), kafka.ErrorCode(one.ErrorCode), true
			}
		}
	}
	return groups.Value{}, 0, false
}
