package clients

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/history"
	"odradek/lab/player/clients/ledger"
)

// errAborted fails the records that were still unsent when their transaction was aborted.
var errAborted = errors.New("TRANSACTION_ABORTED")

// transactions is the state of a transactional producer.
type transactions struct {
	// current is the open transaction, or nil. count is the number of transactions so far.
	current *ledger.Transaction
	count   int
	// started is set once the coordinator may know of the current transaction.
	started bool
	// ending is set once a commit or an abort has been requested, and inDoubt once the coordinator
	// may have received that request.
	ending  bool
	inDoubt history.Func
	// spoiled is why the current transaction can only be aborted. fatal is why the producer is
	// unusable until the next Init.
	spoiled, fatal error
	// enrolled has an entry for each partition being added to the transaction, and true once it is.
	enrolled map[ledger.Partition]bool
}

// Transaction returns the open transaction, or nil.
func (p *producer) Transaction() *ledger.Transaction { return p.current }

// Troubled reports whether an earlier failure restricts what the producer can do.
func (p *producer) Troubled() bool { return p.fatal != nil || p.spoiled != nil || p.ending }

// Init obtains a producer ID, if the settings need one. With a transactional ID that fences the
// earlier producers, and aborts their open transaction.
func (p *producer) Init(t *task.Task) error {
	if !p.config.Idempotent {
		return nil
	}
	p.initializing = true
	if p.current != nil {
		p.spoil(errAborted)
		p.Flush(t)
	}
	deadline := t.Now().Plus(blockMax)
	err := p.Retry(t, deadline, func() error { return p.requestID(t, deadline) })
	p.initializing = false
	p.transactions = transactions{count: p.count}
	if p.config.TransactionalID == "" {
		return err
	}
	p.fatal = err
	if err == nil {
		p.Narrate("holds transactional ID %s as producer %d, epoch %d",
			p.config.TransactionalID, p.id, p.epoch)
	}
	return err
}

// initInBackground repeats a failed Init of a producer without transactions.
func (p *producer) initInBackground() {
	if p.initializing || p.pending == 0 || p.config.TransactionalID != "" {
		return
	}
	p.initializing = true
	p.Spawn("init", func(t *task.Task) {
		t.Sleep(p.Backoff)
		_ = p.Init(t) // the records expire if it keeps failing
	})
}

func (p *producer) requestID(t *task.Task, deadline kafka.Instant) (err error) {
	request := &kmsg.InitProducerIDRequest{
		Version:                  5,
		TransactionalID:          nullable(p.config.TransactionalID),
		TransactionTimeoutMillis: millis(p.config.TransactionTimeout),
		ProducerID:               -1,
		ProducerEpoch:            -1,
	}
	var response *kmsg.InitProducerIDResponse
	if request.TransactionalID == nil {
		response, err = callBroker[*kmsg.InitProducerIDResponse](t, p.process, p.Any(), request,
			deadline)
	} else {
		response, err = callCoordinator(t, p.process, p.coordinator(), request, deadline,
			func(r *kmsg.InitProducerIDResponse) int16 { return r.ErrorCode })
	}
	if err != nil {
		return err
	}
	if response.ErrorCode == 0 {
		p.adopt(response.ProducerID, response.ProducerEpoch)
	}
	return errorOf(response.ErrorCode)
}

// adopt begins a producer epoch.
func (p *producer) adopt(id int64, epoch int16) {
	p.id, p.epoch = id, epoch
	for _, q := range p.queues {
		q.sequence = 0
	}
	p.Changed.Broadcast()
}

// Begin opens a transaction. It sends nothing.
func (p *producer) Begin() error {
	if p.fatal != nil || p.current != nil {
		return cmp.Or[error](p.fatal, kafka.ErrInvalidTxnState)
	}
	p.count++
	p.current = &ledger.Transaction{Name: fmt.Sprintf("%s/%d/%d", p.Name, p.source.Process, p.count)}
	return nil
}

// End commits or aborts the open transaction. If it times out, only the same call may follow.
func (p *producer) End(t *task.Task, how history.Func) error {
	if p.fatal != nil || p.current == nil || (p.inDoubt != "" && p.inDoubt != how) {
		return cmp.Or[error](p.fatal, kafka.ErrInvalidTxnState)
	}
	commit := how == history.Commit
	p.ending = true
	if !commit {
		p.spoil(errAborted)
	}
	p.Flush(t)
	if p.fatal != nil || (commit && p.spoiled != nil) {
		return cmp.Or(p.fatal, p.spoiled)
	}
	operation := p.Invoke(history.Event{F: how, Txn: p.current.Name})
	deadline := t.Now().Plus(blockMax)
	err := p.Retry(t, deadline, func() error { return p.requestEnd(t, how, deadline) })
	operation.Complete(history.Event{}, err, p.InDoubt())
	switch {
	case err == nil:
		p.current.Committed = commit
		p.current.Aborted = !commit
		p.transactions = transactions{count: p.count}
	case errors.Is(err, kafka.ErrTransactionAbortable):
		p.inDoubt = ""
		p.spoil(err)
	case !retriable(err):
		p.fatal = err
	}
	return err
}

