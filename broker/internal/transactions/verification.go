package transactions

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/partitions"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
)

// enterPauseMin is the first pause before a coordinator of another broker is asked again, while it
// ends the producer's transaction before. That takes about as long as to replicate an end marker.
const enterPauseMin = 500 * time.Microsecond

// askToEnter asks the coordinator, wherever it is.
func (s *Handler) askToEnter(t *task.Task, host *partitions.Hosted, id string, producer coordinator.Producer,
	add bool) kafka.ErrorCode {
	one := kmsg.NewAddPartitionsToTxnRequestTransaction()
	one.TransactionalID, one.VerifyOnly = id, !add
	one.ProducerID, one.ProducerEpoch = int64(producer.ID), int16(producer.Epoch)
	one.Topics = []kmsg.AddPartitionsToTxnRequestTransactionTopic{{Topic: host.Topic,
		Partitions: []int32{int32(host.Partition.Partition)}}}
	until := t.Now().Plus(transactionPatience)
	for pause := enterPauseMin; ; pause = min(2*pause, tellAgainPause) {
		answer := s.askCoordinatorToEnter(t, &one)
		if answer == nil {
			return kafka.ErrNetworkException
		}
		code := kafka.ErrorCode(answer.Topics[0].Partitions[0].ErrorCode)
		if code != kafka.ErrConcurrentTransactions || t.Now() >= until {
			return code
		}
		t.Sleep(pause)
	}
}

func (s *Handler) askCoordinatorToEnter(t *task.Task,
	one *kmsg.AddPartitionsToTxnRequestTransaction) *kmsg.AddPartitionsToTxnResponseTransaction {
	home, ok := s.router.Locate(&s.router.Kinds.Transaction, one.TransactionalID)
	if !ok {
		return nil
	}
	leader := s.Image.Partition(home.Partition).Leader
	if leader != s.Node.NodeID {
		answer := s.entriesAt(leader).ask(t, *one)
		if answer == nil || len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1 {
			return nil
		}
		return answer
	}
	added := s.addPartitions(t, coordinator.Client{}, one, true)
	return &added
}

// VerifyPartition lets a producer write to a partition as part of its transaction. With add the partition is
// entered into the transaction, else it must be there, unless
// transaction.partition.verification.enable is off. The code is the coordinator's, or
// NOT_LEADER_OR_FOLLOWER if this shard has ceased to lead the partition meanwhile.
func (s *Handler) VerifyPartition(t *task.Task, host *partitions.Hosted, id string, producer coordinator.Producer,
	add bool) kafka.ErrorCode {
	return host.Verify(producer, func() kafka.ErrorCode {
		if !add && !s.Node.Transactions.Verification {
			return kafka.None
		}
		return s.askToEnter(t, host, id, producer, add)
	})
}
