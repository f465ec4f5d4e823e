package cluster

import (
	"errors"
	"fmt"
	"slices"

	"odradek/broker/internal/shard"
	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/replica"
)

// recordsPerBatchMax limits the records in a metadata batch. A larger change spans several batches
// and uses a transaction to stay atomic (KIP-868).
const recordsPerBatchMax = 10_000

// metadataLog is this node's replica of __cluster_metadata, on shard 0. Every metadata change is
// first a record in this log. The type tracks appends and commits but does not interpret records:
//
//	activeController -- propose --> metadataLog -- committed --> metadataLoader, metadataSnapshots
type metadataLog struct {
	manager *Manager
	// leader holds the log. In a cluster its role is unused: the quorum controls writes and sets
	// committedTo.
	leader      *replica.Replica
	committedTo kafka.Offset
	// uncommitted are the batches that were appended and are not committed, in order.
	uncommitted []batch.Batch
	// committed is called with each batch once it is committed, in order. It does not wait.
	committed func(batch.Batch)
	// advanced is notified when more is committed.
	advanced task.Signal
}

// end returns the log end offset.
func (m *metadataLog) end() kafka.Offset { return m.leader.Log.LogEndOffset() }

// committedEnd returns the offset after the last committed record. With one voter, a flushed record
// is committed.
func (m *metadataLog) committedEnd() kafka.Offset {
	if m.manager.quorum != nil {
		return m.committedTo
	}
	return m.leader.HighWatermark()
}

// epoch returns the leader epoch for new records.
func (m *metadataLog) epoch() kafka.LeaderEpoch {
	if m.manager.quorum != nil {
		return m.manager.quorum.Epoch()
	}
	return m.leader.Epoch()
}

// errNotLeader means that this node has lost the quorum leadership.
var errNotLeader = errors.New("another node is the active controller")

// transactionsLevelMin is the first metadata.version with transactions, 3.6-IV1. Source: Kafka,
// MetadataVersion.isMetadataTransactionSupported.
const transactionsLevelMin = 13

// batchMax returns the maximum number of records in a batch.
func (m *metadataLog) batchMax() int {
	return m.manager.World.Limit("metadata records per batch", 1, recordsPerBatchMax)
}

// atomic wraps a change in a transaction if it spans several batches and the metadata.version level
// supports transactions.
func (m *metadataLog) atomic(level int16, records []record.Record) []record.Record {
	_, begun := records[0].(*record.BeginTransactionRecord)
	if begun || len(records) <= m.batchMax() || level < transactionsLevelMin {
		return records
	}
	name := "a large change"
	all := append([]record.Record{&record.BeginTransactionRecord{Name: &name}}, records...)
	return append(all, &record.EndTransactionRecord{})
}

// propose encodes records for a metadata.version level and appends them in as few batches as
// possible. It waits for journal space but not for the commit. On error nothing was appended,
// unless leadership was lost or the node halts.
func (m *metadataLog) propose(t *task.Task, level int16, records []record.Record) error {
	return m.appendAll(t, encodeBatches(records, level, m.batchMax(), m.manager.World.Clock.Wall()))
}

// encodeBatches is the first half of propose. It may run on a worker thread.
func encodeBatches(records []record.Record, level int16, batchMax int,
	wall kafka.Timestamp) (batches []batch.Batch) {
	var value []byte
	for chunk := range slices.Chunk(records, batchMax) {
		b := batch.NewBuilder()
		for _, entry := range chunk {
			value = record.AppendVersion(value[:0], entry, record.VersionAt(entry, level))
			b.Append(wall, nil, value)
		}
		batches = append(batches, b.Build())
	}
	return batches
}

