package replication

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// fetchSession is a fetcher's half of a fetch session (KIP-227): the leader remembers what it was
// asked, and both name only the partitions of which something has changed. So a fetch costs little
// when there are thousands of partitions and few of them grow.
type fetchSession struct {
	// id is the leader's; 0 while there is no session. epoch counts the requests in it.
	id, epoch int32
	// requested is what the leader was asked last, by partition.
	requested []fetchState
}

// fetchState is what is asked of one partition.
type fetchState struct {
	partition        kafka.TopicPartition
	leaderEpoch      kafka.LeaderEpoch
	offset, logStart kafka.Offset
	lastFetchedEpoch kafka.LeaderEpoch
	bytesMax         int32
}

// fetchState is what to ask the leader of a partition.
func (h *partition) fetchState() fetchState {
	a := fetchState{partition: h.Partition, leaderEpoch: h.Epoch(), offset: h.fetchOffset(),
		logStart: h.Log.FlushedStartOffset(), lastFetchedEpoch: kafka.NoLeaderEpoch,
		bytesMax: int32(h.manager.Node.Cluster.FetchBytes)}
	if end := h.Log.LogEndOffset(); end > 0 {
		// A log whose records are all deleted still knows in which epoch it ends: the leader's may
		// have gone another way before that.
		a.lastFetchedEpoch = h.Log.EpochAt(max(end-1, h.Log.LogStartOffset()))
	}
	return a
}

// buildRequest puts into a request what the leader doesn't know yet of all that is asked, which is in order.
func (s *fetchSession) buildRequest(q *kmsg.FetchRequest, requested []fetchState) {
	before := s.requested
	s.requested = requested
	q.SessionID, q.SessionEpoch = s.id, s.epoch
	if s.id != 0 {
		s.addChanges(q, before)
		return
	}
	q.SessionEpoch, s.epoch = 0, 0
	for i := range s.requested {
		s.requested[i].addTo(q)
	}
}

// invalidate takes note that not all was taken in that the leader has told of a partition: naming it
// again has the leader tell it again.
func (a *fetchState) invalidate() { a.offset = kafka.NoOffset }

// addChanges names what has changed since the last request.
func (s *fetchSession) addChanges(q *kmsg.FetchRequest, before []fetchState) {
	for i := range s.requested {
		now := &s.requested[i]
		for len(before) > 0 && before[0].partition.Compare(now.partition) < 0 {
			forget(q, before[0].partition)
			before = before[1:]
		}
		known := len(before) > 0 && before[0].partition == now.partition
		if !known || before[0] != *now {
			now.addTo(q)
		}
		if known {
			before = before[1:]
		}
	}
	for _, gone := range before {
		forget(q, gone.partition)
	}
}

func (a *fetchState) addTo(q *kmsg.FetchRequest) {
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.CurrentLeaderEpoch = int32(a.partition.Partition), int32(a.leaderEpoch)
	p.FetchOffset, p.LogStartOffset = int64(a.offset), int64(a.logStart)
	p.LastFetchedEpoch, p.PartitionMaxBytes = int32(a.lastFetchedEpoch), a.bytesMax
	if n := len(q.Topics); n == 0 || q.Topics[n-1].TopicID != [16]byte(a.partition.Topic) {
		topic := kmsg.NewFetchRequestTopic()
		topic.TopicID = a.partition.Topic
		q.Topics = append(q.Topics, topic)
	}
	topic := &q.Topics[len(q.Topics)-1]
	topic.Partitions = append(topic.Partitions, p)
}

func forget(q *kmsg.FetchRequest, id kafka.TopicPartition) {
	if n := len(q.ForgottenTopics); n == 0 ||
		q.ForgottenTopics[n-1].TopicID != [16]byte(id.Topic) {
		topic := kmsg.NewFetchRequestForgottenTopic()
		topic.TopicID = id.Topic
		q.ForgottenTopics = append(q.ForgottenTopics, topic)
	}
	topic := &q.ForgottenTopics[len(q.ForgottenTopics)-1]
	topic.Partitions = append(topic.Partitions, int32(id.Partition))
}

// handleResponse takes in the leader's answer, nil if none came. It reports whether that is one: whoever
// has lost the session, or has no room for one, is asked for everything again.
func (s *fetchSession) handleResponse(response *kmsg.FetchResponse) bool {
	if response == nil || response.ErrorCode != 0 || response.SessionID == 0 {
		s.id, s.epoch = 0, 0
		return response != nil && response.ErrorCode == 0
	}
	s.id = response.SessionID
	if s.epoch++; s.epoch < 0 {
		s.epoch = 1
	}
	return true
}

// of is what the leader was asked of a partition; nil for nothing.
func (s *fetchSession) of(id kafka.TopicPartition) *fetchState {
	at, found := slices.BinarySearchFunc(s.requested, id,
		func(a fetchState, id kafka.TopicPartition) int { return a.partition.Compare(id) })
	if !found {
		return nil
	}
	return &s.requested[at]
}
