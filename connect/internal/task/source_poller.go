package task

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/extension"
	"odradek/connect/internal/ledger"
	"odradek/connect/internal/offsets"
	"odradek/connect/internal/pipeline"
	"odradek/schema"
)

const (
	recordLimitSetting = "producer.override.max.request.size"
	// Upper bounds on the framing bytes of a single-record batch and of a header.
	recordOverhead = 84
	headerOverhead = 6

	anyPartition = -1
)

var errBlocked = errors.New("the topic cannot be written")

// sourceBatch is an encoded connect.Batch, which shares no memory that the source may change.
type sourceBatch struct {
	polled   int // the record count before filtering and rejection
	records  []sourceRecord
	offsets  []sourceRecord
	notes    []offsets.Write // the changes of the converters' memory
	topics   []topicUse
	rejected []rejection
	tried    []string // the parts on trial whose first records are in this batch
	// outage is set if the schema registry is unavailable. The other fields are then invalid, and the
	// next poll encodes the same records again.
	outage error

	observed      bool // the source is a connect.CommitObserver
	sourceOffsets []connect.SourceOffset

	// Backing storage for the records.
	bytes   []byte
	headers []gateway.Header
}

type sourceRecord struct {
	gateway.Record
	to                gateway.TopicPartition
	index             int // the record's index in connect.Batch.Records
	hasTime, rerouted bool
}

// largestRecord identifies the record to report if a broker rejects a batch as too large.
type largestRecord struct {
	size, index    int
	position, part string
}

func (l largestRecord) String() string { return fmt.Sprintf("%s (%d bytes)", l.position, l.size) }

// poller is the part of a source's session that runs on its thread.
type poller struct {
	*Config
	task        connect.Task
	blocked     map[string]error       // see sourceRunner
	untried     map[string]*suspension // the parts on trial that have had no record yet
	stored      *offsets.Snapshot
	start       []connect.SourceOffset
	recordLimit int
	pipeline    *pipeline.Pipeline
	tail        convert.Tail
	memory      *convert.Memory
	source      connect.Source
	observer    connect.CommitObserver
	verbatim    extension.VerbatimSource // nil if the records need the pipeline
	batch       connect.Batch
	holding     bool           // batch waits for the schema registry
	record      connect.Record // the record being transformed
	topicIndex  map[string]int // each topic's index in the current sourceBatch.topics
}

func newPoller(
	r *sourceRunner, thread Thread, stored *offsets.Snapshot, start []connect.SourceOffset,
) *poller {
	p := &poller{Config: &r.Config, task: r.health.newTask(), stored: stored, start: start,
		blocked: maps.Clone(r.blocked), untried: maps.Clone(r.trials), tail: r.tailOn(thread),
		recordLimit: r.Spec.Common.Int(recordLimitSetting), topicIndex: map[string]int{}}
	p.task.Suspended = r.suspendedParts()
	return p
}

func (p *poller) open(ctx context.Context) (err error) {
	task := p.task
	task.Offsets, task.Reroutes, task.IsOutbox = p.start, p.Spec.Reroutes(), p.Spec.IsOutbox
	task.Verbatim = p.Spec.Verbatim()
	task.HidesFields = p.Spec.HidesFields()
	task.HidesKeyField = p.Spec.HidesKeyField
	if p.pipeline, err = p.openPipeline(); err != nil {
		return err
	}
	p.memory = convert.NewMemory(p.stored.Memory())
	p.pipeline.UseHistory(p.tail, p.memory)
	source, err := p.Spec.Plugin.OpenSource(ctx, &task)
	if err == nil {
		p.source = source
		p.pipeline.Catalog, _ = source.(pipeline.Catalog)
		p.observer, _ = source.(connect.CommitObserver)
	}
	if v, ok := p.source.(extension.VerbatimSource); ok && task.Verbatim {
		p.verbatim = v
		v.UseBytes()
	}
	return err
}

