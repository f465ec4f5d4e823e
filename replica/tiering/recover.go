package tiering

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/replica"
	"odradek/replica/partitions"
	"odradek/replica/storage"
)

// After an unclean election the leader may lack uploaded records, and must not reuse their offsets.
// A restored topic is the extreme case. While the metadata shows such a partition as RECOVERING,
// its leader stays offline until it has
//
//  1. committed the manifest in its own epoch, so that no earlier leader extends it, with a gap
//     for the lost offsets if an operator has accepted the loss of all replicas;
//  2. replaced its log by the manifest, unless the log has all of that;
//  3. ended the transactions whose markers were lost, with the outcomes that the bucket records.
//
// It then reports the partition as RECOVERED. Each step can be repeated after a crash.

const (
	// recoveriesMax limits the partitions of a shard that recover at once.
	recoveriesMax = 32
	// The pause between attempts doubles from retryPauseMin to retryPauseMax.
	retryPauseMin, retryPauseMax = 100 * time.Millisecond, 2 * time.Second
	// alterTimeout is the timeout of a request to the controller.
	alterTimeout = 5 * time.Second
)

// recovery is the state of a partition's recovery task.
type recovery struct {
	running bool
	// epoch is the last leader epoch in which the partition has recovered.
	epoch kafka.LeaderEpoch
	// restoring is set once a manifest has shown restored records that the log lacks, or a download
	// has begun to replace the log.
	restoring bool
	// appended counts the bytes appended since the task last yielded.
	appended int
}

// MayLead reports whether a replica may take the role that its metadata gives it. If not, it starts
// the recovery, which assigns the role at its end.
func (m *Manager) MayLead(h *partitions.Hosted, metadata *image.Partition) bool {
	if metadata.RecoveryState != record.Recovering || metadata.Leader != m.Node.NodeID ||
		h.Epoch() >= metadata.LeaderEpoch || h.Log.Failed() != nil {
		return true
	}
	known := partitions.PeekState(m.states, h)
	replacing := known != nil && known.recovery.running && known.recovery.restoring
	if !replacing && m.needOf(h) == needless {
		if storage.IsLossAccepted(m.Image, h.Partition) { // the acceptance must not cover a later loss
			p := m.of(h)
			p.recovery.epoch = metadata.LeaderEpoch
			m.World.Loop.Spawn("report a recovered partition", p.reportRecovered)
		}
		return true
	}
	p := m.of(h)
	if p.recovery.epoch == metadata.LeaderEpoch {
		return true
	}
	if !p.recovery.running {
		p.recovery.running = true
		m.World.Loop.Spawn("recover a tiered partition", p.recover)
	}
	return false
}

// awaitedEpoch returns the leader epoch that waits for the recovery, if any.
func (p *partition) awaitedEpoch() (kafka.LeaderEpoch, bool) {
	m, metadata := p.manager, p.Metadata()
	if metadata == nil || p.Retired || m.Stopping {
		return kafka.NoLeaderEpoch, false
	}
	return metadata.LeaderEpoch, metadata.Leader == m.Node.NodeID && p.Role() == replica.Offline &&
		metadata.LeaderEpoch > max(p.Epoch(), p.recovery.epoch)
}

// checkAwaited returns errChanged unless an epoch still waits for the recovery.
func (p *partition) checkAwaited(epoch kafka.LeaderEpoch) error {
	if awaited, ok := p.awaitedEpoch(); !ok || awaited != epoch {
		return errChanged
	}
	return nil
}

func (p *partition) recover(t *task.Task) {
	m, pause := p.manager, retryPauseMin
	for epoch, ok := p.awaitedEpoch(); ok; epoch, ok = p.awaitedEpoch() {
		m.recoveries.Acquire(t, "other remote recoveries")
		err := p.adopt(t, epoch)
		m.recoveries.Release()
		if err != nil && !isChange(err) {
			err = fmt.Errorf("the partition is offline until it has adopted its manifest (after an "+
				"unclean election, but not a restore, remote.storage.recovery.required=false skips "+
				"that): %w", err)
		}
		p.report(err)
		if err == nil || p.Log.Failed() != nil || p.maySkipRecovery(err) {
			p.recovery.epoch, p.recovery.restoring = epoch, false
			continue
		}
		t.Sleep(pause)
		pause = min(2*pause, retryPauseMax)
	}
	p.recovery.running = false
	m.Partitions.AssignRole(t, p.Hosted)
	p.reportRecovered(t)
}

// adopt makes the log continue the manifest.
func (p *partition) adopt(t *task.Task, epoch kafka.LeaderEpoch) error {
	m, err := p.fence(t, epoch)
	if err != nil || m == nil {
		return err
	}
	end := min(m.End, p.Log.LogEndOffset())
	err = p.compare(t, m, end)
	diverged := errors.Is(err, errDiverged)
	if diverged {
		err = p.setAside(t)
	}
	if err == nil && (diverged || end < m.End) {
		err = p.replaceLog(t, m, epoch)
	}
	if err == nil {
		err = p.endTransactions(t, m, epoch)
	}
	if err == nil {
		err = p.Log.AwaitFlushed(t, p.Log.LogEndOffset(), kafka.Never)
	}
	if err != nil {
		return err
	}
	if p.Log.DurableEndOffset() < p.Log.LogEndOffset() { // the flush policy is background
		if err := p.Log.Checkpoint(t); err != nil {
			p.Dir.Fail(err)
			return err
		}
	}
	return p.Dir.Journal.Await(t, p.Dir.Journal.Appended(), kafka.Never)
}

