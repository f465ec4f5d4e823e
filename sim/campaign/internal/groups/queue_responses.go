package groups

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/jepsen/check/queues"
	"odradek/sim/campaign/internal/harness"
)

type partitionResult = kmsg.ShareFetchResponseTopicPartition

// partitionResults returns the top-level error code and the partitions of a ShareFetch or
// ShareAcknowledge response, both in ShareFetch's format.
func partitionResults(response kmsg.Response) (code kafka.ErrorCode, all []partitionResult) {
	if reply, ok := response.(*kmsg.ShareFetchResponse); ok {
		for _, topic := range reply.Topics {
			all = append(all, topic.Partitions...)
		}
		return kafka.ErrorCode(reply.ErrorCode), all
	}
	reply := response.(*kmsg.ShareAcknowledgeResponse)
	for _, topic := range reply.Topics {
		for _, p := range topic.Partitions {
			all = append(all, partitionResult{Partition: p.Partition, AcknowledgeErrorCode: p.ErrorCode})
		}
	}
	return kafka.ErrorCode(reply.ErrorCode), all
}

// unknown returns the history entry of a request with an unknown outcome.
func (m *queueMember) unknown(x *exchange) queues.Request {
	return queues.Request{Operation: m.Run.Recorder.Operation(m.Process, x.call.Called),
		Member: m.id, Sent: x.sent}
}

// completed returns the history entry of a successful request, and the term that served it. A term
// begins whenever a leader loads the share partition; see queue_terms.go. The term is zero if more
// than one could have served the request.
func (m *queueMember) completed(s *session, x *exchange, partition int32) (queues.Request, term) {
	served := m.shared.termOf(s.conn.Broker(), m.group, partition)
	before := x.terms[partition]
	onlyLoad := before.number == 0 && served.previous <= x.termCount
	if served.number != before.number && !onlyLoad {
		served = term{}
	}
	return queues.Request{Operation: m.Run.Recorder.Done(m.Process, x.call), Member: m.id,
		Sent: x.sent, Received: m.Run.World.Now(), Term: served.number}, served
}

// recordLost records a request without a response. It omits invalid acknowledgements and requests
// with a wrong epoch, which must have no effect.
func (m *queueMember) recordLost(s *session, x *exchange) {
	if x.epochError != 0 {
		return
	}
	for p := range int32(partitionsMax) {
		if period := m.group.period(p); len(x.acks[p]) > 0 && x.invalid == nil {
			period.Acks = append(period.Acks, &queues.Ack{Request: m.unknown(x), Offsets: x.acks[p]})
		}
		if x.acquires() && slices.Contains(s.partitions, p) {
			m.recordLostFetch(s, x, p)
		}
	}
}

func (m *queueMember) recordLostFetch(s *session, x *exchange, partition int32) {
	f, period := &queues.Fetch{Request: m.unknown(x)}, m.group.period(partition)
	period.Fetches = append(period.Fetches, f)
	lost := m.shared.terms.lost
	lost[s.conn.Broker()] = append(lost[s.conn.Broker()], f)
}

// record records a response, and returns the session's partitions that have no fetch error.
func (m *queueMember) record(s *session, x *exchange, results []partitionResult) []int32 {
	for p := range int32(partitionsMax) {
		if len(x.acks[p]) == 0 {
			continue
		}
		i := slices.IndexFunc(results, func(r partitionResult) bool { return r.Partition == p })
		if i < 0 {
			m.Fail("the response omits the acknowledgement of %s-%d", jobsTopic, p)
			return nil
		}
		m.recordAck(s, x, p, kafka.ErrorCode(results[i].AcknowledgeErrorCode))
	}
	served, acquired := slices.Clone(s.partitions), 0
	for _, r := range results {
		switch code := kafka.ErrorCode(r.ErrorCode); {
		case code == kafka.None && len(r.AcquiredRecords) == 0:
		case code == kafka.None && x.acquires() && slices.Contains(s.partitions, r.Partition):
			acquired += m.recordFetch(s, x, &r)
		case code != kafka.None && code != kafka.ErrNotLeaderOrFollower &&
			r.CurrentLeader.LeaderID >= 0 &&
			kafka.ErrorCode(r.AcknowledgeErrorCode) != kafka.ErrNotLeaderOrFollower:
			m.Fail("ShareFetch returned %v and redirected to broker %d", code, r.CurrentLeader.LeaderID)
		case m.mayRetry(x, code) || code == kafka.ErrCorruptMessage &&
			m.Run.MayBeCorrupt(m.shared.jobs.partition(r.Partition)):
			served = slices.DeleteFunc(served, func(p int32) bool { return p == r.Partition })
		default:
			m.Fail("ShareFetch for partitions %v returned %v and %d ranges for partition %d",
				s.partitions, code, len(r.AcquiredRecords), r.Partition)
		}
	}
	if x.strict && acquired > int(x.recordsMax) {
		m.Fail("ShareFetch acquired %d records with a strict limit of %d", acquired, x.recordsMax)
	}
	return served
}

