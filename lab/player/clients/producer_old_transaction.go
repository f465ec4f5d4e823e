package clients

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/lab/player/clients/ledger"
)

// Before KIP-890, a producer adds each partition and group to its transaction itself, and keeps its
// epoch from one transaction to the next. The broker still serves such clients.

// version returns the version to send of a request that has supported KIP-890 since the given one.
func (p *producer) version(since int16) int16 {
	if p.config.NoEpochBump {
		return since - 1
	}
	return since
}

// isEnrolled reports whether a batch may be sent. If not, it starts to add the partition.
func (p *producer) isEnrolled(b *pendingBatch) bool {
	if !p.config.NoEpochBump || b.transaction() == nil {
		return true
	}
	partition := b.queue.partition
	if done, begun := p.enrolled[partition]; begun {
		return done
	}
	if p.enrolled == nil {
		p.enrolled = map[ledger.Partition]bool{}
	}
	// The transaction may end before the response arrives.
	enrolled := p.enrolled
	current := p.current
	enrolled[partition] = false
	p.started = true
	p.Spawn("add a partition", func(t *task.Task) {
		err := p.enroll(t, partition)
		enrolled[partition] = err == nil
		if err != nil && p.current == current {
			p.spoil(err)
		}
		p.Changed.Broadcast()
	})
	return false
}

func (p *producer) enroll(t *task.Task, partition ledger.Partition) error {
	request := &kmsg.AddPartitionsToTxnRequest{
		Version:         3,
		TransactionalID: p.config.TransactionalID,
		ProducerID:      p.id,
		ProducerEpoch:   p.epoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{
			{Topic: partition.Topic, Partitions: []int32{partition.Index}},
		},
	}
	code := func(r *kmsg.AddPartitionsToTxnResponse) int16 {
		return r.Topics[0].Partitions[0].ErrorCode
	}
	deadline := t.Now().Plus(blockMax)
	return p.Retry(t, deadline, func() error {
		_, err := callCoordinator(t, p.process, p.coordinator(), request, deadline, code)
		return err
	})
}

// enrollGroup adds a group's offsets to the transaction, if the producer must do that itself.
func (p *producer) enrollGroup(t *task.Task, group string, deadline kafka.Instant) error {
	if !p.config.NoEpochBump {
		return nil
	}
	request := &kmsg.AddOffsetsToTxnRequest{
		Version:         3,
		TransactionalID: p.config.TransactionalID,
		ProducerID:      p.id,
		ProducerEpoch:   p.epoch,
		Group:           group,
	}
	_, err := callCoordinator(t, p.process, p.coordinator(), request, deadline,
		func(r *kmsg.AddOffsetsToTxnResponse) int16 { return r.ErrorCode })
	return err
}

// closeGaps obtains a new epoch after a transaction in which a batch has failed (KIP-360).
func (p *producer) closeGaps(t *task.Task, deadline kafka.Instant) error {
	if p.spoiled == nil || errors.Is(p.spoiled, errAborted) {
		return nil
	}
	return p.Retry(t, deadline, func() error { return p.requestID(t, deadline) })
}
