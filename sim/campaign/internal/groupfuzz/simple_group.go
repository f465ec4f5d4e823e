package groupfuzz

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/history"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// Some fuzzed groups have no members and only store offsets, as tools do. Their IDs are so long
// that few offset records fit in a batch, so deleting the offsets takes several steps.

// simpleGroup is the expected state of such a group.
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

// longGroupBytesMax is the longest name of a group that a request can have, nearly.
const longGroupBytesMax = 30_000

// longGroupsBytesMax bounds the long names of a run together. Each record of a group has its name,
// and each start reads them all: hundreds of such groups take as long as a hundred other runs.
const longGroupsBytesMax = 12 * longGroupBytesMax

// longGroupName returns a group ID sized to fit a given number of times in the largest batch, until
// the run's budget is spent.
func (j *fuzzer) longGroupName(fit int) string {
	bytes := min(j.Run.Shape.MessageBytesMax/fit, longGroupBytesMax)
	if j.longBytes += bytes; j.longBytes > longGroupsBytesMax {
		return j.name
	}
	return j.name + strings.Repeat("-", bytes-len(j.name))
}

func (g *simpleGroup) at(p kafka.TopicPartition) *simpleOffset {
	if g.offsets[p] == nil {
		g.offsets[p] = &simpleOffset{last: -1}
	}
	return g.offsets[p]
}

// stepSimple commits, fetches or deletes the group's offsets.
func (j *fuzzer) stepSimple(t *task.Task, op *chance.Stream) {
	topics := j.Run.Ledger.Usable()
	at := j.acquireSlot(t, op)
	if at == nil || len(topics) == 0 {
		return
	}
	var q kmsg.Request
	switch topic := topics[op.Below(uint64(len(topics)))]; op.Below(16) {
	case 0:
		all := kmsg.NewPtrDeleteGroupsRequest()
		all.Groups = []string{j.name, j.name}
		q = all
	case 1:
		one := kmsg.NewPtrOffsetDeleteRequest()
		part := kmsg.NewOffsetDeleteRequestTopic()
		part.Topic = topic.Name
		part.Partitions = []kmsg.OffsetDeleteRequestTopicPartition{{Partition: 0}}
		one.Group, one.Topics = j.name, append(one.Topics, part)
		q = one
	case 2, 3, 4, 5:
		q = j.fetchSimple(op, topic)
	default:
		q = j.commitSimple(op, topic)
	}
	_, response := at.conn.Call(t, j.versioned(op, q))
	if response != nil && rpc.HasCode(response, rpc.IsNoCoordinator) {
		j.listNow(t, at.conn)
		at.release()
	}
	j.handleSimple(q, response)
}

func (j *fuzzer) commitSimple(op *chance.Stream, topic *history.Topic) kmsg.Request {
	q := kmsg.NewPtrOffsetCommitRequest()
	part := kmsg.NewOffsetCommitRequestTopic()
	part.Topic, part.TopicID = topic.Name, topic.ID
	if op.OneIn(3) {
		q.RetentionTimeMillis = int64(op.Below(500))
	}
	for p := range min(topic.Partitions, 4) {
		at := kmsg.NewOffsetCommitRequestTopicPartition()
		j.simple.count++
		at.Partition, at.Offset = p, j.simple.count
		if op.OneIn(2) {
			at.Metadata = kmsg.StringPtr("of nobody")
		}
		part.Partitions = append(part.Partitions, at)
	}
	q.Group, q.Topics = j.name, append(q.Topics, part)
	return q
}

// fetchSimple requests a topic's offsets, listing one partition twice.
func (j *fuzzer) fetchSimple(op *chance.Stream, topic *history.Topic) kmsg.Request {
	q, one := kmsg.NewPtrOffsetFetchRequest(), kmsg.NewOffsetFetchRequestGroup()
	partitions := []int32{0}
	for p := range topic.Partitions {
		partitions = append(partitions, p)
	}
	q.Group, one.Group, q.RequireStable = j.name, j.name, op.OneIn(2)
	q.Topics = append(q.Topics, kmsg.OffsetFetchRequestTopic{Topic: topic.Name,
		Partitions: partitions})
	one.Topics = append(one.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: topic.Name,
		TopicID: topic.ID, Partitions: partitions})
	q.Groups = append(q.Groups, one)
	return q
}

// listNow sends ListGroups to a broker that has just denied being the coordinator, and may be about
// to become it.
func (j *fuzzer) listNow(t *task.Task, conn *client.Conn) {
	q := kmsg.NewPtrListGroupsRequest()
	_, response := conn.Call(t, q)
	list, ok := response.(*kmsg.ListGroupsResponse)
	if code := kafka.ErrorCode(0); ok {
		if code = kafka.ErrorCode(list.ErrorCode); code != kafka.None && !rpc.IsNoCoordinator(code) {
			j.Fail("ListGroups returned %v", code)
		}
	}
}

