package generate

import (
	"slices"

	"odradek/sim/model"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func (a *Generator) fetch(version int16) kmsg.Request {
	q := kmsg.NewPtrFetchRequest()
	q.MaxWaitMillis = oneOf(a.draw, []int32{0, 0, 1, 20, 100})
	q.MinBytes = oneOf(a.draw, []int32{0, 1, 1, 1, 200, 100_000})
	q.MaxBytes = oneOf(a.draw, []int32{0, 1, 300, 1000, 50 << 20, 50 << 20, 50 << 20})
	q.IsolationLevel = int8(a.draw.Below(2))
	q.SessionID, q.SessionEpoch = 0, -1
	most := 6
	if version >= 7 && a.draw.OneIn(2) {
		most = a.session(q, version)
	}
	for _, topic := range a.pickPartitions(most) {
		one := kmsg.NewFetchRequestTopic()
		one.Topic, one.TopicID = topic[0].topic, topic[0].id
		for _, at := range topic {
			p := kmsg.NewFetchRequestTopicPartition()
			p.Partition, p.FetchOffset = at.partition, a.offset(at.log)
			p.CurrentLeaderEpoch = a.leaderEpoch(at.log)
			if a.draw.OneIn(4) {
				p.LastFetchedEpoch = a.leaderEpoch(at.log)
			}
			p.PartitionMaxBytes = oneOf(a.draw, []int32{0, 1, 300, 1000, 1 << 20, 1 << 20, 1 << 20})
			one.Partitions = append(one.Partitions, p)
		}
		q.Topics = append(q.Topics, one)
	}
	return q
}

// session makes a fetch open a session or continue an existing one. It returns how many partitions
// the request may list. A fetch below version 12 has no LastFetchedEpoch, so it opens a new session
// instead of continuing one in which that field is set.
func (a *Generator) session(q *kmsg.FetchRequest, version int16) (most int) {
	q.SessionEpoch = 0
	if len(a.state.Sessions) == 0 || a.draw.OneIn(4) {
		return 6
	}
	s := oneOf(a.draw, a.state.Sessions)
	if version < 12 && slices.ContainsFunc(s.Members,
		func(m *model.Member) bool { return m.LastFetchedEpoch >= 0 }) {
		return 6
	}
	q.SessionID, q.SessionEpoch = s.ID, s.Epoch
	if a.draw.OneIn(16) {
		q.SessionEpoch = oneOf(a.draw, []int32{-1, 0, s.Epoch + 1, s.Epoch - 1})
	}
	if len(s.Members) > 0 && a.draw.OneIn(4) {
		q.ForgottenTopics = append(q.ForgottenTopics, forgotten(oneOf(a.draw, s.Members)))
	}
	return int(a.draw.Below(3))
}

func forgotten(m *model.Member) kmsg.FetchRequestForgottenTopic {
	topic := kmsg.NewFetchRequestForgottenTopic()
	topic.Topic, topic.TopicID, topic.Partitions = m.Topic, m.ID, []int32{m.Partition}
	return topic
}