// fence commits the manifest in an epoch, and returns it. It returns nil if there is nothing to
// adopt.
func (p *partition) fence(t *task.Task, epoch kafka.LeaderEpoch) (*remote.Manifest, error) {
	if err := p.checkAwaited(epoch); err != nil {
		return nil, err
	}
	if end := storage.AcceptedEnd(p.manager.Image, p.Partition); end > 0 {
		return p.fenceAt(t, epoch, end)
	}
	m, err := p.readManifest(t)
	if err != nil || m.ID() != p.Partition {
		return nil, err
	}
	p.recovery.restoring = p.recovery.restoring || p.Log.LogEndOffset() < m.RestoredEnd
	w, err := p.writer(t, m, epoch)
	switch {
	case errors.Is(err, errUnregistered), errors.Is(err, errNotOwner):
		return m, nil // no leader of this cluster can write
	case err != nil:
		return nil, err
	case !m.IsStored() && p.Log.HasOffloaded():
		return nil, nil // the manifest is lost, and an empty one would hide that
	}
	next := m.Next(w)
	return next, p.manager.bucket.Commit(t, next)
}

// fenceAt is fence for a partition that has lost its records up to an offset.
func (p *partition) fenceAt(t *task.Task, epoch kafka.LeaderEpoch, end kafka.Offset) (
	*remote.Manifest, error) {
	bucket := p.manager.bucket
	m, err := bucket.ManifestOrNew(t, p.Partition)
	if err != nil {
		return nil, err
	}
	w, err := p.writer(t, m, epoch)
	if err != nil {
		return nil, err
	}
	next := m.Next(w)
	if !m.IsStored() { // after a crash, a gap without a manifest would look like a lost manifest
		if err := bucket.Commit(t, next); err != nil {
			return nil, err
		}
	}
	if m.End < end {
		next.Mirror = m.Mirror || p.isMirror()
		if err := bucket.SkipTo(t, next, end, p.manager.World.Clock.Wall()); err != nil {
			return nil, err
		}
	}
	return next, bucket.Commit(t, next)
}

// setAside keeps a copy of a diverged log, unless the topic accepts the loss of committed records.
func (p *partition) setAside(t *task.Task) error {
	m := p.manager
	from, end := p.Log.LocalStartOffset(), p.Log.LogEndOffset()
	if from == end || controller.ViewOf(m.Context).TopicConfig(p.Topic).UncleanLeaderElection {
		return nil
	}
	name, err := p.Dir.CopyLogAside(t, p.Log, p.Topic, p.Partition, from)
	if errors.Is(err, env.ErrIO) {
		p.Dir.Fail(err)
	} else if err == nil {
		m.World.Log.Warn("set records aside that differ from those in the bucket", p.LogAttrs("offset",
			from, "end_offset", end, "directory", p.Dir.PathOf(name), "remedy", storage.StrayRemedy)...)
	}
	return err
}

// replaceLog discards the log, and restarts it with the records of a manifest.
func (p *partition) replaceLog(t *task.Task, m *remote.Manifest, epoch kafka.LeaderEpoch) error {
	w := p.manager.World
	w.Log.Info("continuing the log from remote storage", p.LogAttrs("log_end_offset",
		p.Log.LogEndOffset(), "remote_start_offset", m.Start, "remote_end_offset", m.End)...)
	w.Trace.Event(AdoptEvent, p.Topic, int64(p.Partition.Partition), int64(m.End))
	if len(m.Entries) > 0 && (m.Mirror || p.Rules.CompactedTopic) {
		return p.downloadLog(t, m, epoch)
	}
	var last remote.Entry
	if len(m.Entries) > 0 {
		last = m.Entries[len(m.Entries)-1]
	}
	prefix, err := p.prefixThrough(t, m, last)
	if err != nil {
		return err
	}
	return p.reset(epoch, func() error { return p.Log.ContinueAt(t, prefix) })
}

// reset calls discard, which replaces the log, while role changes are blocked.
func (p *partition) reset(epoch kafka.LeaderEpoch, discard func() error) error {
	if err := p.checkAwaited(epoch); err != nil {
		return err
	}
	defer p.BeginTruncation()()
	p.ResetHighWatermark()
	err := discard()
	p.LogTruncated()
	return err
}

