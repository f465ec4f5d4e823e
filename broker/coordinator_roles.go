package broker

import (
	"errors"

	"odradek/broker/coordinators"
	"odradek/core/batch"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/task"
)

// A coordinator is where its partition's leader is. Whoever changes the roles of partitions
// calls leaderBegins and leaderEnds, for every partition: most have no coordinator.

// leaderBegins is called when this shard has begun to lead a partition. When it goes on under a
// later epoch, that is no beginning.
func (s *Shard) leaderBegins(host *partition) {
	kind := s.coordinatorTypes.ofTopic(host.Topic)
	if kind == nil {
		return
	}
	o := kind.options(s)
	o.Topic, o.Partition = host.Topic, host.Partition.Partition
	o.Log = coordinatorLog{host, s}
	s.coordinators[host.Partition] = coordinators.Begin(s.world, &s.coordinatorBatches, o)
}

// leaderEnds is called when the shard no longer leads a partition, or is about to stop. Nothing
// is appended to it any more.
func (s *Shard) leaderEnds(host *partition) {
	host.entrances = nil // the next leader may write end markers
	host.termsOver++
	if c := s.coordinators[host.Partition]; c != nil {
		delete(s.coordinators, host.Partition)
		c.End()
	}
}

// coordinatorsOf lists the shard's coordinators of a type by partition.
func (s *Shard) coordinatorsOf(kind *coordinatorType) (list []*coordinators.Coordinator) {
	for _, host := range s.inOrder() {
		if c := s.coordinators[host.Partition]; c != nil && c.Topic == kind.topic {
			list = append(list, c)
		}
	}
	return list
}

// coordinatorLog is a partition as the coordinator on it sees it.
type coordinatorLog struct {
	*partition
	shard *Shard
}

// BatchBytesMax implements coordinators.Log.
func (l coordinatorLog) BatchBytesMax() int { return l.rules.MaxMessageBytes }

// LogEndOffset implements coordinators.Log.
func (l coordinatorLog) LogEndOffset() kafka.Offset { return l.Log.LogEndOffset() }

// EachBatch implements coordinators.Log.
func (l coordinatorLog) EachBatch(t *task.Task, fn func(batch.Batch) error) error {
	err := eachBatchRead(t, l.Log, l.readVerified, l.Log.LogStartOffset(), l.Log.LogEndOffset(), fn)
	l.readFailed(err)
	return err
}

// AwaitRoom implements coordinators.Log.
func (l coordinatorLog) AwaitRoom(t *task.Task, bytes int) {
	// An error is the journal's failure, which the append then answers.
	_ = l.shard.journal.AwaitReady(t, bytes, kafka.Never)
}

// Append implements coordinators.Log.
func (l coordinatorLog) Append(b batch.Batch) (code kafka.ErrorCode, congested bool) {
	if l.retired || !l.Leads() {
		return kafka.ErrNotCoordinator, false
	}
	if b.IsTransactional() && !l.admits(b) {
		return l.endedCode(b.ProducerID(), b.ProducerEpoch()), false
	}
	_, code, err := l.partition.Append(b)
	switch {
	case errors.Is(err, journal.ErrCongested):
		return kafka.None, true
	case err != nil:
		l.shard.diskFailed(err)
		return kafka.ErrCoordinatorNotAvailable, false
	}
	if code == kafka.None && b.IsTransactional() {
		l.entered(b.ProducerID())
	}
	return code, false
}
