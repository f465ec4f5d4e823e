package groups

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// Some fuzzed groups have no members and only store offsets, as tools do. Their IDs are so long
// that few offset records fit in a batch, so deleting the offsets takes several steps.

// simpleGroup is the expected state of a group without members.
type simpleGroup struct {
	offsets map[kafka.TopicPartition]*simpleOffset
	// count counts the commits, each of which has a distinct offset.
	count int64
	// mayBeDeleted is set once a deletion got no response and may take effect at any time.
	mayBeDeleted bool
}

// simpleOffset holds the possible committed offsets of a partition.
type simpleOffset struct {
	// last is the last acknowledged offset, or -1 after a deletion. expires is set if the commit had
	// its own retention.
	last    int64
	expires bool
	// late holds unacknowledged commits, which may take effect at any time.
	late []int64
}

// longGroupBytesMax is just below the longest group ID that a request can carry.
const longGroupBytesMax = 30_000

// longGroupsBytesMax bounds the total length of a run's long group IDs. Every record of a group
// contains the group ID, and every startup reads all those records. A run with hundreds of such
// groups would therefore take as long as a hundred ordinary runs.
const longGroupsBytesMax = 12 * longGroupBytesMax

// longGroupName returns a group ID whose length is the maximum batch size divided by fit. Once the
// run's long IDs total longGroupsBytesMax, it returns the ordinary ID, f.name.
func (f *fuzzer) longGroupName(fit int) string {
	bytes := min(f.Run.Shape.MessageBytesMax/fit, longGroupBytesMax)
	if f.longBytes += bytes; f.longBytes > longGroupsBytesMax {
		return f.name
	}
	return f.name + strings.Repeat("-", bytes-len(f.name))
}

func (g *simpleGroup) at(p kafka.TopicPartition) *simpleOffset {
	if g.offsets[p] == nil {
		g.offsets[p] = &simpleOffset{last: -1}
	}
	return g.offsets[p]
}

// stepSimple commits, fetches or deletes the group's offsets.
func (f *fuzzer) stepSimple(t *task.Task, op *chance.Stream) {
	topics := f.Run.Ledger.Usable()
	at := f.acquireSlot(t, op)
	if at == nil || len(topics) == 0 {
		return
	}
	var q kmsg.Request
	switch topic := topics[op.Below(uint64(len(topics)))]; op.Below(16) {
	case 0:
		all := kmsg.NewPtrDeleteGroupsRequest()
		all.Groups = []string{f.name, f.name}
		q = all
	case 1:
		one := kmsg.NewPtrOffsetDeleteRequest()
		part := kmsg.NewOffsetDeleteRequestTopic()
		part.Topic = topic.Name
		part.Partitions = []kmsg.OffsetDeleteRequestTopicPartition{{Partition: 0}}
		one.Group, one.Topics = f.name, append(one.Topics, part)
		q = one
	case 2, 3, 4, 5:
		q = f.fetchSimple(op, topic)
	default:
		q = f.commitSimple(op, topic)
	}
	_, response := at.conn.Call(t, f.versioned(op, q))
	if response != nil && harness.HasCode(response, harness.IsNoCoordinator) {
		f.listGroups(t, at.conn)
		at.release()
	}
	f.handleSimple(q, response)
}

func (f *fuzzer) commitSimple(op *chance.Stream, topic *harness.Topic) kmsg.Request {
	q := kmsg.NewPtrOffsetCommitRequest()
	part := kmsg.NewOffsetCommitRequestTopic()
	part.Topic, part.TopicID = topic.Name, topic.ID
	if op.OneIn(3) {
		q.RetentionTimeMillis = int64(op.Below(500))
	}
	for p := range min(topic.Partitions, 4) {
		at := kmsg.NewOffsetCommitRequestTopicPartition()
		f.simple.count++
		at.Partition, at.Offset = p, f.simple.count
		if op.OneIn(2) {
			at.Metadata = kmsg.StringPtr("of nobody")
		}
		part.Partitions = append(part.Partitions, at)
	}
	q.Group, q.Topics = f.name, append(q.Topics, part)
	return q
}

// fetchSimple requests a topic's offsets, listing one partition twice.
func (f *fuzzer) fetchSimple(op *chance.Stream, topic *harness.Topic) kmsg.Request {
	q, one := kmsg.NewPtrOffsetFetchRequest(), kmsg.NewOffsetFetchRequestGroup()
	partitions := []int32{0}
	for p := range topic.Partitions {
		partitions = append(partitions, p)
	}
	q.Group, one.Group, q.RequireStable = f.name, f.name, op.OneIn(2)
	q.Topics = append(q.Topics, kmsg.OffsetFetchRequestTopic{Topic: topic.Name,
		Partitions: partitions})
	one.Topics = append(one.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: topic.Name,
		TopicID: topic.ID, Partitions: partitions})
	q.Groups = append(q.Groups, one)
	return q
}

// listGroups sends ListGroups to a broker that has just returned a coordinator error, and may be
// about to become the coordinator.
func (f *fuzzer) listGroups(t *task.Task, conn *client.Conn) {
	list, ok := harness.Request(t, conn, kmsg.NewPtrListGroupsRequest())
	if ok && list.ErrorCode != 0 && !harness.IsNoCoordinator(kafka.ErrorCode(list.ErrorCode)) {
		f.Fail("ListGroups returned %v", kafka.ErrorCode(list.ErrorCode))
	}
}