// handleSimple checks a response, which is nil if it was lost, against the expected state.
func (j *fuzzer) handleSimple(requested kmsg.Request, response kmsg.Response) {
	if response != nil && rpc.HasCode(response, func(code kafka.ErrorCode) bool {
		return code == kafka.ErrUnknownServerError
	}) {
		j.Fail("%s for a group without members returned UNKNOWN_SERVER_ERROR",
			kmsg.NameForKey(requested.Key()))
	}
	switch q := requested.(type) {
	case *kmsg.OffsetCommitRequest:
		j.handleCommit(q, response)
	case *kmsg.OffsetFetchRequest:
		if r, ok := response.(*kmsg.OffsetFetchResponse); ok {
			j.checkOffsets(r)
		}
	case *kmsg.OffsetDeleteRequest:
		r, ok := response.(*kmsg.OffsetDeleteResponse)
		if !ok || r.ErrorCode != 0 || len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 ||
			r.Topics[0].Partitions[0].ErrorCode != 0 {
			j.simple.mayBeDeleted = true
			return
		}
		at := j.simple.at(j.partitionOf(q.Topics[0].Topic, kafka.TopicID{}, 0))
		at.last, at.expires = -1, false
	case *kmsg.DeleteGroupsRequest:
		r, ok := response.(*kmsg.DeleteGroupsResponse)
		if !ok || len(r.Groups) != 1 {
			j.simple.mayBeDeleted = true
			return
		}
		j.handleDelete(kafka.ErrorCode(r.Groups[0].ErrorCode))
	}
}

// handleDelete records the outcome of a deletion. A nonexistent group has no offsets.
func (j *fuzzer) handleDelete(code kafka.ErrorCode) {
	if code != kafka.None && code != kafka.ErrGroupIDNotFound {
		j.simple.mayBeDeleted = true
		return
	}
	for _, one := range j.Run.Ledger.Usable() {
		for i := range one.Partitions {
			p := kafka.TopicPartition{Topic: one.ID, Partition: kafka.Partition(i)}
			if code == kafka.ErrGroupIDNotFound {
				j.checkOffset(p, 0, -1)
			}
			at := j.simple.at(p)
			at.last, at.expires = -1, false
		}
	}
}

// partitionOf resolves a partition by topic name or ID.
func (j *fuzzer) partitionOf(name string, id kafka.TopicID, p int32) kafka.TopicPartition {
	if id.IsZero() {
		for _, one := range j.Run.Ledger.Usable() {
			if one.Name == name {
				id = one.ID
			}
		}
	}
	return kafka.TopicPartition{Topic: id, Partition: kafka.Partition(p)}
}

func (j *fuzzer) handleCommit(q *kmsg.OffsetCommitRequest, response kmsg.Response) {
	part := &q.Topics[0]
	refused := map[int32]bool{}
	r, ok := response.(*kmsg.OffsetCommitResponse)
	for i := range part.Partitions {
		refused[part.Partitions[i].Partition] = !ok || len(r.Topics) != 1
	}
	if ok && len(r.Topics) == 1 {
		for _, one := range r.Topics[0].Partitions {
			refused[one.Partition] = one.ErrorCode != 0
		}
	}
	for i := range part.Partitions {
		one := &part.Partitions[i]
		at := j.simple.at(kafka.TopicPartition{Topic: part.TopicID,
			Partition: kafka.Partition(one.Partition)})
		if refused[one.Partition] {
			at.late = append(at.late, one.Offset)
			continue
		}
		at.last, at.expires = one.Offset, q.Version <= 4 && q.RetentionTimeMillis >= 0
	}
}

// checkOffsets checks the fetched offsets.
func (j *fuzzer) checkOffsets(r *kmsg.OffsetFetchResponse) {
	for _, g := range r.Groups {
		for _, topic := range g.Topics {
			for _, p := range topic.Partitions {
				j.checkOffset(j.partitionOf(topic.Topic, topic.TopicID, p.Partition), p.ErrorCode, p.Offset)
			}
		}
	}
	for _, topic := range r.Topics {
		for _, p := range topic.Partitions {
			j.checkOffset(j.partitionOf(topic.Topic, kafka.TopicID{}, p.Partition), p.ErrorCode, p.Offset)
		}
	}
}

// checkOffset fails the run for an unexplained offset. Topic deletion, lost writes and disk loss
// may all remove offsets.
func (j *fuzzer) checkOffset(p kafka.TopicPartition, code int16, reported int64) {
	s := j.Run.Shape
	t := j.Run.Ledger.ByID[p.Topic]
	if code != 0 || t == nil || t.Temporary || s.BackgroundFlush || s.BitRot || s.Nodes > 1 {
		return
	}
	at := j.simple.at(p)
	if reported == at.last || reported == -1 && (at.expires || j.simple.mayBeDeleted) ||
		slices.Contains(at.late, reported) {
		return
	}
	j.FailOnLoss("a group without members committed %s-%d at %d or %d, but OffsetFetch returned %d",
		t.Name,
		p.Partition, at.last, at.late, reported)
}
