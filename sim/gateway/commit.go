package gateway

import (
	"cmp"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/client/gateway"
	"odradek/internal/client/gateway/calls"
)

var errClosed = errors.New("producer is closed")

// Flush implements gateway.Producer.
func (p *producer) Flush() (ends []gateway.Offset) {
	if p.sending && p.err == nil && p.reach(BeforeFlush) != nil {
		p.err = errTimeout
	}
	if p.drain(); p.err != nil {
		return nil
	}
	for _, o := range p.outputs {
		if n := len(o.offsets); n > 0 {
			ends = append(ends, gateway.Offset{TopicPartition: o.TopicPartition, Offset: o.offsets[n-1] + 1})
		}
	}
	return ends
}

// Commit implements gateway.Producer.
func (p *producer) Commit(g gateway.Generation, offsets []gateway.Offset) gateway.CommitResult {
	result := p.commit(g, offsets, p.task.Now().Plus(p.config.Timeout))
	if p.err = result.Err; p.err != nil {
		return result
	}
	result.Ends = p.Flush()
	for _, o := range p.outputs {
		for _, offset := range o.offsets {
			result.Ranges = gateway.AppendOffset(result.Ranges, o.TopicPartition, offset)
		}
		o.offsets = nil
	}
	return result
}

func (p *producer) commit(g gateway.Generation, offsets []gateway.Offset,
	deadline kafka.Instant) gateway.CommitResult {
	if p.Flush(); p.err != nil {
		return gateway.Failed(p.err)
	}
	if err := p.reach(AfterFlush); err != nil {
		return gateway.Failed(err)
	}
	if len(offsets) > 0 {
		if !p.transactional() {
			return p.conclude(deadline, func() error { return p.offsetCommit(g, offsets) })
		}
		p.inTransaction = true
		err := g.Commit(func(g gateway.Generation) error {
			return retry(p.task, deadline, func() error { return p.txnOffsetCommit(g, offsets) })
		})
		if err != nil {
			return gateway.Failed(err)
		}
	}
	if !p.inTransaction {
		return gateway.CommitResult{Outcome: gateway.Committed}
	}
	p.inTransaction = false
	return p.commitTransaction(deadline)
}

// conclude sends the final request of a commit, with retries. An error is a definite failure only
// if the broker rejected the first attempt. Otherwise an attempt may have taken effect, so the
// outcome is unknown.
func (p *producer) conclude(deadline kafka.Instant, request func() error) gateway.CommitResult {
	attempts := 0
	err := retry(p.task, deadline, func() error {
		attempts++
		return request()
	})
	if err == nil {
		return gateway.CommitResult{Outcome: gateway.Committed}
	}
	failed := gateway.Failed(err)
	if attempts > 1 || failed.Outcome != gateway.Fenced && gateway.Retriable(err) {
		failed.Outcome = gateway.Unknown
	}
	return failed
}

// commitTransaction sends EndTxn. If the harness injects a timeout at one of its three points, the
// outcome is unknown. The points simulate, in order, a lost request, a request still in flight, and
// a lost response.
func (p *producer) commitTransaction(deadline kafka.Instant) gateway.CommitResult {
	unknown := gateway.CommitResult{Outcome: gateway.Unknown, Err: errTimeout}
	if p.reach(AfterOffsets) != nil {
		return unknown
	}
	first := new(task.Future[struct{}])
	p.task.Loop().Spawn("EndTxn", func(t *task.Task) { first.Resolve(struct{}{}, p.endTxn(t, true)) })
	p.task.Sleep(time.Microsecond) // lets the spawned task send the request
	if p.reach(DuringEndTxn) != nil {
		return unknown
	}
	result := p.conclude(deadline, func() error {
		if first == nil {
			return p.endTxn(p.task, true)
		}
		_, err := first.Await(p.task, kafka.Never, "EndTxn")
		first = nil
		return err
	})
	if result.Err == nil && p.reach(AfterEndTxn) != nil {
		return unknown
	}
	return result
}

// endTxn ends the transaction and adopts the next producer epoch.
func (p *producer) endTxn(t *task.Task, commit bool) error {
	id := p.config.TransactionalID
	r, err := callCoordinator(p.newTransport(t), &kmsg.EndTxnRequest{Version: 5,
		TransactionalID: id, ProducerID: p.id, ProducerEpoch: p.epoch, Commit: commit},
		func(r *kmsg.EndTxnResponse) int16 { return r.ErrorCode })
	if err != nil || !commit {
		return err
	}
	p.id, p.epoch = r.ProducerID, r.ProducerEpoch
	for _, o := range p.outputs {
		o.sequence = 0
	}
	return nil
}

func (p *producer) txnOffsetCommit(g gateway.Generation, offsets []gateway.Offset) error {
	q := &kmsg.TxnOffsetCommitRequest{Version: 5, TransactionalID: p.config.TransactionalID,
		ProducerID: p.id, ProducerEpoch: p.epoch, Group: g.Group, Generation: g.ID,
		MemberID: g.MemberID, InstanceID: calls.Nullable(g.InstanceID)}
	for _, o := range offsets {
		q.Topics = append(q.Topics, kmsg.TxnOffsetCommitRequestTopic{Topic: o.Topic,
			Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Partition: o.Partition,
				Offset: o.Offset, LeaderEpoch: -1, Metadata: &o.Metadata}}})
	}
	_, err := callCoordinator(p.newTransport(p.task), q,
		func(r *kmsg.TxnOffsetCommitResponse) (code int16) {
			for _, topic := range r.Topics {
				for _, part := range topic.Partitions {
					code = cmp.Or(code, part.ErrorCode)
				}
			}
			return code
		})
	return err
}

func (p *producer) offsetCommit(g gateway.Generation, offsets []gateway.Offset) error {
	q := &kmsg.OffsetCommitRequest{Version: 8, Group: g.Group, Generation: g.ID,
		MemberID: g.MemberID, InstanceID: calls.Nullable(g.InstanceID)}
	for _, o := range offsets {
		q.Topics = append(q.Topics, kmsg.OffsetCommitRequestTopic{Topic: o.Topic,
			Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: o.Partition,
				Offset: o.Offset, LeaderEpoch: -1, Metadata: &o.Metadata}}})
	}
	_, err := callCoordinator(p.newTransport(p.task), q,
		func(r *kmsg.OffsetCommitResponse) (code int16) {
			for _, topic := range r.Topics {
				for _, part := range topic.Partitions {
					code = cmp.Or(code, part.ErrorCode)
				}
			}
			return code
		})
	return err
}

// Close implements gateway.Producer.
func (p *producer) Close() {
	p.err = errClosed
	if p.inTransaction {
		p.inTransaction = false
		// If the abort fails, the transaction is aborted when it times out or when the next producer with
		// this transactional ID starts.
		_ = p.endTxn(p.task, false)
	}
}
