package storage

import (
	"fmt"
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// kafkaLog is a log written by Kafka and its expected state.
type kafkaLog struct {
	topic     string
	id        kafka.TopicPartition
	compacted bool
	segments  []*kafkaSegment
	// records covers [start, end), including compacted records.
	records []*kafkaRecord
	// transactions are ordered by first offset.
	transactions []*transaction
	start, end   kafka.Offset
	// epochs holds the start offset of each leader epoch; leaderEpoch is the latest epoch.
	epochs      []kafka.Offset
	leaderEpoch kafka.LeaderEpoch
}

// kafkaSegment holds a segment's batches and the contents of its auxiliary files.
type kafkaSegment struct {
	base    kafka.Offset
	batches []*kafkaBatch
	// producers is the producer state at the segment's start. aborted lists the transactions whose
	// abort markers are in the segment.
	producers []kafkaProducer
	aborted   []abortedEntry
}

// kafkaBatch is a batch before it is written.
type kafkaBatch struct {
	base    kafka.Offset
	epoch   kafka.LeaderEpoch
	at      kafka.Timestamp
	codec   batch.Codec
	from    kafkaProducer
	txn     *transaction
	records []*kafkaRecord
	// marker is nil unless the batch is a transaction marker.
	marker batch.Batch
	// removed is set if compaction has removed the whole batch.
	removed bool
}

// kafkaRecord is a record, in a transaction or not.
type kafkaRecord struct {
	offset  kafka.Offset
	content client.Content
	hash    check.Hash
	txn     *transaction
	// removed is set if compaction has removed the record.
	removed bool
}

// transaction is a producer's transaction in one partition.
type transaction struct {
	producer kafka.ProducerID
	epoch    kafka.ProducerEpoch
	first    kafka.Offset
	// commits is the actual or planned outcome.
	commits bool
	state   transactionState
	// endedByClient is set if a client of the run ended it.
	endedByClient bool
}

// transactionState is a client's knowledge of whether a transaction has ended.
type transactionState uint8

const (
	isOpen transactionState = iota
	// mayHaveEnded means that the WriteTxnMarkers response was lost.
	mayHaveEnded
	hasEnded
)

// kafkaProducer is a producer's state, as stored in a .snapshot file.
type kafkaProducer struct {
	id       kafka.ProducerID
	epoch    kafka.ProducerEpoch
	sequence kafka.Sequence
	// last is the last offset of the producer's last batch, and delta is that batch's lastOffsetDelta.
	last    kafka.Offset
	delta   int32
	at      kafka.Timestamp
	current *transaction
}

const (
	takenProducers = 4
	takenKeys      = 6
)

// drawLog generates a log that several producers wrote in the last minute.
func drawLog(draw *chance.Stream, empty kafkaLog, now kafka.Timestamp) *kafkaLog {
	w := newLogWriter(draw, empty, now)
	l := w.log
	for range 8 + draw.Below(40) {
		w.step()
	}
	w.finish()
	if draw.OneIn(3) && len(l.segments) > 1 {
		l.dropFirst()
	}
	return l
}

// newLogWriter returns a writer for an empty log.
func newLogWriter(draw *chance.Stream, l kafkaLog, now kafka.Timestamp) *logWriter {
	w := &logWriter{draw: draw, log: &l, at: now - 60_000}
	for i := range w.producers {
		w.producers[i] = kafkaProducer{id: shape.TakeoverProducersMin + kafka.ProducerID(i),
			sequence: -1, last: -1}
	}
	l.epochs = []kafka.Offset{0}
	w.roll()
	return w
}

// finish completes the log after its last batch, and sometimes compacts it.
func (w *logWriter) finish() {
	l := w.log
	l.leaderEpoch = kafka.LeaderEpoch(len(l.epochs) - 1)
	if l.compacted && w.draw.OneIn(2) {
		l.compact()
	}
}

// logWriter writes a log batch by batch.
type logWriter struct {
	draw      *chance.Stream
	log       *kafkaLog
	at        kafka.Timestamp
	producers [takenProducers]kafkaProducer
}

// step appends a batch or a transaction marker for a random producer. The producer with the lowest
// ID never uses transactions.
func (w *logWriter) step() {
	draw := w.draw
	w.advance()
	p := &w.producers[draw.Below(takenProducers)]
	switch {
	case p.current != nil && draw.OneIn(3):
		w.endTransaction(p)
		return
	case p.current == nil && p.id > shape.TakeoverProducersMin:
		w.beginTransaction(p)
	}
	w.append(p)
}

// advance advances the timestamp, and sometimes starts a new segment or leader epoch.
func (w *logWriter) advance() {
	l, draw := w.log, w.draw
	w.at += kafka.Timestamp(draw.Below(100))
	if draw.OneIn(8) && l.end > l.segments[len(l.segments)-1].base {
		w.roll()
	}
	if draw.OneIn(8) && l.end > l.epochs[len(l.epochs)-1] {
		l.epochs = append(l.epochs, l.end)
	}
}

func (w *logWriter) beginTransaction(p *kafkaProducer) {
	p.current = &transaction{producer: p.id, epoch: p.epoch, first: w.log.end,
		commits: w.draw.OneIn(2)}
	w.log.transactions = append(w.log.transactions, p.current)
}

func (w *logWriter) append(p *kafkaProducer) {
	l := w.log
	codec := batch.Codec(w.draw.Below(5))
	var all []client.Content
	for i := range 1 + kafka.Offset(w.draw.Below(3)) {
		all = append(all, client.Content{Key: fmt.Appendf(nil, "key-%d", w.draw.Below(takenKeys)),
			Value: fmt.Appendf(nil, "%s-%d at %d", l.topic, l.id.Partition, l.end+i)})
	}
	w.appendAll(p, codec, all...)
}

// appendAll appends a batch, which has no producer ID if the producer is nil.
func (w *logWriter) appendAll(p *kafkaProducer, codec batch.Codec, all ...client.Content) {
	l := w.log
	if p == nil {
		p = &kafkaProducer{id: kafka.NoProducerID, epoch: kafka.NoProducerEpoch}
	}
	b := w.newBatch(p)
	b.codec = codec
	p.delta = int32(len(all)) - 1
	b.from.sequence = kafka.NoSequence
	if p.id != kafka.NoProducerID {
		b.from.sequence = p.sequence.Plus(1)
	}
	p.sequence, p.at = p.sequence.Plus(1+p.delta), w.at
	for _, content := range all {
		r := &kafkaRecord{offset: l.end, txn: p.current, content: content, hash: content.Hash()}
		b.records, l.records = append(b.records, r), append(l.records, r)
		l.end++
	}
	p.last = l.end - 1
}

// newBatch begins a batch at the end of the log.
func (w *logWriter) newBatch(p *kafkaProducer) *kafkaBatch {
	s := w.log.segments[len(w.log.segments)-1]
	b := &kafkaBatch{base: w.log.end, epoch: kafka.LeaderEpoch(len(w.log.epochs) - 1), at: w.at,
		from: *p, txn: p.current}
	s.batches = append(s.batches, b)
	return b
}

// endTransaction appends a producer's transaction marker.
func (w *logWriter) endTransaction(p *kafkaProducer) {
	l, t := w.log, p.current
	b := w.newBatch(p)
	kind := batch.Abort
	if t.commits {
		kind = batch.Commit
	}
	b.marker = batch.BuildMarker(kind, batch.TransactionMarker{CoordinatorEpoch: 1}, p.id, p.epoch,
		w.at)
	l.end++
	t.state, p.current = hasEnded, nil
	if !t.commits {
		s := l.segments[len(l.segments)-1]
		s.aborted = append(s.aborted, abortedEntry{t, b.base, min(l.firstOpen(), l.end)})
	}
}

// roll starts a new segment.
func (w *logWriter) roll() {
	w.log.segments = append(w.log.segments, &kafkaSegment{base: w.log.end,
		producers: slices.Clone(w.producers[:])})
}

// firstOpen returns the first offset of the earliest possibly open transaction, or the log end
// offset.
func (l *kafkaLog) firstOpen() kafka.Offset {
	for _, t := range l.transactions {
		if t.state != hasEnded {
			return t.first
		}
	}
	return l.end
}

// compact simulates Kafka's cleaner on all segments but the last, below the first open transaction.
// A producer's last batch is kept even if it is empty, because it determines the producer's next
// sequence.
func (l *kafkaLog) compact() {
	end := min(l.segments[len(l.segments)-1].base, l.firstOpen())
	newest := map[string]bool{}
	for _, r := range slices.Backward(l.records) {
		counts := r.txn == nil || r.txn.commits
		key := string(r.content.Key)
		r.removed = r.offset < end && (!counts || newest[key])
		newest[key] = newest[key] || counts && r.offset < end
	}
	followed := map[kafka.ProducerID]bool{}
	for _, s := range slices.Backward(l.segments) {
		for _, b := range slices.Backward(s.batches) {
			if b.marker == nil {
				b.removed = followed[b.from.id] && !slices.ContainsFunc(b.records,
					func(r *kafkaRecord) bool { return !r.removed })
				followed[b.from.id] = true
			}
		}
	}
}

// dropFirst deletes the first segment, as retention does. That may remove the first records of a
// transaction.
func (l *kafkaLog) dropFirst() {
	l.segments = l.segments[1:]
	l.start = l.segments[0].base
	l.records = slices.DeleteFunc(l.records, func(r *kafkaRecord) bool { return r.offset < l.start })
}

// build encodes the batch.
func (b *kafkaBatch) build() batch.Batch {
	if b.marker != nil {
		b.marker.SetBaseOffset(b.base)
		b.marker.SetLeaderEpoch(b.epoch)
		return b.marker
	}
	builder := batch.NewBuilder().Compress(b.codec, batch.DefaultLevel).At(b.base, b.epoch).
		Producer(b.from.id, b.from.epoch, b.from.sequence).Span(int32(len(b.records) - 1))
	if b.txn != nil {
		builder.Transactional()
	}
	for i, r := range b.records {
		if !r.removed {
			builder.AppendAt(int32(i), b.at, batch.Record{Key: r.content.Key, Value: r.content.Value})
		}
	}
	return builder.Build()
}

// settings returns the topic's settings.
func (l *kafkaLog) settings() []config.Entry {
	all := []config.Entry{{Name: config.RetentionMs, Value: "-1"},
		{Name: config.SegmentMs, Value: "400"}, {Name: "file.delete.delay.ms", Value: "100"}}
	if l.compacted {
		all = append(all, config.Entry{Name: config.CleanupPolicy, Value: config.CleanupCompact},
			config.Entry{Name: config.MinCleanableDirtyRatio, Value: "0.0"})
	}
	return all
}
