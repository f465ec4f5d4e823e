package share

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/persister"
	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/core/sharepartition"
	"odradek/core/task"
)

// ShareAcknowledge (key 79) accepts, releases, rejects or renews acquired records, and responds
// when the result is durable. After COORDINATOR_NOT_AVAILABLE or NOT_LEADER_OR_FOLLOWER, the
// acknowledgement may still take effect.
//
// Version 2 adds lock renewal (KIP-1222).
func (r *request) shareAcknowledge(t *task.Task,
	body *kmsg.ShareAcknowledgeRequest) kafka.ErrorCode {
	if code := r.identify(body.GroupID, body.MemberID); code != kafka.None {
		return code
	}
	if body.ShareSessionEpoch == initialEpoch {
		return kafka.ErrInvalidShareSessionEpoch
	}
	if code := r.findSession(body.ShareSessionEpoch); code != kafka.None {
		return code
	}
	r.acknowledge(t, body.IsRenewAck)
	if body.ShareSessionEpoch == finalEpoch {
		r.handler.closeSession(t, r.session, false)
	}
	return kafka.None
}

// ack holds a request's acknowledgements for one partition.
type ack struct {
	id      kafka.TopicPartition
	batches []sharepartition.Acknowledgement
	// shard is the shard of the partition, or -1 if there is nothing to apply. That shard sets the
	// remaining fields.
	shard  int
	result sharepartition.Result
	// write is the number of the partition's state write that makes the acknowledgements durable.
	partition *partition
	write     uint64
}

type wireBatch = kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch

func newAck[B wireBatch | kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch](
	topic kafka.TopicID, partition int32, batches []B) ack {
	a := ack{id: partitionID(topic, partition), shard: -1,
		batches: make([]sharepartition.Acknowledgement, len(batches))}
	for i := range batches {
		b := wireBatch(batches[i])
		a.batches[i] = sharepartition.Acknowledgement{First: kafka.Offset(b.FirstOffset),
			Last: kafka.Offset(b.LastOffset), Types: b.AcknowledgeTypes}
	}
	return a
}

func (r *request) listAcks(body *kmsg.ShareAcknowledgeRequest) {
	for _, topic := range body.Topics {
		for _, p := range topic.Partitions {
			r.acks = append(r.acks, newAck(topic.TopicID, p.Partition, p.AcknowledgementBatches))
		}
	}
}

// acknowledge applies the request's acknowledgements on their shards, and waits for the results.
func (r *request) acknowledge(t *task.Task, renews bool) {
	if len(r.acks) < shard.WorkerRecordsMin {
		r.mergeAcks()
	} else {
		r.handler.World.OnWorker(t, r.mergeAcks)
	}
	shards := make([]int, 0, 8)
	for i := range r.acks {
		t.Pace(1)
		a := &r.acks[i]
		owner, code := r.route(a.id)
		if code != kafka.ErrUnknownTopicID && !sharepartition.WellFormed(a.batches, renews) {
			code = kafka.ErrInvalidRequest
		}
		if a.result.Code = code; code != kafka.None || len(a.batches) == 0 {
			continue
		}
		if a.shard = owner; !slices.Contains(shards, owner) {
			shards = append(shards, owner)
		}
	}
	if len(shards) == 0 { // nothing to apply: like Kafka, report only the errors
		r.acks = slices.DeleteFunc(r.acks, func(a ack) bool { return a.result.Code == kafka.None })
		return
	}
	r.handler.shards.OnEach(t, shards, "share acknowledgements", r.charged(r.acknowledgeOn))
}

// mergeAcks joins the entries of a partition that is listed twice, so that it has one result.
func (r *request) mergeAcks() {
	slices.SortStableFunc(r.acks, func(a, b ack) int { return a.id.Compare(b.id) })
	merged := r.acks[:0]
	for _, a := range r.acks {
		if n := len(merged); n > 0 && merged[n-1].id == a.id {
			merged[n-1].batches = append(merged[n-1].batches, a.batches...)
		} else {
			merged = append(merged, a)
		}
	}
	r.acks = merged
}

func (r *request) acknowledgeOn(t *task.Task, h *Handler) {
	self := h.Index()
	for i := range r.acks {
		if a := &r.acks[i]; a.shard == self {
			h.apply(r.key, a)
			t.Pace(len(a.batches))
		}
	}
	deadline := t.Now().Plus(kafka.Milliseconds(h.Node.Share.WriteTimeoutMs))
	for i := range r.acks {
		if a := &r.acks[i]; a.shard == self && a.partition != nil {
			a.result.Code = a.partition.awaitWrite(t, a.write, deadline)
		}
	}
}

func (h *Handler) apply(key sessionKey, a *ack) {
	p, _ := h.loaded.Get(persister.Key{Group: key.group, Partition: a.id})
	if p == nil || p.state == nil || p.isClosed() {
		if _, a.result.Code = h.leading(a.id); a.result.Code == kafka.None {
			a.result = sharepartition.Result{Code: kafka.ErrUnknownTopicOrPartition,
				Message: session.NotHosted}
		}
		return
	}
	p.refresh()
	p.used = h.World.Loop.Now()
	var tally sharepartition.Tally
	tally, a.result = p.state.Acknowledge(p.used, key.member, a.batches)
	h.World.Trace.Sometimes("an acknowledgement is rejected", a.result.Code != kafka.None)
	for kind, records := range tally {
		h.counters.acknowledged[kind] += records
	}
	if tally.Stores() {
		a.partition, a.write = p, p.writes.begun+1
		p.writes.wanted = a.write
	}
	p.settle()
}
