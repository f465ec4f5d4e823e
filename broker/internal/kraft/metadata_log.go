package kraft

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/record"
	"odradek/core/shard"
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
	// leader is the replica that holds the log. Only a standalone node uses its role and high
	// watermark. In a cluster, the quorum controls writes and sets committedTo, the end of the
	// committed records.
	leader      *replica.Replica
	committedTo kafka.Offset
	// unloaded holds a standalone node's appended batches until they are committed and loaded.
	unloaded []batch.Batch
	// loading is set while a task loads them.
	loading bool
	// advanced is notified when the committed offset advances.
	advanced task.Signal
}

// end returns the log end offset.
func (l *metadataLog) end() kafka.Offset { return l.leader.Log.LogEndOffset() }

// committedEnd returns the offset after the last committed record. With one voter, a flushed record
// is committed.
func (l *metadataLog) committedEnd() kafka.Offset {
	if l.manager.quorum != nil {
		return l.committedTo
	}
	return l.leader.HighWatermark()
}

// epoch returns the leader epoch for new records.
func (l *metadataLog) epoch() kafka.LeaderEpoch {
	if l.manager.quorum != nil {
		return l.manager.quorum.Epoch()
	}
	return l.leader.Epoch()
}

// leads reports whether this node still leads an epoch. Work that began in one epoch must check
// this after every wait: the node may have loaded another leader's records at the same offsets, and
// may even lead again.
func (l *metadataLog) leads(epoch kafka.LeaderEpoch) bool {
	q := l.manager.quorum
	return q == nil || (q.Leads() && q.Epoch() == epoch)
}

// errNotLeader means that this node has lost the quorum leadership.
var errNotLeader = errors.New("another node is the active controller")

// errTooLarge means that a change was rejected because one of its batches exceeds the journal's
// size limit.
var errTooLarge = errors.New("the change is too large for the metadata log")

// transactionsLevelMin is the first metadata.version with transactions, 3.6-IV1. Source: Kafka,
// MetadataVersion.isMetadataTransactionSupported.
const transactionsLevelMin = 13

// batchMax returns the maximum number of records in a batch.
func (l *metadataLog) batchMax() int {
	return l.manager.World.Limit("metadata records per batch", 1, recordsPerBatchMax)
}

// atomic wraps a change in a transaction if it spans several batches and the metadata.version level
// supports transactions.
func (l *metadataLog) atomic(level int16, records []record.Record) []record.Record {
	_, begun := records[0].(*record.BeginTransactionRecord)
	if begun || len(records) <= l.batchMax() || level < transactionsLevelMin {
		return records
	}
	name := "a large change"
	all := append([]record.Record{&record.BeginTransactionRecord{Name: &name}}, records...)
	return append(all, &record.EndTransactionRecord{})
}

// propose encodes records for a metadata.version level and appends them in as few batches as
// possible. It waits for journal space but not for the commit. An error means that nothing was
// appended, with two exceptions: some batches may be in the log if leadership was lost or the node
// is halting.
func (l *metadataLog) propose(t *task.Task, epoch kafka.LeaderEpoch, level int16,
	records []record.Record) error {
	batches := encodeBatches(records, level, l.batchMax(), l.manager.World.Clock.Wall())
	return l.appendAll(t, epoch, batches)
}

// encodeBatches encodes records into batches of at most batchMax. It may run on a worker thread.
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

