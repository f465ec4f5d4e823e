package campaign

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/chance"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Some of a joiner's groups have no members: offsets are committed in their names alone, as tools
// do. The names are so long that a batch of the coordinator's log has room for the records of few
// partitions, so whatever lets go of a group's offsets takes several steps.

// noMembers is what such a group must have.
type noMembers struct {
	offsets map[kafka.TopicPartition]*offsetOfNobody
	// count is how many offsets were committed: each is another one.
	count int64
	// mayGo: a request that deletes all had no answer, and may be done at any time.
	mayGo bool
}

// offsetOfNobody is what the group may have read of a partition.
type offsetOfNobody struct {
	// last was committed last of those that were answered well; -1 after a deletion. expires: it was
	// committed with a retention of its own.
	last    int64
	expires bool
	// late are those without such an answer, which may be committed at any time.
	late []int64
}

// longGroupBytesMax is the longest name of a group that a request can have, nearly.
const longGroupBytesMax = 30_000

// longGroupsBytesMax bounds the long names of a run together. Each record of a group has its name,
// and each start reads them all: hundreds of such groups take as long as a hundred other runs.
const longGroupsBytesMax = 12 * longGroupBytesMax

// longGroupName makes a name of which so many fit into the largest batch of the log, until the run
// has had enough of them.
func (j *joiner) longGroupName(fit int) string {
	bytes := min(j.run.shape.messageBytesMax/fit, longGroupBytesMax)
	if j.longBytes += bytes; j.longBytes > longGroupsBytesMax {
		return j.name
	}
	return j.name + strings.Repeat("-", bytes-len(j.name))
}

func (g *noMembers) at(p kafka.TopicPartition) *offsetOfNobody {
	if g.offsets[p] == nil {
		g.offsets[p] = &offsetOfNobody{last: -1}
	}
	return g.offsets[p]
}

// stepOfNobody commits offsets of the group, asks for them or has them deleted.
func (j *joiner) stepOfNobody(t *task.Task, op *chance.Stream) {
	topics := j.run.ledger.usable()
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
		part.Topic = topic.name
		part.Partitions = []kmsg.OffsetDeleteRequestTopicPartition{{Partition: 0}}
		one.Group, one.Topics = j.name, append(one.Topics, part)
		q = one
	case 2, 3, 4, 5:
		q = j.fetchOfNobody(op, topic)
	default:
		q = j.commitOfNobody(op, topic)
	}
	_, answer := at.conn.Call(t, j.versioned(op, q))
	if answer != nil && hasCode(valueOf(answer), isNoCoordinator) {
		j.listNow(t, at.conn)
		at.stand()
	}
	j.learnOfNobody(q, answer)
}

