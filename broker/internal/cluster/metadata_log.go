package cluster

import (
	"errors"
	"fmt"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/replica"
)

// recordsPerBatchMax is how many metadata records go into one batch. A larger
// change is written as several, within a transaction (KIP-868), so that it takes
// effect as a whole or not at all.
const recordsPerBatchMax = 10_000

// metadataLog is this node's replica of __cluster_metadata, on shard 0: the cluster's one
// history, in which every change of topics and configurations is a record before it is
// anything else. It knows what is in the log and how far that is committed, and nothing of
// what the records mean:
//
//	activeController -- propose --> metadataLog -- committed --> metadataLoader, metadataSnapshots
type metadataLog struct {
	manager *Manager
	// leader is the log. In a cluster of several nodes the quorum, and not the leader's role, says
	// who writes to it and how far it is committed: then that is committedTo.
	leader      *replica.Replica
	committedTo kafka.Offset
	// uncommitted are the batches that were appended and are not committed, in order.
	uncommitted []batch.Batch
	// committed is called with each batch once it is committed, in order. It does not wait.
	committed func(batch.Batch)
	// advanced is notified when more is committed.
	advanced task.Signal
}

// end is the offset that the next record gets.
func (m *metadataLog) end() kafka.Offset { return m.leader.Log.LogEndOffset() }

// committedEnd is the offset behind the last record that is committed. If the quorum has one voter,
// what is flushed here is committed.
func (m *metadataLog) committedEnd() kafka.Offset {
	if m.manager.quorum != nil {
		return m.committedTo
	}
	return m.leader.HighWatermark()
}

// epoch is the one that records are written under.
func (m *metadataLog) epoch() kafka.LeaderEpoch {
	if m.manager.quorum != nil {
		return m.manager.quorum.Epoch()
	}
	return m.leader.Epoch()
}

// errNotLeader: this node does not lead the quorum any more.
var errNotLeader = errors.New("another node is the active controller")

// transactionsLevelMin is the first metadata.version with transactions, 3.6-IV1. Source: Kafka,
// MetadataVersion.isMetadataTransactionSupported.
const transactionsLevelMin = 13

// batchMax is how many records a batch may have.
func (m *metadataLog) batchMax() int {
	return m.manager.World.Limit("metadata records per batch", 1, recordsPerBatchMax)
}

// atomic returns the records that are written for a change, so that it takes effect as a
// whole: one of several batches gets a transaction, if the level of metadata.version has any.
func (m *metadataLog) atomic(level int16, records []record.Record) []record.Record {
	_, begun := records[0].(*record.BeginTransactionRecord)
	if begun || len(records) <= m.batchMax() || level < transactionsLevelMin {
		return records
	}
	name := "a large change"
	all := append([]record.Record{&record.BeginTransactionRecord{Name: &name}}, records...)
	return append(all, &record.EndTransactionRecord{})
}

// propose appends records, in as few batches as will do, as they are written at a level of
// metadata.version. It waits for room in the journal and not for the commit. An error says that
// nothing was appended.
func (m *metadataLog) propose(t *task.Task, level int16, records []record.Record) error {
	wall := m.manager.World.Clock.Wall()
	var batches []batch.Batch
	bytes := int64(0)
	for len(records) > 0 {
		n := min(len(records), m.batchMax())
		b := batch.NewBuilder()
		for _, entry := range records[:n] {
			b.Append(wall, nil, record.AppendVersion(nil, entry, record.VersionAt(entry, level)))
		}
		records, batches = records[n:], append(batches, b.Build())
		bytes += int64(len(batches[len(batches)-1]))
	}
	if len(batches) > 1 {
		if err := m.leader.Log.TakeRoom(bytes); err != nil { // a full disk refuses all of them
			return fmt.Errorf("append to %s: %w", kafka.MetadataTopic, err)
		}
	}
	for i, b := range batches {
		if err := m.append(t, b); err != nil {
			if i > 0 && !errors.Is(err, errNotLeader) {
				// A transaction has begun and can't be ended: the next start
				// takes it back.
				m.manager.World.Halt(fmt.Errorf("a change of metadata was cut short: %w", err))
			}
			return err
		}
	}
	return nil
}

// proposeLeader appends the record with which every leader begins its epoch.
func (m *metadataLog) proposeLeader(t *task.Task) error {
	self := m.manager.Node.NodeID
	voters := []record.Voter{{ID: self}}
	if m.manager.quorum != nil {
		voters = nil
		for _, v := range m.manager.quorum.Voters() {
			voters = append(voters, v.Voter)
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
	err := m.manager.store.Journal.AwaitReady(t, len(b), kafka.Never)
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
	assert.That(b.NextOffset() == appended.LastOffset+1, "a batch has the offsets it was given")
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
		// Without a deadline the wait only ends by a notification.
		_ = m.advanced.Wait(t, kafka.Never, "the metadata log to be committed")
	}
}