// InDoubt reports whether a commit or an abort that failed may still have taken effect.
func (p *producer) InDoubt() bool { return p.inDoubt != "" }

func (p *producer) requestEnd(t *task.Task, how history.Func, deadline kafka.Instant) error {
	if !p.started {
		return nil
	}
	request := &kmsg.EndTxnRequest{
		Version:         p.version(5),
		TransactionalID: p.config.TransactionalID,
		ProducerID:      p.id,
		ProducerEpoch:   p.epoch,
		Commit:          how == history.Commit,
	}
	response, err := callCoordinator(t, p.process, p.coordinator(), request, deadline,
		func(r *kmsg.EndTxnResponse) int16 { return r.ErrorCode })
	if err == nil && p.config.NoEpochBump {
		return p.closeGaps(t, deadline)
	}
	if err == nil {
		p.adopt(response.ProducerID, response.ProducerEpoch)
	} else if retriable(err) || errors.Is(err, kafka.ErrUnknownServerError) {
		p.inDoubt = how
	}
	return err
}

// SendOffsets makes a consumer's commit part of the open transaction (KIP-447).
func (p *producer) SendOffsets(t *task.Task, commit *kmsg.OffsetCommitRequest) error {
	if p.Troubled() || p.current == nil {
		return cmp.Or[error](p.fatal, p.spoiled, kafka.ErrInvalidTxnState)
	}
	request := p.offsetsRequest(commit)
	p.started = true
	deadline := t.Now().Plus(blockMax)
	err := p.Retry(t, deadline, func() error {
		if err := p.enrollGroup(t, commit.Group, deadline); err != nil {
			return err
		}
		_, err := callCoordinator(t, p.process, groupCoordinator(commit.Group),
			request, deadline, offsetsError)
		return err
	})
	if err != nil {
		p.spoil(err)
	}
	return err
}

func (p *producer) offsetsRequest(commit *kmsg.OffsetCommitRequest) *kmsg.TxnOffsetCommitRequest {
	request := &kmsg.TxnOffsetCommitRequest{
		Version:         p.version(5),
		TransactionalID: p.config.TransactionalID,
		ProducerID:      p.id,
		ProducerEpoch:   p.epoch,
		Group:           commit.Group,
		Generation:      commit.Generation,
		MemberID:        commit.MemberID,
		InstanceID:      commit.InstanceID,
	}
	for _, from := range commit.Topics {
		topic := kmsg.TxnOffsetCommitRequestTopic{Topic: from.Topic}
		for _, position := range from.Partitions {
			topic.Partitions = append(topic.Partitions, kmsg.TxnOffsetCommitRequestTopicPartition{
				Partition:   position.Partition,
				Offset:      position.Offset,
				LeaderEpoch: position.LeaderEpoch,
			})
		}
		request.Topics = append(request.Topics, topic)
	}
	return request
}

func offsetsError(response *kmsg.TxnOffsetCommitResponse) (code int16) {
	for _, topic := range response.Topics {
		for _, partition := range topic.Partitions {
			code = cmp.Or(code, partition.ErrorCode)
		}
	}
	return code
}

// spoil notes that the open transaction cannot commit.
func (p *producer) spoil(err error) {
	p.spoiled = cmp.Or(p.spoiled, err)
	if errors.Is(err, kafka.ErrProducerFenced) || errors.Is(err, kafka.ErrInvalidProducerIDMapping) {
		p.fatal = err
	}
}

// rejection returns why a batch that has not been sent never can be, or nil.
func (p *producer) rejection(b *pendingBatch) error {
	switch {
	case p.config.TransactionalID == "" || b.attempts > 0:
		return nil
	case b.transaction() == nil || b.transaction() != p.current:
		return cmp.Or[error](p.fatal, p.spoiled, kafka.ErrInvalidTxnState)
	}
	return cmp.Or(p.fatal, p.spoiled)
}

func (p *producer) coordinator() coordinator {
	return transactionCoordinator(p.config.TransactionalID)
}