func (j *joiner) commitOfNobody(op *chance.Stream, topic *topic) kmsg.Request {
	q := kmsg.NewPtrOffsetCommitRequest()
	part := kmsg.NewOffsetCommitRequestTopic()
	part.Topic, part.TopicID = topic.name, topic.id
	if op.OneIn(3) {
		q.RetentionTimeMillis = int64(op.Below(500))
	}
	for p := range min(topic.partitions, 4) {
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

// fetchOfNobody asks for the offsets of a topic, and for that of one partition twice.
func (j *joiner) fetchOfNobody(op *chance.Stream, topic *topic) kmsg.Request {
	q, one := kmsg.NewPtrOffsetFetchRequest(), kmsg.NewOffsetFetchRequestGroup()
	partitions := []int32{0}
	for p := range topic.partitions {
		partitions = append(partitions, p)
	}
	q.Group, one.Group, q.RequireStable = j.name, j.name, op.OneIn(2)
	q.Topics = append(q.Topics, kmsg.OffsetFetchRequestTopic{Topic: topic.name,
		Partitions: partitions})
	one.Topics = append(one.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: topic.name,
		TopicID: topic.id, Partitions: partitions})
	q.Groups = append(q.Groups, one)
	return q
}

// listNow asks a broker for its groups that has just said that it does not coordinate one: it may
// be about to.
func (j *joiner) listNow(t *task.Task, conn *client.Conn) {
	q := kmsg.NewPtrListGroupsRequest()
	_, answer := conn.Call(t, q)
	list, ok := answer.(*kmsg.ListGroupsResponse)
	if code := kafka.ErrorCode(0); ok {
		if code = kafka.ErrorCode(list.ErrorCode); code != kafka.None && !isNoCoordinator(code) {
			j.complain("ListGroups is answered with %v", code)
		}
	}
}

// learnOfNobody takes an answer, nil if there was none, and holds it against what is known.
func (j *joiner) learnOfNobody(asked kmsg.Request, answer kmsg.Response) {
	if answer != nil && hasCode(valueOf(answer), func(code kafka.ErrorCode) bool {
		return code == kafka.ErrUnknownServerError
	}) {
		j.complain("%s of a group without members is answered with an unknown error",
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

// deletedNobody takes what a deletion came to. A group that is not there has no offsets.
func (j *joiner) deletedNobody(code kafka.ErrorCode) {
	if code != kafka.None && code != kafka.ErrGroupIDNotFound {
		j.nobody.mayGo = true
		return
	}
	for _, one := range j.run.ledger.usable() {
		for i := range one.partitions {
			p := kafka.TopicPartition{Topic: one.id, Partition: kafka.Partition(i)}
			if code == kafka.ErrGroupIDNotFound {
				j.judgeOfNobody(p, 0, -1)
			}
			at := j.nobody.at(p)
			at.last, at.expires = -1, false
		}
	}
}

// placeOf is a partition of a topic that a request or an answer names in one way or the other.
func (j *joiner) placeOf(name string, id kafka.TopicID, p int32) kafka.TopicPartition {
	if id.IsZero() {
		for _, one := range j.run.ledger.usable() {
			if one.name == name {
				id = one.id
			}
		}
	}
	return kafka.TopicPartition{Topic: id, Partition: kafka.Partition(p)}
}

func (j *joiner) committedOfNobody(q *kmsg.OffsetCommitRequest, answer kmsg.Response) {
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

// toldOfNobody judges the offsets that are told.
func (j *joiner) toldOfNobody(r *kmsg.OffsetFetchResponse) {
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

// judgeOfNobody complains of an offset that nothing explains. Those of topics that somebody deletes
// go with them, and a disk that forgets or a lost one may take any.
func (j *joiner) judgeOfNobody(p kafka.TopicPartition, code int16, told int64) {
	s := j.run.shape
	t := j.run.ledger.byID[p.Topic]
	if code != 0 || t == nil || t.mayEnd || s.background || s.bitRot || s.nodes > 1 {
		return
	}
	at := j.nobody.at(p)
	if told == at.last || told == -1 && (at.expires || j.nobody.mayGo) ||
		slices.Contains(at.late, told) {
		return
	}
	j.complainOfLoss("a group without members has read %s-%d up to %d, or %d, and %d is told", t.name,
		p.Partition, at.last, at.late, told)
}

// manner is what is particular about the members of a group.
type manner struct {
	// protocolType is that of the classic ones.
	protocolType string
	// heavy: they tell so much, and the group's name is so long, that a batch of the log hardly has
	// room for what becomes of all. One speaks the consumer protocol, and the others would be left.
	heavy bool
	// custom: their leader adds something of its own to what it assigns.
	custom bool
	// slow: their regular expressions take long to match.
	slow bool
}

// drawManner draws what the next group is like.
func (j *joiner) drawManner(op *chance.Stream) {
	j.manner, j.nobody = manner{protocolType: classicConsumers}, nil
	switch op.Below(12) {
	case 0, 1, 2:
		j.name, j.nobody = j.longGroupName(5), &noMembers{
			offsets: map[kafka.TopicPartition]*offsetOfNobody{}}
	case 3:
		j.manner.protocolType = "connect"
	case 4, 5:
		j.name, j.manner.heavy = j.longGroupName(16), true
	case 6:
		j.manner.slow = true
	case 7:
		j.manner.custom = true
	}
}

// slowRegex takes a while for every letter, and matches nothing.
func slowRegex(op *chance.Stream) string { return fmt.Sprintf("(.?){%d}\\n", 700+op.Below(200)) }
