package crashimage

import (
	"errors"
	"fmt"
	"slices"

	"odradek/controller/raft"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/sim/exempt"
)

var (
	// Exemption from crash-image-recovers: A node may refuse to start if its disks were damaged.
	imageHalts = exempt.New("image-halts")
	// Exemption from crash-image-recovers: A node may report the loss of a log if that log's files
	// were damaged, or those that all logs depend on.
	imageReportsLoss = exempt.New("image-reports-loss")
	// Exemption from crash-image-recovers: A node may wait for its cluster if it is new, or its
	// metadata was damaged.
	imageAwaitsPeers = exempt.New("image-awaits-peers")
	// Exemption from crash-image-recovers: A replica may be offline if it was being removed, or if it
	// has never had a log because a directory was unreadable.
	imageWithoutReplica = exempt.New("image-without-replica")
	// Exemption from crash-image-recovers: Recovery may replace a damaged replica outside the ISR and
	// the ELR. A replica that was created while a directory was offline may continue from an earlier
	// copy there. In the ISR or the ELR, that copy must have all acknowledged records.
	imageReplacesLog = exempt.New("image-replaces-log")
)

func (t *trial) excuses(e exempt.Exemption, withinBound bool) bool {
	return e.Excuses(t.node.checker.world, withinBound)
}

// verify compares the recovered broker with the node's promises.
func (t *trial) verify() error {
	p := t.process
	if !t.machine.Up() || (p.report == nil && !t.excuses(imageAwaitsPeers, t.mayAwaitPeers())) {
		return t.whyStuck()
	}
	if p.report == nil {
		return nil
	}
	if err := t.verifyQuorum(); err != nil {
		return err
	}
	if err := t.verifyMetadata(); err != nil {
		return err
	}
	if err := t.verifyOnline(); err != nil {
		return err
	}
	for _, guarantee := range t.node.logs {
		if err := t.verifyLog(guarantee); err != nil {
			return fmt.Errorf("%s: %w", guarantee.log.Dir(), err)
		}
	}
	return nil
}

// reported returns a failure that the broker has reported for a log, unless damage justifies it.
func (t *trial) reported(dir string, err error) error {
	if t.excuses(imageReportsLoss, t.isCorrupt(dir)) {
		return nil
	}
	return err
}

// mayAwaitPeers reports whether the node may have to discover its cluster before it can start.
func (t *trial) mayAwaitPeers() bool {
	isNew := t.node.metadata.Provenance().LastOffset < 0 && t.node.vote.Epoch == 0
	return t.node.inCluster && t.process.shards[0].Quorum() == nil && (isNew || t.isCorrupt(""))
}

// loss returns what the recovered node knows that it has lost of the quorum's state.
func (t *trial) loss() raft.Loss {
	if q := t.process.shards[0].Quorum(); q != nil {
		return q.Loss
	}
	return raft.Loss{}
}

func (t *trial) verifyQuorum() error {
	q := t.process.shards[0].Quorum()
	if q == nil {
		return nil
	}
	if q.Loss != (raft.Loss{}) && !t.excuses(imageReportsLoss, t.isCorrupt("")) {
		return fmt.Errorf("the node has lost its metadata log or its vote: %+v", q.Loss)
	}
	return t.node.vote.verify(vote{State: q.AnnouncedState(), loss: q.Loss})
}

// verify fails if the recovered node could vote in a way that v rules out.
func (v vote) verify(got vote) error {
	var intact raft.Position
	switch {
	case v.loss.Log != intact && got.loss.Log == intact:
		return errors.New("the node no longer knows that its metadata log is incomplete")
	case got.loss.Vote:
		return nil
	case v.loss.Vote:
		return errors.New("the node no longer knows that it has lost its vote")
	case got.Epoch < v.Epoch:
		return fmt.Errorf("the quorum epoch goes back from %d to %d", v.Epoch, got.Epoch)
	case got.Epoch > v.Epoch || got.Leader != kafka.NoBroker:
		// The node grants no vote in v.Epoch.
	case v.Leader != kafka.NoBroker:
		return fmt.Errorf("the node no longer knows that node %d leads epoch %d", v.Leader, v.Epoch)
	case v.Voted != raft.NoVoter() && got.Voted.ID != v.Voted.ID:
		return fmt.Errorf("the vote for node %d in epoch %d is lost", v.Voted.ID, v.Epoch)
	}
	return nil
}

// verifyMetadata checks the snapshot. verifyLog checks the records after it.
func (t *trial) verifyMetadata() error {
	snapshot := t.process.snapshot
	last := snapshot.Provenance().LastOffset
	if start := t.process.logs[metadataLogID()].start; start > last+1 {
		return fmt.Errorf("the metadata log starts at offset %d, but its snapshot ends at %d", start,
			last+1)
	}
	want := t.node.history[last]
	delete(t.node.history, last)
	if want != nil && !slices.Equal(encode(want), encode(snapshot)) {
		return fmt.Errorf("the metadata snapshot differs from the metadata at offset %d", last)
	}
	return nil
}

func encode(img *image.Image) (encoded []byte) {
	for r := range img.Records() {
		encoded = record.Append(encoded, r)
	}
	return encoded
}

