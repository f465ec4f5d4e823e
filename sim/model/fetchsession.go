package model

import (
	"math"
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// In a fetch session (KIP-227) the client lists its partitions once. Later requests and responses
// contain only changes.
//
//	ID   epoch   meaning
//	any     -1   full fetch without a session; closes the named session
//	any      0   full fetch that opens a session; closes the named session
//	ID    1, 2   incremental fetch; the epoch increments and wraps from 2^31-1 to 1
//
// A session identifies topics either by ID (from version 13) or by name, never both.

// Session is a fetch session.
type Session struct {
	ID int32
	// Epoch is the epoch expected in the next request.
	Epoch int32
	ByID  bool
	// Members holds the session's partitions.
	Members []*Member
}

// Member is a fetched partition and its fetch parameters.
type Member struct {
	Topic     string
	ID        kafka.TopicID
	Partition int32

	Offset             kafka.Offset
	CurrentLeaderEpoch kafka.LeaderEpoch
	LastFetchedEpoch   kafka.LeaderEpoch
	BytesMax           int32

	// ReportedHighWatermark and ReportedStart are the offsets last returned in the session, or -1.
	ReportedHighWatermark, ReportedStart kafka.Offset
	// Found is set once a fetch has found that the topic exists.
	Found bool
}

// openSession returns a fetch's session, or nil if it has none, and the partitions to read.
func (k *Kafka) openSession(q *kmsg.FetchRequest, seen *kmsg.FetchResponse) (
	*Session, []*Member, kafka.ErrorCode) {
	at := slices.IndexFunc(k.Sessions, func(s *Session) bool { return s.ID == q.SessionID })
	if q.SessionEpoch == 0 || q.SessionEpoch == -1 {
		if at >= 0 {
			k.Sessions = slices.Delete(k.Sessions, at, at+1)
		}
		var members []*Member
		for _, m := range requestedPartitions(q) {
			members = upsertPartition(members, m)
		}
		if q.SessionEpoch == -1 || seen.SessionID == 0 {
			return nil, members, kafka.None // sessionless, or the session cache is full
		}
		s := &Session{ID: seen.SessionID, Epoch: 1, ByID: q.Version >= 13, Members: members}
		k.Sessions = append(k.Sessions, s)
		return s, members, kafka.None
	}
	if at < 0 {
		return nil, nil, kafka.ErrFetchSessionIDNotFound
	}
	s := k.Sessions[at]
	switch {
	case s.Epoch != q.SessionEpoch:
		return nil, nil, kafka.ErrInvalidFetchSessionEpoch
	case s.ByID != (q.Version >= 13):
		return nil, nil, kafka.ErrFetchSessionTopicIDError
	}
	if s.Epoch++; s.Epoch <= 0 || s.Epoch == math.MaxInt32 {
		s.Epoch = 1
	}
	s.update(q)
	if len(s.Members) == 0 {
		k.Sessions = slices.Delete(k.Sessions, at, at+1)
		return nil, nil, kafka.None
	}
	return s, s.Members, kafka.None
}

// update applies an incremental request: first its partitions, then its forgotten topics.
func (s *Session) update(q *kmsg.FetchRequest) {
	for _, m := range requestedPartitions(q) {
		s.Members = upsertPartition(s.Members, m)
	}
	for _, topic := range q.ForgottenTopics {
		for _, partition := range topic.Partitions {
			s.Members = slices.DeleteFunc(s.Members, func(m *Member) bool {
				return m.Topic == topic.Topic && m.ID == topic.TopicID && m.Partition == partition
			})
		}
	}
}

// requestedPartitions returns the partitions listed in a request.
func requestedPartitions(q *kmsg.FetchRequest) []*Member {
	var all []*Member
	for i := range q.Topics {
		for _, p := range q.Topics[i].Partitions {
			all = append(all, &Member{Topic: q.Topics[i].Topic, ID: q.Topics[i].TopicID,
				Partition: p.Partition, Offset: kafka.Offset(p.FetchOffset),
				CurrentLeaderEpoch: kafka.LeaderEpoch(p.CurrentLeaderEpoch),
				LastFetchedEpoch:   kafka.LeaderEpoch(p.LastFetchedEpoch), BytesMax: p.PartitionMaxBytes,
				ReportedHighWatermark: kafka.NoOffset, ReportedStart: kafka.NoOffset})
		}
	}
	return all
}

// upsertPartition adds a partition or updates its fetch parameters.
func upsertPartition(members []*Member, wanted *Member) []*Member {
	for _, m := range members {
		if m.Topic == wanted.Topic && m.ID == wanted.ID && m.Partition == wanted.Partition {
			wanted.ReportedHighWatermark, wanted.ReportedStart, wanted.Found =
				m.ReportedHighWatermark, m.ReportedStart, m.Found
			*m = *wanted
			return members
		}
	}
	return append(members, wanted)
}

// updateSent records a partition result and reports whether an incremental response must include
// it. That is the case if the result has records, an error, a diverging epoch or a changed offset,
// or if the previous result was an error.
func (m *Member) updateSent(p *fetched) (changed bool) {
	highWatermark, start := kafka.Offset(p.HighWatermark), kafka.Offset(p.LogStartOffset)
	changed = p.ErrorCode != 0 || len(p.RecordBatches) > 0 || p.DivergingEpoch.EndOffset >= 0 ||
		highWatermark != m.ReportedHighWatermark || start != m.ReportedStart
	m.ReportedHighWatermark, m.ReportedStart = highWatermark, start
	if p.ErrorCode != 0 {
		m.ReportedHighWatermark = kafka.NoOffset
	}
	return changed
}

// unchanged returns the result implied by omitting the partition from an incremental response.
func (m *Member) unchanged() fetched {
	p := kmsg.NewFetchResponseTopicPartition()
	p.Partition = m.Partition
	p.HighWatermark, p.LogStartOffset = int64(m.ReportedHighWatermark), int64(m.ReportedStart)
	return p
}