// downloadLog replaces the log by a full copy of a manifest's records.
func (p *partition) downloadLog(t *task.Task, m *remote.Manifest, epoch kafka.LeaderEpoch) error {
	for offset, first := m.Start, true; offset < m.End; {
		entries, err := p.manager.bucket.Segments(t, m, offset, 1)
		if err != nil {
			return err
		}
		s, err := p.download(t, m, entries[0])
		if err != nil {
			return err
		}
		err = s.Each(func(b batch.Batch) error {
			if b.NextOffset() <= offset {
				return nil
			} else if first {
				base := min(m.Start, b.BaseOffset())
				p.recovery.restoring = true
				if err := p.reset(epoch, func() error { return p.Log.StartAt(t, base) }); err != nil {
					return err
				}
			} else if p.isWithinGap(entries[0], b) {
				return nil
			}
			if first = false; b.NextOffset() <= m.RestoredEnd {
				b = s.Settle(b)
			}
			return p.append(t, b, epoch)
		})
		if err != nil {
			return err
		}
		offset = entries[0].End
	}
	if err := p.Log.AwaitFlushed(t, m.End, kafka.Never); err != nil {
		return err
	}
	return p.reset(epoch, func() error { return p.Log.DeleteRecords(m.Start) })
}

// isWithinGap reports whether the next batch is one of a gap that neither starts a leader epoch nor
// ends the gap. Each would need its own segment, and so its own fetch response. librdkafka reports
// an error once it has received about ten responses with only empty batches.
func (p *partition) isWithinGap(e remote.Entry, b batch.Batch) bool {
	return e.IsGap() && b.NextOffset() < e.End && b.LeaderEpoch() == p.Log.LastLeaderEpoch()
}

// append appends a batch that has its offsets.
func (p *partition) append(t *task.Task, b batch.Batch, epoch kafka.LeaderEpoch) error {
	for {
		if p.recovery.appended += len(b); p.recovery.appended >= p.manager.limits.stepBytes {
			p.recovery.appended = 0
			t.Yield()
		}
		if err := p.Log.AwaitReady(t, len(b), kafka.Never); err != nil {
			return err
		}
		if err := p.checkAwaited(epoch); err != nil {
			return err
		}
		if err := p.Log.AppendFetched(b); !errors.Is(err, journal.ErrCongested) {
			return err
		}
	}
}

// endTransactions writes the markers of the open transactions that began within the manifest. They
// had ended before the upload, so no coordinator will end them again.
func (p *partition) endTransactions(t *task.Task, m *remote.Manifest,
	epoch kafka.LeaderEpoch) error {
	var last *remote.Segment
	for _, producer := range p.Log.Producers() {
		if producer.TransactionStart < 0 || producer.TransactionStart >= m.End {
			continue
		}
		if last == nil && len(m.Entries) > 0 {
			s, err := p.trailer(t, m, m.Entries[len(m.Entries)-1])
			if err != nil {
				return err
			}
			last = &remote.Segment{Aborted: s.Aborted}
		}
		if last == nil {
			continue // its records are deleted, and the coordinator may still be running it
		}
		// After a gap the outcome is unknown, and a commit could expose aborted records.
		aborted := last.IsAborted(producer.ID, m.End-1) || m.Entries[len(m.Entries)-1].IsGap()
		b := marker(&producer, aborted, p.manager.World.Clock.Wall())
		b.SetBaseOffset(p.Log.LogEndOffset())
		b.SetLeaderEpoch(epoch)
		p.manager.World.Trace.Sometimes("a recovering leader ends a transaction", true)
		if err := p.append(t, b, epoch); err != nil {
			return err
		}
	}
	return nil
}

func marker(producer *log.ProducerSnapshot, aborted bool, now kafka.Timestamp) batch.Batch {
	kind := batch.Commit
	if aborted {
		kind = batch.Abort
	}
	return batch.BuildMarker(kind, batch.TransactionMarker{
		CoordinatorEpoch: max(producer.CoordinatorEpoch, 0)}, producer.ID, producer.Epoch, now)
}

// reportRecovered clears RECOVERING in the metadata, so that the next election needs no store. A
// follower that joins the ISR clears it too.
func (p *partition) reportRecovered(t *task.Task) {
	m := p.manager
	for pause := retryPauseMin; !p.Retired && !m.Stopping; pause = min(2*pause, retryPauseMax) {
		metadata := p.Metadata()
		if metadata == nil || metadata.RecoveryState != record.Recovering ||
			metadata.Leader != m.Node.NodeID || metadata.LeaderEpoch != p.recovery.epoch {
			return
		}
		change := kmsg.NewAlterPartitionRequestTopicPartition()
		change.Partition, change.LeaderEpoch = int32(p.Partition.Partition), int32(metadata.LeaderEpoch)
		change.PartitionEpoch = int32(metadata.PartitionEpoch)
		for _, id := range metadata.ISR {
			change.NewEpochISR = append(change.NewEpochISR,
				kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{BrokerID: int32(id), BrokerEpoch: -1})
		}
		q := kmsg.NewPtrAlterPartitionRequest()
		q.Version, q.BrokerID, q.BrokerEpoch = 3, int32(m.Node.NodeID), int64(m.BrokerEpoch())
		q.Topics = []kmsg.AlterPartitionRequestTopic{{TopicID: p.Partition.Topic,
			Partitions: []kmsg.AlterPartitionRequestTopicPartition{change}}}
		m.Cluster.AlterPartition(t, q, alterTimeout) // the metadata shows the result
		t.Sleep(pause)
	}
}
