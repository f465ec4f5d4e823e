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
	// mayGo is set once a deletion got no response and may take effect at any time.
	mayGo bool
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

// stepOfNobody commits, fetches or deletes the group's offsets.
func (j *fuzzer) stepOfNobody(t *task.Task, op *chance.Stream) {
	topics := j.Run.Ledger.Usable()
	at := j.sit(t, op)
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
		q = j.fetchOfNobody(op, topic)
	default:
		q = j.commitOfNobody(op, topic)
	}
	_, answer := at.conn.Call(t, j.versioned(op, q))
	if answer != nil && rpc.HasCode(answer, rpc.IsNoCoordinator) {
		j.listNow(t, at.conn)
		at.stand()
	}
	j.learnOfNobody(q, answer)
}

func (j *fuzzer) commitOfNobody(op *chance.Stream, topic *history.Topic) kmsg.Request {
	q := kmsg.NewPtrOffsetCommitRequest()
	part := kmsg.NewOffsetCommitRequestTopic()
	part.Topic, part.TopicID = topic.Name, topic.ID
	if op.OneIn(3) {
		q.RetentionTimeMillis = int64(op.Below(500))
	}
	for p := range min(topic.Partitions, 4) {
		at := kmsg.NewOffsetCommitRequestTopicPartition()
		j.nobody.count++
		at.Partition, at.Offset = p, j.nobody.count
		if op.OneIn(2) {
			at.Metadata = kmsg.StringPtr("of nobody")
		}
		part.Partitions = append(part.Partitions, at)
	}
	q.Group, q.Topics = j.name, append(q.Topics, part)
	return q
}

// fetchOfNobody requests a topic's offsets, listing one partition twice.
func (j *fuzzer) fetchOfNobody(op *chance.Stream, topic *history.Topic) kmsg.Request {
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
	_, answer := conn.Call(t, q)
	list, ok := answer.(*kmsg.ListGroupsResponse)
	if code := kafka.ErrorCode(0); ok {
		if code = kafka.ErrorCode(list.ErrorCode); code != kafka.None && !rpc.IsNoCoordinator(code) {
			j.Fail("ListGroups returned %v", code)
		}
	}
}

// learnOfNobody checks a response, which is nil if it was lost, against the expected state.
func (j *fuzzer) learnOfNobody(asked kmsg.Request, answer kmsg.Response) {
	if answer != nil && rpc.HasCode(answer, func(code kafka.ErrorCode) bool {
		return code == kafka.ErrUnknownServerError
	}) {
		j.Fail("%s for a group without members returned UNKNOWN_SERVER_ERROR",
			kmsg.NameForKey(asked.Key()))
	}
	switch q := asked.(type) {
	case *kmsg.OffsetCommitRequest:
		j.committedOfNobody(q, answer)
	case *kmsg.OffsetFetchRequest:
		if r, ok := answer.(*kmsg.OffsetFetchResponse); ok {
			j.toldOfNobody(r)
		}
	case *kmsg.OffsetDeleteRequest:
		r, ok := answer.(*kmsg.OffsetDeleteResponse)
		if !ok || r.ErrorCode != 0 || len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 ||
			r.Topics[0].Partitions[0].ErrorCode != 0 {
			j.nobody.mayGo = true
			return
		}
		at := j.nobody.at(j.placeOf(q.Topics[0].Topic, kafka.TopicID{}, 0))
		at.last, at.expires = -1, false
	case *kmsg.DeleteGroupsRequest:
		r, ok := answer.(*kmsg.DeleteGroupsResponse)
		if !ok || len(r.Groups) != 1 {
			j.nobody.mayGo = true
			return
		}
		j.deletedNobody(kafka.ErrorCode(r.Groups[0].ErrorCode))
	}
}

// deletedNobody records the outcome of a deletion. A nonexistent group has no offsets.
func (j *fuzzer) deletedNobody(code kafka.ErrorCode) {
	if code != kafka.None && code != kafka.ErrGroupIDNotFound {
		j.nobody.mayGo = true
		return
	}
	for _, one := range j.Run.Ledger.Usable() {
		for i := range one.Partitions {
			p := kafka.TopicPartition{Topic: one.ID, Partition: kafka.Partition(i)}
			if code == kafka.ErrGroupIDNotFound {
				j.judgeOfNobody(p, 0, -1)
			}
			at := j.nobody.at(p)
			at.last, at.expires = -1, false
		}
	}
}

// placeOf resolves a partition by topic name or ID.
func (j *fuzzer) placeOf(name string, id kafka.TopicID, p int32) kafka.TopicPartition {
	if id.IsZero() {
		for _, one := range j.Run.Ledger.Usable() {
			if one.Name == name {
				id = one.ID
			}
		}
	}
	return kafka.TopicPartition{Topic: id, Partition: kafka.Partition(p)}
}

func (j *fuzzer) committedOfNobody(q *kmsg.OffsetCommitRequest, answer kmsg.Response) {
	part := &q.Topics[0]
	refused := map[int32]bool{}
	r, ok := answer.(*kmsg.OffsetCommitResponse)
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
		at := j.nobody.at(kafka.TopicPartition{Topic: part.TopicID,
			Partition: kafka.Partition(one.Partition)})
		if refused[one.Partition] {
			at.late = append(at.late, one.Offset)
			continue
		}
		at.last, at.expires = one.Offset, q.Version <= 4 && q.RetentionTimeMillis >= 0
	}
}

// toldOfNobody checks the fetched offsets.
func (j *fuzzer) toldOfNobody(r *kmsg.OffsetFetchResponse) {
	for _, g := range r.Groups {
		for _, topic := range g.Topics {
			for _, p := range topic.Partitions {
				j.judgeOfNobody(j.placeOf(topic.Topic, topic.TopicID, p.Partition), p.ErrorCode, p.Offset)
			}
		}
	}
	for _, topic := range r.Topics {
		for _, p := range topic.Partitions {
			j.judgeOfNobody(j.placeOf(topic.Topic, kafka.TopicID{}, p.Partition), p.ErrorCode, p.Offset)
		}
	}
}

// judgeOfNobody fails the run for an unexplained offset. Topic deletion, lost writes and disk loss
// may all remove offsets.
func (j *fuzzer) judgeOfNobody(p kafka.TopicPartition, code int16, told int64) {
	s := j.Run.Shape
	t := j.Run.Ledger.ByID[p.Topic]
	if code != 0 || t == nil || t.Temporary || s.BackgroundFlush || s.BitRot || s.Nodes > 1 {
		return
	}
	at := j.nobody.at(p)
	if told == at.last || told == -1 && (at.expires || j.nobody.mayGo) ||
		slices.Contains(at.late, told) {
		return
	}
	j.FailOnLoss("a group without members committed %s-%d at %d or %d, but OffsetFetch returned %d",
		t.Name,
		p.Partition, at.last, at.late, told)
}
