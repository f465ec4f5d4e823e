package live

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway/franz"
	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/netio/wait"
)

// transformsMax limits the records that a transformer consumes in one transaction.
const transformsMax = 50

// transform runs a succession of transformers with the same transactional ID.
func (w *transactionWorkload) transform(ctx context.Context, id string) {
	defer w.release(ctx, id)
	for !w.stopped() && wait.Sleep(ctx, retryBackoff) {
		f, err := w.newTransformer(id)
		if err != nil {
			w.recorder.addViolation(err.Error())
			return
		}
		lifetime := w.bootstrap.lifetime(f.random, memberLifetimeMax)
		f.run(ctx, time.Now().Add(lifetime), w.stopped)
	}
}

// transformer consumes, transforms and produces, and commits its offsets in the same transaction.
type transformer struct {
	producer
	id string
	// from is the input topic.
	from    *topic
	session *kgo.GroupTransactSession
	// next is the offset after the last record received from each partition.
	next map[int32]int64
}

func (w *transactionWorkload) newTransformer(id string) (*transformer, error) {
	session, err := kgo.NewGroupTransactSession(transactionalOptions(w.bootstrap, id,
		kgo.ConsumerGroup(transformers), kgo.ConsumeTopics(w.written.name),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.SessionTimeout(sessionTimeout),
		kgo.HeartbeatInterval(heartbeatInterval), kgo.RebalanceTimeout(rebalanceTimeout))...)
	if err != nil {
		return nil, err
	}
	process := w.recorder.newClient()
	return &transformer{id: id, from: w.written, session: session, next: map[int32]int64{},
		producer: producer{process: process, topic: w.derived, recorder: w.recorder,
			random: w.random(process), client: session.Client(), pace: w.bootstrap.pace}}, nil
}

// run runs transactions until the deadline, or until the client fails or is stopped.
func (f *transformer) run(ctx context.Context, until time.Time, stopped func() bool) {
	defer f.session.Close()
	defer context.AfterFunc(ctx, f.session.Close)()
	for !stopped() && ctx.Err() == nil && time.Now().Before(until) && f.transform(ctx) {
		wait.Sleep(ctx, f.pace)
	}
}

// transform runs one transaction if there is input, and reports whether the client can continue.
func (f *transformer) transform(ctx context.Context) bool {
	polling, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	fetches := f.session.PollRecords(polling, 1+f.random.IntN(transformsMax))
	fetches.EachError(func(_ string, partition int32, err error) {
		if !franz.IsHarmlessTruncation(err, f.next[partition]) {
			f.recorder.checkTransactionError(f.id, err)
		}
	})
	fetches.EachRecord(func(r *kgo.Record) { f.next[r.Partition] = r.Offset + 1 })
	if fetches.NumRecords() == 0 {
		return true
	}
	if err := f.session.Begin(); err != nil {
		f.recorder.checkTransactionError(f.id, err)
		return false
	}
	t, err := f.recordBegin(ctx, f.id)
	if err != nil {
		_, err = f.session.End(ctx, kgo.TryAbort)
		return err == nil
	}
	var records []*kgo.Record
	fetches.EachRecord(func(r *kgo.Record) { records = append(records, f.derive(r)) })
	f.recorder.recordsSent(t, f.topic, records)
	err = f.session.ProduceSync(ctx, records...).FirstErr()
	f.recorder.checkTransactionError(f.id, err)
	if err != nil || f.random.IntN(abortsOneIn) == 0 {
		_, err = f.session.End(ctx, kgo.TryAbort)
		f.recorder.checkTransactionError(f.id, err)
		return err == nil
	}
	f.recorder.commitRequested(t)
	committing := kgo.PreTxnCommitFnContext(ctx, func(q *kmsg.TxnOffsetCommitRequest) error {
		f.recorder.offsetsSent(t, f.from, q)
		return nil
	})
	committed, err := f.session.End(committing, kgo.TryCommit)
	f.recorder.transactionEnded(t, committed, err)
	f.recorder.checkTransactionError(f.id, err)
	return err == nil
}

// derive returns a unique output record that identifies its input record; see derivedFrom.
func (f *transformer) derive(from *kgo.Record) *kgo.Record {
	f.written++
	return &kgo.Record{Topic: f.topic.name, Partition: from.Partition,
		Value: fmt.Appendf(nil, "%d %d %d/%d", from.Offset, hashOf(from), f.process, f.written)}
}

// derivedFrom returns the input record that an output value identifies.
func derivedFrom(value []byte) (from check.Record, err error) {
	var offset int64
	var hash uint64
	if _, err := fmt.Sscan(string(value), &offset, &hash); err != nil {
		return from, fmt.Errorf("parse derived record %q: %w", value, err)
	}
	return check.Record{Offset: kafka.Offset(offset), Hash: check.Hash(hash)}, nil
}
