package crashimage

import (
	"slices"
	"sort"

	"odradek/controller/raft"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
)

// guarantees is what a node must have after a crash. It outlives the node's processes.
type guarantees struct {
	// logs are in the order of their creation. byLog has those that the current process has opened.
	logs  []*logGuarantee
	byID  map[kafka.TopicPartition]*logGuarantee
	byLog map[*log.Log]*logGuarantee
	vote  vote
	// metadata is the newest committed image that the node has loaded.
	metadata *image.Image
	// history has the loaded images by their last offset, until a snapshot has been compared with one.
	history map[kafka.Offset]*image.Image
}

// vote is a node's election state, and what it knows that it has lost.
type vote struct {
	raft.State
	loss raft.Loss
}

func newGuarantees() *guarantees {
	return &guarantees{byID: map[kafka.TopicPartition]*logGuarantee{},
		byLog: map[*log.Log]*logGuarantee{},
		vote:  vote{State: raft.StateOfNew()}, metadata: image.Empty(),
		history: map[kafka.Offset]*image.Image{}}
}

// endProcess notes that the node's process has exited.
func (all *guarantees) endProcess(powerLost bool) {
	clear(all.byLog)
	for _, p := range all.logs {
		p.end = p.requiredEnd(powerLost)
	}
}

// logState is what a crash may do to a log.
type logState uint8

const (
	// kept: the log must survive.
	kept logState = iota
	// resetting: the log is empty, and may have its old or its new offsets.
	resetting
	// removing: the log may or may not survive.
	removing
	// removed: its records must not reappear.
	removed
)

// logGuarantee is what a node has promised about one partition.
type logGuarantee struct {
	id kafka.TopicPartition
	// log is the latest process's log. It is only inspected.
	log   *log.Log
	state logState
	// The node has reported the records before start as deleted, and those before end as flushed.
	start, end kafka.Offset
	// writtenEnd is the end of the records that were written and not truncated.
	writtenEnd kafka.Offset
	// compactedEnd is the offset up to which earlier processes have compacted the log.
	compactedEnd kafka.Offset
	// shadowed is set if the log was created while a directory was offline. In an image that
	// directory works, so recovery may choose an earlier copy if it has the acknowledged records.
	shadowed bool
	// batches are the last batches before writtenEnd, without omissions.
	batches []*appended
}

// appended is a batch as it was appended.
type appended struct {
	batch.Batch
	// newProducer is set if the log had no state for the producer, which may have expired.
	newProducer bool
	// isMarker is set for a transaction marker, and aborts if that is an abort marker.
	isMarker, aborts bool
	// records and thinned are caches; see compaction.go.
	records []recordDigest
	thinned thinnedBatch
}

func newAppended(b batch.Batch) *appended {
	_, kind, isMarker := batch.ReadEnd(b)
	return &appended{Batch: slices.Clone(b), isMarker: isMarker,
		aborts: isMarker && kind == batch.Abort}
}

// requiredEnd returns the end of the records that must survive. With flush.policy=background that
// depends on whether the page cache does.
func (p *logGuarantee) requiredEnd(cacheLost bool) kafka.Offset {
	if durable := p.log.DurableEndOffset(); cacheLost && durable < p.log.FlushedEndOffset() {
		return min(p.end, durable)
	}
	return p.end
}

// compactedTo returns the offset below which compaction may have removed records.
func (p *logGuarantee) compactedTo() kafka.Offset {
	return max(p.compactedEnd, p.log.CompactedEndOffset())
}

// indexOf returns the index of the first batch that ends after an offset.
func (p *logGuarantee) indexOf(offset kafka.Offset) int {
	return sort.Search(len(p.batches), func(i int) bool { return p.batches[i].NextOffset() > offset })
}

// settle takes the offsets of a log that has no change in flight.
func (p *logGuarantee) settle() {
	end := p.log.LogEndOffset()
	// Either the log has unknown batches, or it has lost records that had superseded others.
	if end > p.writtenEnd || end < p.compactedEnd {
		p.batches = nil
		p.compactedEnd = 0
	}
	p.batches = p.batches[:p.indexOf(end)]
	p.state = kept
	p.start = p.log.FlushedStartOffset()
	p.end = p.log.FlushedEndOffset()
	p.writtenEnd = end
}

func (p *logGuarantee) flushed() {
	p.start = max(p.start, p.log.FlushedStartOffset())
	p.end = max(p.end, p.log.FlushedEndOffset())
}

func (p *logGuarantee) append(b batch.Batch) {
	if end := p.log.LogEndOffset(); end < p.writtenEnd { // the previous append has failed
		p.batches = p.batches[:p.indexOf(end)]
	}
	one := newAppended(b)
	one.newProducer = b.ProducerID() >= 0 && !p.log.KnowsProducer(b.ProducerID())
	p.batches = append(p.batches, one)
	p.writtenEnd = b.NextOffset()
}

func metadataLogID() kafka.TopicPartition {
	return kafka.TopicPartition{Topic: kafka.MetadataTopicID()}
}

// isAssigned reports whether the metadata gives a node a replica of a partition.
func isAssigned(img *image.Image, id kafka.TopicPartition, node kafka.BrokerID) bool {
	p := img.Partition(id)
	return p != nil && slices.Contains(p.Replicas, node)
}