// handleSimple checks a response, which is nil if it was lost, against the expected state.
func (f *fuzzer) handleSimple(requested kmsg.Request, response kmsg.Response) {
	if harness.HasError(response, kafka.ErrUnknownServerError) {
		f.Fail("%s for a group without members returned UNKNOWN_SERVER_ERROR",
			kmsg.NameForKey(requested.Key()))
	}
	switch q := requested.(type) {
	case *kmsg.OffsetCommitRequest:
		f.handleCommit(q, response)
	case *kmsg.OffsetFetchRequest:
		if r, ok := response.(*kmsg.OffsetFetchResponse); ok {
			f.checkOffsets(r)
		}
	case *kmsg.OffsetDeleteRequest:
		r, ok := response.(*kmsg.OffsetDeleteResponse)
		if !ok || r.ErrorCode != 0 || len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 ||
			r.Topics[0].Partitions[0].ErrorCode != 0 {
			f.simple.mayBeDeleted = true
			return
		}
		at := f.simple.at(f.partitionOf(q.Topics[0].Topic, kafka.TopicID{}, 0))
		at.last, at.expires = -1, false
	case *kmsg.DeleteGroupsRequest:
		r, ok := response.(*kmsg.DeleteGroupsResponse)
		if !ok || len(r.Groups) != 1 {
			f.simple.mayBeDeleted = true
			return
		}
		f.handleDelete(kafka.ErrorCode(r.Groups[0].ErrorCode))
	}
}

// handleDelete records the outcome of DeleteGroups. GROUP_ID_NOT_FOUND means that the group had no
// offsets, so it also checks that the expected state allows this.
func (f *fuzzer) handleDelete(code kafka.ErrorCode) {
	if code != kafka.None && code != kafka.ErrGroupIDNotFound {
		f.simple.mayBeDeleted = true
		return
	}
	for _, one := range f.Run.Ledger.Usable() {
		for i := range one.Partitions {
			p := kafka.TopicPartition{Topic: one.ID, Partition: kafka.Partition(i)}
			if code == kafka.ErrGroupIDNotFound {
				f.checkOffset(p, 0, -1)
			}
			at := f.simple.at(p)
			at.last, at.expires = -1, false
		}
	}
}

// partitionOf resolves a partition by topic name or ID.
func (f *fuzzer) partitionOf(name string, id kafka.TopicID, p int32) kafka.TopicPartition {
	if id.IsZero() {
		for _, one := range f.Run.Ledger.Usable() {
			if one.Name == name {
				id = one.ID
			}
		}
	}
	return kafka.TopicPartition{Topic: id, Partition: kafka.Partition(p)}
}

func (f *fuzzer) handleCommit(q *kmsg.OffsetCommitRequest, response kmsg.Response) {
	part := &q.Topics[0]
	failed := map[int32]bool{}
	r, ok := response.(*kmsg.OffsetCommitResponse)
	for i := range part.Partitions {
		failed[part.Partitions[i].Partition] = !ok || len(r.Topics) != 1
	}
	if ok && len(r.Topics) == 1 {
		for _, one := range r.Topics[0].Partitions {
			failed[one.Partition] = one.ErrorCode != 0
		}
	}
	for i := range part.Partitions {
		one := &part.Partitions[i]
		at := f.simple.at(kafka.TopicPartition{Topic: part.TopicID,
			Partition: kafka.Partition(one.Partition)})
		if failed[one.Partition] {
			at.late = append(at.late, one.Offset)
			continue
		}
		at.last, at.expires = one.Offset, q.Version <= 4 && q.RetentionTimeMillis >= 0
	}
}

// checkOffsets checks the fetched offsets.
func (f *fuzzer) checkOffsets(r *kmsg.OffsetFetchResponse) {
	for _, g := range r.Groups {
		for _, topic := range g.Topics {
			for _, p := range topic.Partitions {
				f.checkOffset(f.partitionOf(topic.Topic, topic.TopicID, p.Partition), p.ErrorCode, p.Offset)
			}
		}
	}
	for _, topic := range r.Topics {
		for _, p := range topic.Partitions {
			f.checkOffset(f.partitionOf(topic.Topic, kafka.TopicID{}, p.Partition), p.ErrorCode, p.Offset)
		}
	}
}

// checkOffset fails the run if a fetched offset matches no commit or deletion. It skips the check
// where topic deletion, lost writes or disk loss may have removed offsets.
func (f *fuzzer) checkOffset(p kafka.TopicPartition, code int16, reported int64) {
	s := f.Run.Shape
	t := f.Run.Ledger.ByID[p.Topic]
	if code != 0 || t == nil || t.Temporary || s.Nodes > 1 ||
		(s.BackgroundFlush && f.Run.Cluster.Brokers[0].Disk().PowerLosses() > 0) {
		return
	}
	at := f.simple.at(p)
	if reported == at.last || reported == -1 && (at.expires || f.simple.mayBeDeleted) ||
		slices.Contains(at.late, reported) {
		return
	}
	f.FailOnLoss("a group without members committed %s-%d at %d or %d, but OffsetFetch returned %d",
		t.Name,
		p.Partition, at.last, at.late, reported)
}
