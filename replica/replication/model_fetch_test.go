package replication

import (
	"slices"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

type modelFetch struct {
	leader           kafka.BrokerID
	brokerEpoch      kafka.BrokerEpoch
	epoch, lastEpoch kafka.LeaderEpoch
	offset           kafka.Offset
	// parkedAt is when the leader parked the request, or 0.
	parkedAt kafka.Instant
}

// modelFetched is a Fetch response. It has at most one record, so that followers catch up in steps.
type modelFetched struct {
	rejected, diverges bool
	epoch              kafka.LeaderEpoch
	// offset is the end of the diverging epoch, or else the high watermark.
	offset  kafka.Offset
	records []modelRecord
}

func (b *modelBroker) sendFetch() {
	r := b.replica
	q := &modelFetch{leader: r.Leader(), brokerEpoch: b.hosted.manager.BrokerEpoch(),
		epoch: r.Epoch(), lastEpoch: kafka.NoLeaderEpoch, offset: r.Log.LogEndOffset()}
	if q.offset > 0 {
		q.lastEpoch = r.Log.EpochAt(q.offset - 1)
	}
	m := &message{kind: "Fetch", requester: b.id, body: q}
	m.fail = func() { b.receive(&modelFetched{rejected: true}) }
	m.deliver = func() {
		if response := b.model.broker(q.leader).serve(m, q); response != nil {
			b.model.respond(m, response, func() { b.receive(response) })
		}
	}
	b.fetching = true
	b.model.inFlight = append(b.model.inFlight, m)
}

// abandonFetch closes the fetcher's connection.
func (b *modelBroker) abandonFetch() {
	for _, m := range slices.Concat(b.model.inFlight, b.model.late) {
		switch m.body.(type) {
		case *modelFetch, *modelFetched:
			m.abandoned = m.abandoned || m.requester == b.id
		}
	}
	b.fetching = false
	b.backsOff = false
}

// serve returns the response to a Fetch, or nil if it has parked the request.
func (b *modelBroker) serve(m *message, q *modelFetch) *modelFetched {
	w, r := b.model, b.replica
	if !b.leads() || r.Epoch() != q.epoch || !r.HasFollower(m.requester) {
		return &modelFetched{rejected: true}
	}
	if q.offset > 0 {
		epoch, end := r.Log.EndOffsetForEpoch(q.lastEpoch)
		if epoch != q.lastEpoch || end < q.offset {
			return &modelFetched{diverges: true, epoch: epoch, offset: end}
		}
	}
	r.FetchedBy(w.now, m.requester, q.brokerEpoch, q.offset, 0)
	inISR := func() bool { return slices.Contains(r.ISR(), m.requester) }
	if !inISR() {
		b.hosted.scheduleISRCheck()
	}
	if q.offset < r.Log.LogEndOffset() {
		r.SentTo(m.requester, 1)
		return &modelFetched{offset: r.HighWatermark(), records: []modelRecord{b.records[q.offset]}}
	}
	if q.parkedAt != 0 {
		return &modelFetched{offset: r.HighWatermark()}
	}
	q.parkedAt = w.now
	m.ready = func() bool {
		expired := w.now > q.parkedAt && !inISR()
		return expired || !r.Leads() || q.offset < r.Log.LogEndOffset()
	}
	w.inFlight = append(w.inFlight, m)
	return nil
}

func (b *modelBroker) receive(response *modelFetched) {
	b.fetching = false
	switch r := b.replica; {
	case response.rejected:
		b.backsOff = true
	case response.diverges:
		to := min(response.offset, r.Log.LogEndOffset())
		if _, end := r.Log.EndOffsetForEpoch(response.epoch); end != kafka.NoOffset {
			to = min(to, end)
		}
		if to < r.HighWatermark() {
			b.model.fail("I-TruncAboveHWOnly: %d truncates its log to offset %d", b.id, to)
		}
		b.truncate(int(to))
		r.LogTruncated()
	default:
		for _, record := range response.records {
			next := b.nextBatch(record)
			f := fetched{hosted: b.hosted, requested: &fetchState{leaderEpoch: r.Epoch()}}
			if f.checkBatch(next, nil) != nil {
				b.backsOff = true
				return
			}
			suite.NoError(b.model.c, r.Log.AppendFetched(next))
			b.records = append(b.records, record)
		}
		r.Followed(response.offset)
	}
}
