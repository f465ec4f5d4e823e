package crashimage

import (
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
)

// observer records the promises of a running node. It implements the optional interfaces of
// env.Trace that core/log/observer.go and core/shard/observer.go describe.
type observer struct {
	env.Trace
	node *node
	// next is the wrapped trace, if it observes the node too.
	next nextObserver
}

// nextObserver has the events that an observer passes on.
type nextObserver interface {
	LogHosted(id kafka.TopicPartition, l *log.Log)
	LogAppending(l *log.Log, b batch.Batch)
	LogRemoved(l *log.Log)
	MetadataLoaded(img *image.Image)
}

// guaranteeOf returns nil if the log is not a replica, or the process has crashed in this turn.
func (o observer) guaranteeOf(l *log.Log) *logGuarantee {
	if !o.node.isAlive() {
		return nil
	}
	return o.node.byLog[l]
}

// LogHosted continues a partition's promises with a newly opened log.
func (o observer) LogHosted(id kafka.TopicPartition, l *log.Log) {
	if o.next != nil {
		o.next.LogHosted(id, l)
	}
	n := o.node
	if !n.isAlive() {
		return
	}
	p := n.byID[id]
	if p == nil {
		p = &logGuarantee{id: id, log: l, state: removing}
		n.byID[id] = p
		n.logs = append(n.logs, p)
	}
	delete(n.byLog, p.log)
	n.byLog[l] = p
	if l.Failed() != nil {
		return // an offline log promises nothing new
	}
	if p.shadowed {
		p.batches = nil
	}
	isNew := l.LogEndOffset() == 0 && id != metadataLogID()
	p.shadowed = (isNew || p.shadowed) && n.hasFailedDir()
	p.compactedEnd = p.compactedTo()
	p.log = l
	p.settle()
	l.OnFlushed(func() {
		if o.guaranteeOf(l) != nil {
			p.flushed()
		}
	})
}

// LogAppending records a batch.
func (o observer) LogAppending(l *log.Log, b batch.Batch) {
	if o.next != nil {
		o.next.LogAppending(l, b)
	}
	if p := o.guaranteeOf(l); p != nil {
		p.append(b)
	}
}

// LogTruncating withdraws the promise of the records from end on.
func (o observer) LogTruncating(l *log.Log, end kafka.Offset) {
	p := o.guaranteeOf(l)
	if p == nil {
		return
	}
	p.end = min(p.end, end)
	p.compactedEnd = p.compactedTo()
	if end < p.compactedEnd {
		p.batches = nil // see settle
	}
}

// LogResetting withdraws the promise of the log's offsets.
func (o observer) LogResetting(l *log.Log) {
	if p := o.guaranteeOf(l); p != nil {
		p.state = max(p.state, resetting)
		p.batches = nil
	}
}

// LogSettled promises that a truncation or a reset is durable.
func (o observer) LogSettled(l *log.Log) {
	if p := o.guaranteeOf(l); p != nil && p.state < removing {
		p.settle()
	}
}

// LogRemoving withdraws all promises of a log.
func (o observer) LogRemoving(l *log.Log) {
	if p := o.guaranteeOf(l); p != nil {
		p.state = max(p.state, removing)
	}
}

// LogRemoved promises that a log is gone.
func (o observer) LogRemoved(l *log.Log) {
	if o.next != nil {
		o.next.LogRemoved(l)
	}
	if p := o.guaranteeOf(l); p != nil {
		p.state = removed
		p.batches = nil
	}
}

// MetadataLoaded records an image, and withdraws the promises of the replicas that it removes.
func (o observer) MetadataLoaded(img *image.Image) {
	if o.next != nil {
		o.next.MetadataLoaded(img)
	}
	n := o.node
	last := img.Provenance().LastOffset
	if !n.isAlive() || last <= n.metadata.Provenance().LastOffset {
		return
	}
	n.metadata = img
	n.history[last] = img
	for _, p := range n.logs {
		if p.state < removing && p.id != metadataLogID() && !isAssigned(img, p.id, n.id) {
			p.state = removing
		}
	}
}

// CommittedMetadata returns nil, because the node has its peers.
func (observer) CommittedMetadata() *image.Image { return nil }