// appendAll appends the batches of one change; see propose.
func (l *metadataLog) appendAll(t *task.Task, epoch kafka.LeaderEpoch,
	batches []batch.Batch) error {
	bytes := int64(0)
	for _, b := range batches {
		// Check every batch first: a failure after the first append would halt the node.
		if !l.manager.store.Metadata.Journal.Fits(len(b)) {
			l.manager.World.Log.Warn("metadata change rejected: a batch is too large for the journal",
				"bytes", len(b))
			return errTooLarge
		}
		bytes += int64(len(b))
	}
	if len(batches) > 1 {
		// Reserve space for all batches first, so that a full disk rejects all of them or none.
		if err := l.leader.Log.ReserveSpace(bytes); err != nil {
			return fmt.Errorf("append to %s: %w", kafka.MetadataTopic, err)
		}
	}
	for i, b := range batches {
		err := l.append(t, epoch, b)
		if i > 0 && err != nil {
			err = l.retryInTransaction(t, epoch, b, err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// retryInTransaction retries a batch that failed with err after earlier batches of its transaction
// were appended. No other change can be appended while the transaction is open, so the function
// keeps retrying while the disk is hung or full. On any other disk error, or a full disk at
// shutdown, the node halts and the next active controller aborts the transaction.
func (l *metadataLog) retryInTransaction(t *task.Task, epoch kafka.LeaderEpoch, b batch.Batch,
	err error) error {
	m := l.manager
	for shard.IsFullDisk(err) && (!m.Stopping || errors.Is(err, env.ErrHung)) {
		m.World.Trace.Event("metadata transaction waits for the disk", "", int64(l.end()), 0)
		m.resignation.appendFailed = true
		t.Sleep(retryBackoff)
		if !l.leads(epoch) {
			return errNotLeader
		}
		err = l.append(t, epoch, b)
	}
	if err != nil && !errors.Is(err, errNotLeader) {
		m.World.Halt(fmt.Errorf("a metadata transaction was only partly written: %w", err))
	}
	return err
}

// proposeLeader appends the record with which every leader begins its epoch.
func (l *metadataLog) proposeLeader(t *task.Task, epoch kafka.LeaderEpoch) error {
	self := l.manager.Node.NodeID
	voters := []record.Voter{{ID: self}}
	if l.manager.quorum != nil {
		voters = nil
		for _, v := range l.manager.quorum.Voters() {
			// Omit the directory ID: it needs version 1 of the LeaderChange record, and Apache Kafka parses
			// the record as version 0.
			voters = append(voters, record.Voter{ID: v.ID})
		}
	}
	change := &record.LeaderChange{LeaderID: self, Voters: voters, GrantingVoters: voters}
	b := batch.NewBuilder().Control()
	b.Append(l.manager.World.Clock.Wall(), record.AppendControlKey(nil, change),
		record.AppendControl(nil, change))
	return l.append(t, epoch, b.Build())
}

// append appends a batch for the leader of an epoch. It returns errNotLeader once that has ended.
func (l *metadataLog) append(t *task.Task, epoch kafka.LeaderEpoch, b batch.Batch) error {
	if l.manager.quorum != nil {
		return l.appendAsVoter(t, epoch, b)
	}
	var appended log.Appended
	var code kafka.ErrorCode
	err := l.manager.store.Metadata.Journal.AwaitReady(t, len(b), kafka.Never)
	if err == nil {
		appended, code, err = l.leader.Append(b)
	}
	if err == nil && code != kafka.None {
		err = code
	}
	if err != nil {
		l.manager.DiskFailed(err)
		return fmt.Errorf("append to %s: %w", kafka.MetadataTopic, err)
	}
	assert.That(b.NextOffset() == appended.LastOffset+1, "Append assigns the offsets in the batch")
	l.unloaded = append(l.unloaded, b)
	if b.NextOffset() <= l.committedEnd() {
		l.Acknowledged(0)
	} else {
		l.leader.AwaitHighWatermark(b.NextOffset(), l, 0)
	}
	return nil
}

// Acknowledged implements replica.AckWaiter. It loads the newly committed batches, in a task from
// the first large one.
func (l *metadataLog) Acknowledged(int) {
	for !l.loading && l.hasCommitted() {
		if !l.manager.metadataLoader.isLarge(l.unloaded[0]) {
			l.loadNext(nil)
			continue
		}
		l.loading = true
		l.manager.World.Loop.Spawn("load metadata", func(t *task.Task) {
			for l.hasCommitted() {
				l.loadNext(t)
			}
			l.loading = false
		})
	}
	l.advanced.Broadcast()
}

func (l *metadataLog) hasCommitted() bool {
	return len(l.unloaded) > 0 && l.unloaded[0].NextOffset() <= l.committedEnd()
}

func (l *metadataLog) loadNext(t *task.Task) {
	b := l.unloaded[0]
	l.unloaded[0] = nil
	l.unloaded = l.unloaded[1:]
	err := l.manager.loadCommitted(t, b)
	assert.That(err == nil, "a standalone node installs no snapshot")
}

// Abandoned implements replica.AckWaiter. It does nothing, because the metadata log's replica is
// never retired.
func (l *metadataLog) Abandoned(int) {}

// awaitCommitted waits until all appended records are committed.
func (l *metadataLog) awaitCommitted(t *task.Task) {
	for end := l.end(); l.committedEnd() < end; {
		// Wait cannot fail without a deadline.
		_ = l.advanced.Wait(t, kafka.Never, "the metadata log to be committed")
	}
}
