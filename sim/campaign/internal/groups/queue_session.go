package groups

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/jepsen/check/queues"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/client"
	"odradek/sim/exempt"
)

// session is a member's share session on one connection.
type session struct {
	conn *client.Conn
	// epoch is the session epoch of the next request; 0 opens the session.
	epoch      int32
	partitions []int32
	history    *queues.Session
}

type ackBatch = kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch

// exchange describes a ShareFetch or ShareAcknowledge request.
type exchange struct {
	version int16
	// fetches selects ShareFetch instead of ShareAcknowledge. closes is set if the request closes the
	// session, and renews if it renews locks; in both cases it acquires no records.
	fetches, closes, renews bool
	recordsMax, batchSize   int32
	// strict selects the acquire mode record_limit.
	strict bool
	wait   time.Duration
	// acks are ordered by offset.
	acks [partitionsMax][]queues.AckedOffset
	// invalid, if not nil, is appended to the batches of each partition that has any.
	invalid *ackBatch
	// epochError is added to the session epoch, to send a wrong epoch on purpose.
	epochError int32
	// abandonAfter, if not 0, is how long the member waits for the response before it closes the
	// connection.
	abandonAfter time.Duration

	// The remaining fields are set when the request is sent.
	call      *client.Call
	sent      kafka.Instant
	terms     [partitionsMax]term
	termCount uint64
	// deposed is set if a deposed leader or coordinator was running.
	deposed bool
}

func (x *exchange) acquires() bool { return x.fetches && !x.closes && !x.renews }

// Exemption from sound-answer: A share partition may return UNKNOWN_SERVER_ERROR while a deposed
// leader or coordinator is running. As in Kafka, a fetch fails with that error if the deposed
// coordinator has missed the partition's initialization. Consumers then fetch again.
//
// Limit of Q-Lag: Start offsets and lags are not checked meanwhile.
var deposedShareCoordinator = exempt.New("deposed-share-coordinator")

// mayRetry reports whether the error of an exchange is transient.
func (m *queueMember) mayRetry(x *exchange, code kafka.ErrorCode) bool {
	return isTransient(code) ||
		(code == kafka.ErrUnknownServerError && deposedShareCoordinator.Excuses(m.Run, x.deposed))
}

// sessionFor returns the session with a partition's leader, or nil if there is no connection.
func (m *queueMember) sessionFor(t *task.Task, partition int32) *session {
	conn := m.Client.Leader(t, m.shared.jobs.partition(partition))
	if conn == nil || conn.Broker() == kafka.NoBroker {
		return nil
	}
	m.sessions = slices.DeleteFunc(m.sessions, func(s *session) bool { return s.conn.Err() != nil })
	for _, s := range m.sessions {
		if s.conn == conn {
			return s
		}
	}
	m.sessions = append(m.sessions, &session{conn: conn})
	return m.sessions[len(m.sessions)-1]
}

// send performs an exchange and records it. It returns the partitions fetched without an error.
func (m *queueMember) send(t *task.Task, s *session, x *exchange) []int32 {
	if s.epoch == 0 {
		s.partitions, s.history = nil, &queues.Session{}
	}
	acknowledge := m.acknowledgeRequest(s, x)
	var request kmsg.Request = acknowledge
	if x.fetches {
		request = m.fetchRequest(s, x, acknowledge)
	}
	for p := range x.terms {
		x.terms[p] = m.shared.termOf(s.conn.Broker(), m.group, int32(p))
	}
	x.deposed = m.shared.hasDeposedLeader()
	x.sent, x.termCount, x.call = m.Run.World.Now(), m.shared.terms.count, s.conn.Send(request, true)
	if x.abandonAfter > 0 {
		if _, err := x.call.Await(t, t.Now().Plus(x.abandonAfter)); err != nil {
			s.conn.Close()
		}
	}
	response := s.conn.Await(t, x.call, x.wait)
	if response == nil {
		m.lostOpen = m.lostOpen || s.epoch == 0
		m.recordLost(s, x)
		return nil
	}
	code, results := partitionResults(response)
	if !m.advance(s, x, code) {
		return nil
	}
	return m.record(s, x, results)
}

