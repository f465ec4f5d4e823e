package share

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/quota"
	"odradek/core/sharepartition"
	"odradek/core/task"
)

// ShareFetch (key 78) applies its acknowledgements, waits until they are durable, and then acquires
// records from the partitions of the session. It visits their shards one after another, so that the
// record and byte limits are exact. Each fetch starts with a different partition. The first batch
// may exceed the byte limit. A fetch that finds nothing waits; see long_poll.go. Unlike Fetch, it
// does not skip idle partitions.
//
// Version 2 adds a strict record limit (KIP-1206) and lock renewal (KIP-1222).
func (r *request) shareFetch(t *task.Task, body *kmsg.ShareFetchRequest) kafka.ErrorCode {
	if code := r.identify(body.GroupID, body.MemberID); code != kafka.None {
		return code
	}
	if body.IsRenewAck && body.MaxBytes|body.MinBytes|body.MaxRecords|body.MaxWaitMillis != 0 {
		return kafka.ErrInvalidRequest
	}
	r.deadline = t.Now().Plus(kafka.Milliseconds(int64(body.MaxWaitMillis)))
	if code := r.enterSession(t, body); code != kafka.None {
		if code == kafka.ErrShareSessionLimitReached && !r.connection.closed {
			// Wait for max_wait before returning the error, so that the client does not retry in a tight
			// loop. A timeout is the expected result.
			_ = r.connection.wake.Wait(t, r.deadline, "max_wait at the share session limit")
		}
		return code
	}
	r.acknowledge(t, body.IsRenewAck)
	switch {
	case body.ShareSessionEpoch == finalEpoch:
		r.handler.closeSession(t, r.session, false)
	case !body.IsRenewAck:
		r.setLimits(body)
		r.plan()
		r.poll(t)
	}
	return kafka.None
}

// listFetchAcks lists the request's partitions, unless none of them has an acknowledgement.
func (r *request) listFetchAcks(body *kmsg.ShareFetchRequest) {
	count, batches := 0, 0
	for _, topic := range body.Topics {
		count += len(topic.Partitions)
		for _, p := range topic.Partitions {
			batches += len(p.AcknowledgementBatches)
		}
	}
	if batches == 0 {
		return
	}
	r.acks = make([]ack, 0, count)
	for _, topic := range body.Topics {
		for _, p := range topic.Partitions {
			r.acks = append(r.acks, newAck(topic.TopicID, p.Partition, p.AcknowledgementBatches))
		}
	}
}

// The values of ShareAcquireMode.
const (
	batchOptimized = 0
	recordLimit    = 1
)

// fetch is the part of a request that acquires records.
type fetch struct {
	entries []*entry
	legs    []leg
	// limits and bytesLeft decrease as records are acquired.
	limits              sharepartition.Fetch
	bytesLeft, bytesMin int64
	hasRecords          bool
	deadline            kafka.Instant
	// waits is set if the fetch may wait for records. A leg (the part of the fetch for one shard) that
	// finds no records then joins the wait queues of its share partitions.
	waits bool
}

// enterSession opens or continues the session.
func (r *request) enterSession(t *task.Task, body *kmsg.ShareFetchRequest) (code kafka.ErrorCode) {
	switch {
	case body.ShareAcquireMode != batchOptimized && body.ShareAcquireMode != recordLimit:
		return kafka.ErrInvalidRequest
	case body.ShareSessionEpoch != initialEpoch:
		code = r.findSession(body.ShareSessionEpoch)
	case r.acks != nil:
		return kafka.ErrInvalidRequest
	default:
		code = r.openSession(t)
	}
	if code != kafka.None {
		return code
	}
	if code = r.session.update(body); code != kafka.None {
		r.handler.closeSession(t, r.session, false)
	}
	return code
}

// setLimits applies the fetch quota as Fetch does: a response is limited to one quota window, and a
// new connection gets no records until the quota debt of the client's earlier connections is paid.
func (r *request) setLimits(body *kmsg.ShareFetchRequest) {
	h, client := r.handler, r.ticket.Session
	r.limits = sharepartition.Fetch{Holder: r.session.holder, RecordsMax: int64(body.MaxRecords),
		Strict: body.ShareAcquireMode == recordLimit, BatchSize: int64(body.BatchSize)}
	r.bytesLeft = min(int64(body.MaxBytes), int64(h.Node.FetchMaxBytes))
	if b := client.Bucket(quota.Fetch, r.raw.Caller); b != nil {
		r.bytesLeft = min(r.bytesLeft, max(1, b.Rate.In(h.Quotas.Window.Sample())))
		if !client.NoteFetch() && b.Debt(h.World.Loop.Now()) >= session.ThrottleMin {
			r.bytesLeft = 0
		}
	}
	r.bytesMin = min(int64(body.MinBytes), r.bytesLeft)
}

// plan authorizes the session's partitions and groups them by shard, into one leg per shard.
func (r *request) plan() {
	r.entries = r.session.entries
	r.session.fetches++
	for i := range r.entries {
		e := r.entries[(r.session.fetches+uint64(i))%uint64(len(r.entries))]
		owner, code := r.route(e.id)
		if e.outcome = (outcome{code: code, acquired: e.acquired[:0]}); code != kafka.None {
			continue
		}
		k := slices.IndexFunc(r.legs, func(l leg) bool { return l.shard == owner })
		if k < 0 {
			k = len(r.legs)
			r.legs = append(r.legs, leg{request: r, shard: owner, origin: r.handler.Index(),
				entries: make([]*entry, 0, min(len(r.entries), 16)), due: true})
		}
		r.legs[k].entries = append(r.legs[k].entries, e)
	}
}

func (f *fetch) isFull() bool { return f.limits.RecordsMax <= 0 || f.bytesLeft <= 0 }