func (p *poller) close(ctx context.Context, commits []connect.Commit) (err error) {
	if p.pipeline != nil {
		p.pipeline.Close()
	}
	if p.source == nil {
		return nil
	}
	defer func() { err = errors.Join(err, p.source.Close()) }()
	if err := p.report(ctx, commits); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

func (p *poller) report(ctx context.Context, commits []connect.Commit) error {
	for i := 0; i < len(commits) && p.observer != nil; i++ {
		if err := p.observer.Committed(ctx, commits[i]); err != nil {
			p.observer = nil // stop reporting, or the source would see a gap in its commits
			return err
		}
	}
	return nil
}

// poll reports the given commits to the source, and then overwrites b with the next batch.
func (p *poller) poll(ctx context.Context, commits []connect.Commit, b *sourceBatch) error {
	clear(b.records)
	clear(p.topicIndex)
	*b = sourceBatch{records: b.records[:0], offsets: b.offsets[:0], topics: b.topics[:0],
		bytes: b.bytes[:0], headers: b.headers[:0], observed: p.observer != nil}
	if err := p.report(ctx, commits); err != nil {
		return err
	}
	if !p.holding {
		var err error
		if p.batch, err = p.source.Poll(ctx); err != nil {
			return err
		}
	}
	batch := p.batch
	b.polled = len(batch.Records)
	err := p.encodeAll(ctx, b, batch)
	if p.holding = errors.Is(err, schema.ErrUnavailable); p.holding {
		b.outage = err
		return nil
	} else if err != nil {
		return err
	}
	for i := range b.topics {
		b.topics[i].written.Last = ledger.DigestOf(b.records[b.topics[i].last].Record)
		largest := &b.topics[i].largest
		largest.position, largest.part = position(batch, largest.index), part(batch, largest.index)
	}
	for i := 0; i < b.polled && len(p.untried) > 0; i++ {
		if name := part(batch, i); p.untried[name] != nil {
			b.tried = append(b.tried, name)
			delete(p.untried, name)
		}
	}
	b.notes = p.stored.EncodeMemory(p.memory.TakeChanges())
	for _, o := range batch.Offsets {
		to, record, err := p.stored.Encode(o)
		if err != nil {
			return err
		}
		b.offsets = append(b.offsets, sourceRecord{Record: record, to: to})
		if b.observed {
			b.sourceOffsets = append(b.sourceOffsets, connect.SourceOffset{
				Partition: maps.Clone(o.Partition), Offset: maps.Clone(o.Offset)})
		}
	}
	return nil
}

// encodeAll adds the records of batch to b. After a bad record it continues, to find all parts that
// must be suspended.
func (p *poller) encodeAll(ctx context.Context, b *sourceBatch, batch connect.Batch) error {
	var failures partFailures
	var raw []extension.VerbatimRecord
	if p.verbatim != nil {
		raw = p.verbatim.Bytes()
	}
	for i := range batch.Records {
		var err error
		if p.verbatim != nil {
			err = p.addVerbatim(b, &batch.Records[i], raw[i], i)
		} else {
			p.record = batch.Records[i]
			err = p.encode(ctx, b, i)
		}
		if err == nil {
			continue
		} else if schema.Outage(err) {
			return err
		}
		f := partFailure{part: part(batch, i)}
		switch rejected := p.sourceRejection(position(batch, i), &batch.Records[i], err); {
		case errors.Is(err, errBlocked):
			f.topic, f.cause = p.record.Topic, p.blocked[p.record.Topic]
		case p.Spec.Errors.Tolerate && pipeline.Tolerable(err):
			b.rejected = append(b.rejected, rejected)
			continue
		default:
			f.cause = rejected.fatal()
		}
		if f.part == "" {
			return recordError{f.cause}
		} else if !slices.ContainsFunc(failures, func(g partFailure) bool { return g.part == f.part }) {
			failures = append(failures, f)
		}
	}
	if len(failures) > 0 {
		return failures
	}
	return nil
}

// encode adds p.record to b, unless a transform drops it.
func (p *poller) encode(ctx context.Context, b *sourceBatch, index int) error {
	r := &p.record
	topic, partition, hasPartition := r.Topic, r.Partition, r.HasPartition
	key, value, keep, err := p.pipeline.Encode(ctx, r)
	if err != nil || !keep {
		return err
	}
	if err := p.add(b, r, b.copy(key), b.copy(value), index); err != nil {
		return err
	}
	added := &b.records[len(b.records)-1]
	added.rerouted = r.Topic != topic || (hasPartition && added.to.Partition != partition)
	return nil
}

// addVerbatim adds a record of an extension.VerbatimSource to b. On failure, it completes r for the
// report.
func (p *poller) addVerbatim(
	b *sourceBatch, r *connect.Record, raw extension.VerbatimRecord, i int,
) error {
	err := p.add(b, r, raw.Key, raw.Value, i)
	if err == nil {
		return nil
	}
	if raw.Key != nil {
		r.Key = data.Value{Data: raw.Key}
	}
	if raw.Value != nil {
		r.Value = data.Value{Data: raw.Value}
	}
	p.record = *r
	return err
}

// add adds r to b, with an encoded key and value that b may keep.
func (p *poller) add(b *sourceBatch, r *connect.Record, key, value []byte, index int) error {
	size := recordOverhead + len(key) + len(value)
	for _, h := range r.Headers {
		size += headerOverhead + len(h.Key) + len(h.Value)
	}
	to := gateway.TopicPartition{Topic: r.Topic, Partition: anyPartition}
	switch {
	case size > p.recordLimit:
		return fmt.Errorf("record of %d bytes exceeds the limit of %d; raise %s and the "+
			"max.message.bytes of topic %s", size, p.recordLimit, recordLimitSetting, r.Topic)
	case r.HasPartition && r.Partition+1 <= 0:
		return fmt.Errorf("partition %d is out of range", r.Partition)
	case r.HasPartition:
		to.Partition = r.Partition
	}
	if err := p.useTopic(b, to, size, index); err != nil {
		return err
	}
	start := len(b.headers)
	for _, h := range r.Headers {
		b.headers = append(b.headers, gateway.Header{Key: h.Key, Value: b.copy(h.Value)})
	}
	// Setting the fields in place saves copying the record.
	b.records = slices.Grow(b.records, 1)[:len(b.records)+1]
	added := &b.records[len(b.records)-1]
	added.to = to
	added.index = index
	added.hasTime = !r.Time.IsZero()
	added.rerouted = false
	added.Key = key
	added.Value = value
	added.Headers = b.headers[start:]
	added.Timestamp = r.Time.UnixMilli()
	return nil
}

func (p *poller) useTopic(b *sourceBatch, to gateway.TopicPartition, size, index int) error {
	i := len(b.topics) - 1
	known := i >= 0 && b.topics[i].name == to.Topic
	if !known {
		i, known = p.topicIndex[to.Topic]
	}
	if !known {
		if err := pipeline.CheckTopic(to.Topic); err != nil {
			return fmt.Errorf("topic %.300q: %w", to.Topic, err)
		} else if err := p.checkWritable(to.Topic); err != nil {
			return err
		} else if p.blocked[to.Topic] != nil {
			return errBlocked
		}
		i = len(b.topics)
		p.topicIndex[to.Topic], b.topics = i, append(b.topics, topicUse{name: to.Topic, partitionsMin: 1})
	}
	t := &b.topics[i]
	t.written.Records++
	t.last = len(b.records)
	if t.partitionsMin = max(t.partitionsMin, to.Partition+1); size > t.largest.size {
		t.largest.size, t.largest.index = size, index
	}
	return nil
}

// copy copies data into b.bytes, preserving the difference between null and empty. When b.bytes
// grows, earlier records keep the old array.
func (b *sourceBatch) copy(data []byte) []byte {
	if len(data) == 0 {
		return data
	}
	b.bytes = append(b.bytes, data...)
	return b.bytes[len(b.bytes)-len(data):]
}

func position(batch connect.Batch, i int) string {
	if batch.Position != nil {
		return batch.Position(i)
	}
	if len(batch.Offsets) == 0 {
		return fmt.Sprintf("record %d of a batch", i+1)
	}
	last := batch.Offsets[len(batch.Offsets)-1]
	return fmt.Sprintf("record %d of the batch that ends at %v %v", i+1, last.Partition, last.Offset)
}