// appendAll is the second half of propose.
func (m *metadataLog) appendAll(t *task.Task, batches []batch.Batch) error {
	bytes := int64(0)
	for _, b := range batches {
		bytes += int64(len(b))
	}
	if len(batches) > 1 {
		if err := m.leader.Log.TakeRoom(bytes); err != nil { // a full disk rejects all batches or none
			return fmt.Errorf("append to %s: %w", kafka.MetadataTopic, err)
		}
	}
	for i, b := range batches {
		err := m.append(t, b)
		if i > 0 && err != nil {
			err = m.retryInTransaction(t, b, err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// retryInTransaction appends a batch that has failed with err after earlier ones of its change were
// appended. No other change can follow those, so it waits for a disk that is hung or exhausted.
// After any other disk error, or with an exhausted disk at shutdown, the node halts, and the next
// active controller aborts the transaction.
func (m *metadataLog) retryInTransaction(t *task.Task, b batch.Batch, err error) error {
	s, epoch := m.manager, m.epoch()
	for shard.IsFullDisk(err) && (!s.Stopping || errors.Is(err, env.ErrHung)) {
		s.World.Trace.Event("metadata transaction waits for the disk", "", int64(m.end()), 0)
		s.resignation.appendFailed = true
		if t.Sleep(retryBackoff); m.epoch() != epoch {
			return errNotLeader
		}
		err = m.append(t, b)
	}
	if err != nil && !errors.Is(err, errNotLeader) {
		s.World.Halt(fmt.Errorf("a metadata transaction was only partly written: %w", err))
	}
	return err
}

// proposeLeader appends the record with which every leader begins its epoch.
func (m *metadataLog) proposeLeader(t *task.Task) error {
	self := m.manager.Node.NodeID
	voters := []record.Voter{{ID: self}}
	if m.manager.quorum != nil {
		voters = nil
		for _, v := range m.manager.quorum.Voters() {
			// Directory IDs would need version 1, and Apache Kafka parses the record as version 0.
			voters = append(voters, record.Voter{ID: v.ID})
		}
	}
	change := &record.LeaderChange{LeaderID: self, Voters: voters, GrantingVoters: voters}
	b := batch.NewBuilder().Control()
	b.Append(m.manager.World.Clock.Wall(), record.AppendControlKey(nil, change),
		record.AppendControl(nil, change))
	return m.append(t, b.Build())
}

func (m *metadataLog) append(t *task.Task, b batch.Batch) error {
	if m.manager.quorum != nil {
		return m.appendAsVoter(t, b)
	}
	var appended log.Appended
	var code kafka.ErrorCode
	err := m.manager.store.Metadata.Journal.AwaitReady(t, len(b), kafka.Never)
	if err == nil {
		appended, code, err = m.leader.Append(b)
	}
	if err == nil && code != kafka.None {
		err = code
	}
	if err != nil {
		m.manager.DiskFailed(err)
		return fmt.Errorf("append to %s: %w", kafka.MetadataTopic, err)
	}
	assert.That(b.NextOffset() == appended.LastOffset+1, "Append assigns the offsets in the batch")
	m.uncommitted = append(m.uncommitted, b)
	if b.NextOffset() <= m.committedEnd() {
		m.Acknowledged(0)
	} else {
		m.leader.AwaitHighWatermark(b.NextOffset(), m, 0)
	}
	return nil
}

// Acknowledged implements replica.AckWaiter: more is committed.
func (m *metadataLog) Acknowledged(int) {
	n := 0
	for n < len(m.uncommitted) && m.uncommitted[n].NextOffset() <= m.committedEnd() {
		n++
	}
	ready := m.uncommitted[:n]
	m.uncommitted = m.uncommitted[n:]
	for _, b := range ready {
		m.committed(b)
	}
	m.advanced.Broadcast()
}

// Abandoned implements replica.AckWaiter. The metadata log is never retired.
func (m *metadataLog) Abandoned(int) {}

// awaitCommitted waits until all that was appended is committed.
func (m *metadataLog) awaitCommitted(t *task.Task) {
	for end := m.end(); m.committedEnd() < end; {
		// Wait cannot fail without a deadline.
		_ = m.advanced.Wait(t, kafka.Never, "the metadata log to be committed")
	}
}
