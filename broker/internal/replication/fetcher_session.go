package replication

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// fetchSession is the follower's side of an incremental fetch session (KIP-227). Requests and
// responses list only changed partitions, so a fetch stays cheap with thousands of idle partitions.
type fetchSession struct {
	// id is assigned by the leader, and is 0 without a session. epoch counts the session's requests.
	id, epoch int32
	// requested is the state as of the last request, sorted by partition.
	requested []fetchState
}

// fetchState holds the fetch parameters of one partition.
type fetchState struct {
	partition        kafka.TopicPartition
	leaderEpoch      kafka.LeaderEpoch
	offset, logStart kafka.Offset
	lastFetchedEpoch kafka.LeaderEpoch
	bytesMax         int32
}

// fetchState returns the partition's parameters for the next fetch.
func (h *partition) fetchState() fetchState {
	a := fetchState{partition: h.Partition, leaderEpoch: h.Epoch(), offset: h.fetchOffset(),
		logStart: h.Log.FlushedStartOffset(), lastFetchedEpoch: kafka.NoLeaderEpoch,
		bytesMax: int32(h.manager.Node.Cluster.FetchBytes)}
	if end := h.Log.LogEndOffset(); end > 0 {
		// Send the last epoch even if all records were deleted, because the leader's log may have
		// diverged earlier.
		a.lastFetchedEpoch = h.Log.EpochAt(max(end-1, h.Log.LogStartOffset()))
	}
	return a
}

// buildRequest adds to q the states that the leader's session lacks. requested must be sorted.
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

// invalidate marks a partition's response as not fully applied. The next request lists the
// partition again, so the leader resends its state.
func (a *fetchState) invalidate() { a.offset = kafka.NoOffset }

// addChanges adds the partitions that were changed or removed since the last request.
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

// handleResponse advances the session and reports whether the response, which may be nil, is
// usable. After an error, or if the leader created no session, the next fetch is a full one.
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

// of returns the requested state of a partition, or nil.
func (s *fetchSession) of(id kafka.TopicPartition) *fetchState {
	at, found := slices.BinarySearchFunc(s.requested, id,
		func(a fetchState, id kafka.TopicPartition) int { return a.partition.Compare(id) })
	if !found {
		return nil
	}
	return &s.requested[at]
}