// advance applies a response's top-level error code to the session, and reports whether the request
// succeeded.
func (m *queueMember) advance(s *session, x *exchange, code kafka.ErrorCode) bool {
	switch {
	case code == kafka.None && x.epochError == 0:
		s.history.OpenUntil = check.Event(x.call.Called)
		if s.epoch++; x.closes {
			s.epoch = 0
		}
		return true
	case code == kafka.ErrInvalidShareSessionEpoch && x.epochError != 0:
		m.Run.Sometimes(harness.ShareEpochRejected, true)
	case code == kafka.ErrShareSessionNotFound && m.lostOpen:
		s.epoch = 0
	case code == kafka.ErrShareSessionLimitReached && m.Run.MayLimitState(x.call):
		s.epoch = 0
	default:
		m.Run.Violation("Q-Session", "A share session lasts as long as its connection, and accepts "+
			"only its next epoch.", m.Name, "%s of %s with epoch %d returned %v; the next epoch is %d",
			kmsg.NameForKey(x.call.Request.Key()), m.id, s.epoch+x.epochError, code, s.epoch)
		s.conn.Close()
	}
	return false
}

func (m *queueMember) acknowledgeRequest(s *session, x *exchange) *kmsg.ShareAcknowledgeRequest {
	q := &kmsg.ShareAcknowledgeRequest{Version: x.version, GroupID: &m.group.id, MemberID: &m.id,
		ShareSessionEpoch: s.epoch + x.epochError, IsRenewAck: x.renews,
		Topics: []kmsg.ShareAcknowledgeRequestTopic{{TopicID: m.shared.jobs.id}}}
	if x.closes {
		q.ShareSessionEpoch = finalEpoch
	}
	for p, acks := range x.acks {
		if len(acks) == 0 {
			continue
		}
		batches := ackBatches(acks)
		if x.invalid != nil {
			batches = append(batches, *x.invalid)
		}
		q.Topics[0].Partitions = append(q.Topics[0].Partitions,
			kmsg.ShareAcknowledgeRequestTopicPartition{Partition: int32(p), AcknowledgementBatches: batches})
	}
	return q
}

// ackBatches merges consecutive offsets into batches. If all offsets of a batch have the same
// acknowledgement type, the batch lists that type only once.
func ackBatches(acks []queues.AckedOffset) (all []ackBatch) {
	for i, one := range acks {
		if i == 0 || one.Offset != acks[i-1].Offset+1 {
			all = append(all, ackBatch{FirstOffset: int64(one.Offset)})
		}
		b := &all[len(all)-1]
		b.LastOffset, b.AcknowledgeTypes = int64(one.Offset), append(b.AcknowledgeTypes, int8(one.Type))
	}
	for i, b := range all {
		if slices.Min(b.AcknowledgeTypes) == slices.Max(b.AcknowledgeTypes) {
			all[i].AcknowledgeTypes = b.AcknowledgeTypes[:1]
		}
	}
	return all
}

// fetchRequest builds a ShareFetch that carries the given acknowledgements. It sets the session's
// partitions to the assigned partitions that this broker leads, plus the partitions with
// acknowledgements.
func (m *queueMember) fetchRequest(s *session, x *exchange,
	acks *kmsg.ShareAcknowledgeRequest) *kmsg.ShareFetchRequest {
	q := &kmsg.ShareFetchRequest{Version: x.version, GroupID: acks.GroupID, MemberID: acks.MemberID,
		ShareSessionEpoch: acks.ShareSessionEpoch, IsRenewAck: x.renews}
	if !x.renews {
		q.MaxWaitMillis, q.MinBytes, q.MaxBytes = int32(x.wait.Milliseconds()), 1, m.group.fetchBytes
		q.MaxRecords, q.BatchSize = x.recordsMax, x.batchSize
	}
	if x.strict {
		q.ShareAcquireMode = 1
	}
	named := kmsg.ShareFetchRequestTopic{TopicID: m.shared.jobs.id}
	for _, from := range acks.Topics[0].Partitions {
		to := kmsg.ShareFetchRequestTopicPartition{Partition: from.Partition}
		for _, b := range from.AcknowledgementBatches {
			to.AcknowledgementBatches = append(to.AcknowledgementBatches,
				kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch(b))
		}
		named.Partitions = append(named.Partitions, to)
	}
	var kept, forgotten []int32
	for p := range int32(partitionsMax) {
		wanted := slices.Contains(m.assigned, p) && m.Client.Leads(s.conn, m.shared.jobs.partition(p))
		switch present := slices.Contains(s.partitions, p); {
		case len(x.acks[p]) > 0 || wanted && present:
			kept = append(kept, p)
		case wanted:
			kept = append(kept, p)
			named.Partitions = append(named.Partitions, kmsg.ShareFetchRequestTopicPartition{Partition: p})
		case present:
			forgotten = append(forgotten, p)
		}
	}
	if len(named.Partitions) > 0 {
		q.Topics = append(q.Topics, named)
	}
	if len(forgotten) > 0 {
		q.ForgottenTopicsData = []kmsg.ShareFetchRequestForgottenTopicsData{
			{TopicID: named.TopicID, Partitions: forgotten}}
	}
	if x.epochError == 0 {
		s.partitions = kept
	}
	return q
}