// verifyOnline requires a usable log for every replica, even one that was still being created.
func (t *trial) verifyOnline() error {
	p := t.process
	for topic := range p.metadata.Topics() {
		for i := range topic.Partitions() {
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if !isAssigned(p.shards[0].Metadata(), id, t.node.id) || p.logs[id].isOnline() {
				continue
			}
			guarantee := t.node.byID[id]
			wasLeaving := guarantee != nil && guarantee.state >= removing // it is re-replicated
			isLost := t.node.startedAsLost(p.shards[0].Metadata(), id)
			if t.excuses(imageWithoutReplica, wasLeaving || isLost) {
				continue
			}
			dir := log.DirName(topic.Name, id.Partition)
			offline := fmt.Errorf("%s is offline: %v", dir, errors.Join(p.report.Offline...))
			if err := t.reported(dir, offline); err != nil {
				return err
			}
		}
	}
	return nil
}

// startedAsLost reports whether a replica has never had a log, because an unreadable directory
// could have held one, and cannot be elected. It stays offline until the partition has a leader.
func (n *node) startedAsLost(img *image.Image, id kafka.TopicPartition) bool {
	p := img.Partition(id)
	isLost := n.byID[id] == nil && n.hadDiskErrors() && p.Directory(n.id) == record.LostDirectory()
	isCandidate := slices.Contains(slices.Concat(p.ISR, p.ELR, p.LastKnownELR), n.id)
	return isLost && !isCandidate && p.Leader == kafka.NoBroker
}

func (r *recovered) isOnline() bool { return r != nil && r.online }

func (t *trial) verifyLog(p *logGuarantee) error {
	got := t.process.logs[p.id]
	if !got.isOnline() {
		return nil // it is deleted, or verifyOnline has accepted it
	}
	// An interrupted process may have appended records, so the upper bounds apply to what it found.
	first := got
	if t.interrupted != nil && t.interrupted.logs[p.id].isOnline() {
		first = t.interrupted.logs[p.id]
	}
	if p.state == removed && !p.shadowed && first.end > first.localStart {
		return fmt.Errorf("the deleted log reappears with offsets %d to %d", first.start, first.end-1)
	}
	if p.state != kept {
		return nil
	}
	err := t.verifyKept(p, first, got)
	if err != nil && t.excuses(imageReplacesLog, t.mayReplace(p, got)) {
		return nil
	}
	return err
}

// verifyKept checks a log as the first and the last process have recovered it.
func (t *trial) verifyKept(p *logGuarantee, first, got *recovered) error {
	end := p.requiredEnd(t.crash.losesCache() || t.node.hadDiskErrors())
	if p.shadowed && got.end >= end {
		return t.verifyRecords(p, got, end)
	}
	if first.end >= end {
		// A recovered log reports all its records as flushed. Only the metadata log can shrink during
		// startup, when that finishes the installation of a snapshot.
		end = min(first.end, first.log.LogEndOffset())
	}
	bounds := *first
	if !t.isTiered(p.id) {
		// Recovery may have kept an uncommitted record that disables tiered storage, which drops the
		// offloaded records. The local start offset is still checked.
		bounds.start = min(bounds.start, p.log.LogStartOffset())
	}
	if err := p.verifyOffsets(&bounds, got, end); err != nil {
		return err
	}
	if got.end == first.end {
		if err := p.verifyProducers(got); err != nil {
			return err
		}
	}
	return t.verifyRecords(p, got, min(first.end, got.end))
}

// isTiered reports whether the recovered metadata enables tiered storage for a partition.
func (t *trial) isTiered(id kafka.TopicPartition) bool {
	img := t.process.metadata
	topic := img.TopicByID(id.Topic)
	return topic != nil && config.IsTiered(img.Config(image.TopicResource(topic.Name)))
}

// mayReplace reports whether recovery may have replaced a log, because the node cannot be elected
// until it has replicated that log again.
func (t *trial) mayReplace(p *logGuarantee, got *recovered) bool {
	if p.id == metadataLogID() {
		return t.loss().Log != (raft.Position{}) && got.end == 0 // verifyQuorum has accepted the loss
	}
	// The image may have a snapshot that is newer than the metadata of the running node.
	return (t.isCorrupt(p.log.Dir()) || p.shadowed) && !t.node.isReliedOn(t.process.metadata, p.id)
}

// verifyOffsets checks the bounds of a log, as the first and the last process have recovered it.
// The records before end must survive.
func (p *logGuarantee) verifyOffsets(first, last *recovered, end kafka.Offset) error {
	switch start, localStart := p.log.LogStartOffset(), p.log.LocalStartOffset(); {
	case last.end < end:
		return fmt.Errorf("the acknowledged offsets %d to %d are lost", last.end, end-1)
	case first.end > p.writtenEnd:
		return fmt.Errorf("the truncated offsets %d to %d reappear", p.writtenEnd, first.end-1)
	case last.start < p.start:
		return fmt.Errorf("the deleted offsets %d to %d reappear", last.start, p.start-1)
	case first.start > start:
		return fmt.Errorf("offsets %d to %d are lost from the start", start, first.start-1)
	case first.localStart > localStart:
		return fmt.Errorf("the local copy of offsets %d to %d is lost", localStart, first.localStart-1)
	}
	return nil
}
