package replication

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/opaque"
	"odradek/core/kafka"
	"odradek/core/order"
)

// fetchSession is the follower's side of an incremental fetch session (KIP-227). Requests and
// responses list only changed partitions, so a fetch stays cheap with thousands of idle partitions.
type fetchSession struct {
	// id is assigned by the leader, and is 0 without a session. epoch counts the session's requests.
	id, epoch int32
	// abandoned is the ID of the previous session, until a response shows that it is closed.
	abandoned int32
	// entries has the partitions that are in the leader's session (listed) or that may have changed
	// since the last request (marked).
	entries opaque.Map[kafka.TopicPartition, *sessionEntry]
	// changed has the marked entries, each once.
	changed []*sessionEntry
}

// sessionEntry is one partition of a fetchSession.
type sessionEntry struct {
	id kafka.TopicPartition
	// requested is the state stored in the leader's session, if listed is set.
	requested      fetchState
	listed, marked bool
}

// fetchPlan describes how a request treats a partition. The zero value removes it from the session.
type fetchPlan struct {
	// fetch is set to fetch the partition with state.
	fetch bool
	state fetchState
	// revisit keeps the partition marked.
	revisit bool
}

func newFetchSession() fetchSession {
	return fetchSession{
		entries: order.NewMap[kafka.TopicPartition, *sessionEntry](kafka.TopicPartition.Compare)}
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
func (p *partition) fetchState(bytesMax int) fetchState {
	state := fetchState{partition: p.Partition, leaderEpoch: p.Epoch(), offset: p.fetchOffset(),
		logStart: p.Log.FlushedStartOffset(), lastFetchedEpoch: kafka.NoLeaderEpoch,
		bytesMax: int32(bytesMax)}
	if end := p.Log.LogEndOffset(); end > 0 {
		// Send the last epoch even if all records were deleted, because the leader's log may have
		// diverged earlier.
		state.lastFetchedEpoch = p.Log.EpochAt(max(end-1, p.Log.LogStartOffset()))
	}
	if p.Epoch() < p.uncheckedBelow {
		state.lastFetchedEpoch = kafka.NoLeaderEpoch
	}
	return state
}

// mark records that a partition may have been added, changed or removed.
func (s *fetchSession) mark(id kafka.TopicPartition) {
	e, ok := s.entries.Get(id)
	if !ok {
		e = &sessionEntry{id: id}
		s.entries.Put(id, e)
	}
	if !e.marked {
		e.marked = true
		s.changed = append(s.changed, e)
	}
}

// buildRequest adds the changes to the leader's session to q. It calls plan for the marked
// partitions, or for all of them if there is no session.
func (s *fetchSession) buildRequest(q *kmsg.FetchRequest,
	plan func(kafka.TopicPartition) fetchPlan) {
	q.SessionID, q.SessionEpoch = s.id, s.epoch
	if s.id == 0 {
		s.changed = s.changed[:0]
		for _, e := range s.entries.Entries() {
			e.listed = false
			s.changed = append(s.changed, e)
		}
	} else if len(s.changed) > 1 {
		order.Sort(s.changed, func(a, b *sessionEntry) int { return a.id.Compare(b.id) })
	}
	for _, e := range s.changed {
		next := plan(e.id)
		switch {
		case next.fetch && (!e.listed || e.requested != next.state):
			next.state.addTo(q)
		case !next.fetch && e.listed:
			addForgotten(q, e.id)
		}
		e.requested, e.listed, e.marked = next.state, next.fetch, next.revisit
		if !e.listed && !e.marked {
			s.entries.Delete(e.id)
		}
	}
	s.changed = slices.DeleteFunc(s.changed, func(e *sessionEntry) bool { return !e.marked })
}

// reset makes the next request a full fetch.
func (s *fetchSession) reset() { s.abandoned, s.id, s.epoch = cmp.Or(s.id, s.abandoned), 0, 0 }

// invalidate marks a partition's response as not fully applied. The next request lists the
// partition again, so the leader resends its state.
func (s *fetchState) invalidate() { s.offset = kafka.NoOffset }

func (s *fetchState) addTo(q *kmsg.FetchRequest) {
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.CurrentLeaderEpoch = int32(s.partition.Partition), int32(s.leaderEpoch)
	p.FetchOffset, p.LogStartOffset = int64(s.offset), int64(s.logStart)
	p.LastFetchedEpoch, p.PartitionMaxBytes = int32(s.lastFetchedEpoch), s.bytesMax
	if n := len(q.Topics); n == 0 || q.Topics[n-1].TopicID != [16]byte(s.partition.Topic) {
		topic := kmsg.NewFetchRequestTopic()
		topic.TopicID = s.partition.Topic
		q.Topics = append(q.Topics, topic)
	}
	topic := &q.Topics[len(q.Topics)-1]
	topic.Partitions = append(topic.Partitions, p)
}

func addForgotten(q *kmsg.FetchRequest, id kafka.TopicPartition) {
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
	if response != nil {
		s.abandoned = 0
	}
	if response == nil || response.ErrorCode != 0 || response.SessionID == 0 {
		s.reset()
		return response != nil && response.ErrorCode == 0
	}
	s.id = response.SessionID
	if s.epoch++; s.epoch < 0 {
		s.epoch = 1
	}
	return true
}

// responded marks a partition that a response includes, so that the next request revisits it, and
// returns the state that was requested for it. It returns nil if the partition was not requested.
func (s *fetchSession) responded(id kafka.TopicPartition) *fetchState {
	e, ok := s.entries.Get(id)
	if !ok || !e.listed {
		return nil
	}
	s.mark(id)
	return &e.requested
}