func (m *queueMember) recordAck(s *session, x *exchange, partition int32, code kafka.ErrorCode) {
	a := &queues.Ack{Offsets: x.acks[partition]}
	switch {
	case x.invalid != nil:
		if code != kafka.ErrInvalidRequest && !m.mayRetry(x, code) {
			m.Fail("the invalid acknowledgement batch %+v returned %v", *x.invalid, code)
		}
		m.Run.Sometimes(harness.InvalidAckRejected, true)
		return
	case code == kafka.None:
		a.Request, _ = m.completed(s, x, partition)
		m.Run.Sometimes(harness.AckConfirmedInFaults, !m.Run.Healed)
		m.Run.Sometimes(harness.LockRenewed, x.renews)
	case code == kafka.ErrInvalidRecordState || code == kafka.ErrInvalidRequest:
		// INVALID_REQUEST means that the offsets are beyond those that this leader has delivered.
		a.Request, _ = m.completed(s, x, partition)
		a.Outcome, a.NotHeld = check.Failed, true
		m.Run.Sometimes(harness.LateAckRejected, true)
	case m.mayRetry(x, code):
		a.Request = m.unknown(x)
	default:
		m.Fail("an acknowledgement for %s-%d returned %v", jobsTopic, partition, code)
	}
	period := m.group.period(partition)
	period.Acks = append(period.Acks, a)
}

// recordFetch records the acquired offsets, adds them to the member's jobs and returns their
// number.
func (m *queueMember) recordFetch(s *session, x *exchange, r *partitionResult) int {
	id := m.shared.jobs.partition(r.Partition)
	read, err := m.Run.Reader.ReadAll(r.Records)
	if err != nil || len(read.Batches) == 0 {
		if !m.Run.MayBeCorrupt(id) {
			m.Fail("%s-%d: acquired %v without valid batches: %v", jobsTopic, r.Partition,
				r.AcquiredRecords, err)
		}
		m.recordLostFetch(s, x, r.Partition)
		return 0
	}
	if m.Run.Commits != nil {
		m.Run.Commits.CheckRead(m.Name, id, read.Batches[len(read.Batches)-1])
	}
	request, served := m.completed(s, x, r.Partition)
	if before := x.terms[r.Partition]; before.number != 0 {
		served = before
	}
	f := &queues.Fetch{Request: request, Session: s.history,
		Stale: !m.Run.HasLedSince(s.conn.Broker(), id, served.leaderEpoch)}
	records := read.Records
	for _, span := range r.AcquiredRecords {
		for at := kafka.Offset(span.FirstOffset); at <= kafka.Offset(span.LastOffset); at++ {
			for len(records) > 0 && records[0].Offset < at {
				records = records[1:]
			}
			d := queues.Delivery{Offset: at, Count: span.DeliveryCount}
			if len(records) > 0 && records[0].Offset == at {
				d.Hash = records[0].Hash
			}
			f.Deliveries = append(f.Deliveries, d)
			m.group.latest = job{partition: r.Partition, offset: at, gap: d.Hash == 0}
			m.jobs = append(m.jobs, m.group.latest)
		}
		m.Run.Sometimes(harness.LastDelivery, span.DeliveryCount == m.group.DeliveryLimit)
	}
	m.Run.Sometimes(harness.StaleDelivery, f.Stale)
	period := m.group.period(r.Partition)
	period.Fetches = append(period.Fetches, f)
	return len(f.Deliveries)
}
