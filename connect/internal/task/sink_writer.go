package task

import (
	"context"
	"time"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/pipeline"
)

// writeBytesMax limits the records passed to one Write. The last record may exceed it.
const writeBytesMax = 1 << 20

// writer is the part of a sink's session that runs on its thread.
type writer struct {
	*Config
	task   connect.Task
	reject func([]deadLetter) error
	commit func([]connect.SinkOffset) error

	samples      pipeline.Samples
	pipeline     *pipeline.Pipeline
	sink         connect.Sink
	checkpointer connect.Checkpointer

	// The input collected for the next Write.
	records []connect.SinkRecord
	headers headerSlab
	letters []deadLetter
	bytes   int

	delivered map[gateway.TopicPartition]int64 // see stamp.delivered
	written   int64                            // records passed to the sink since the last flush
	stoppedAt *deadLetter                      // the record that stops its topic
}

func (w *writer) open(ctx context.Context) (err error) {
	task := w.task
	task.Commit, task.Tolerant = w.commit, w.Spec.Errors.Tolerate
	task.Reroutes = w.Spec.Reroutes()
	task.Reject = func(r connect.SinkRecord, cause error) error {
		return w.reject([]deadLetter{{Origin: r.Origin, cause: cause, written: true}})
	}
	if w.pipeline, err = w.openPipeline(); err != nil {
		return err
	}
	w.pipeline.Samples = w.samples
	sink, err := w.Spec.Plugin.OpenSink(ctx, &task)
	if err == nil {
		w.sink = sink
		w.checkpointer, _ = sink.(connect.Checkpointer)
	}
	return err
}

func (w *writer) resume(ctx context.Context, offsets []connect.SinkOffset) error {
	if resumer, ok := w.sink.(connect.Resumer); ok {
		return resumer.Resume(ctx, offsets)
	}
	return nil
}

func (w *writer) write(ctx context.Context, batches []gateway.Batch) error {
	for _, b := range batches {
		for i := range b.Records {
			w.decode(ctx, b.TopicPartition, &b.Records[i])
			if len(w.records)+len(w.letters) < w.Spec.WriteRecordsMax && w.bytes < writeBytesMax &&
				w.stoppedAt == nil {
				continue
			}
			if err := w.deliver(ctx); err != nil || w.stoppedAt != nil {
				return err
			}
		}
	}
	return w.deliver(ctx)
}

func (w *writer) decode(ctx context.Context, p gateway.TopicPartition, in *gateway.Record) {
	w.bytes += len(in.Key) + len(in.Value)
	w.records = append(w.records, connect.SinkRecord{})
	r := &w.records[len(w.records)-1]
	setOrigin(&r.Origin, p, in, &w.headers)
	switch keep, err := w.pipeline.Decode(ctx, r); {
	case err != nil && w.Spec.Errors.Tolerate && pipeline.Tolerable(err):
		w.letters = append(w.letters, deadLetter{Origin: r.Origin, cause: err})
	case err != nil:
		w.stoppedAt = &deadLetter{Origin: r.Origin, cause: err}
	case keep:
		return
	}
	*r, w.records = connect.SinkRecord{}, w.records[:len(w.records)-1]
}

// headerSlab allocates the headers of many records at once. It never reuses memory.
type headerSlab []connect.Header

func (s *headerSlab) copy(headers []gateway.Header) []connect.Header {
	const slabHeaders = 32
	if len(headers) == 0 {
		return nil
	}
	if len(*s) < len(headers) {
		*s = make(headerSlab, max(len(headers), slabHeaders))
	}
	copied := (*s)[:len(headers):len(headers)]
	*s = (*s)[len(headers):]
	for i, h := range headers {
		copied[i] = connect.Header(h)
	}
	return copied
}

func setOrigin(o *connect.Origin, p gateway.TopicPartition, in *gateway.Record, slab *headerSlab) {
	o.TopicPartition = connect.TopicPartition(p)
	o.Offset = in.Offset
	o.Key = in.Key
	o.Value = in.Value
	o.Headers = slab.copy(in.Headers)
	o.Time = time.UnixMilli(in.Timestamp).UTC()
	if o.Time.IsZero() { // the year 1, which transforms would take for no timestamp
		o.Time = o.Time.Add(time.Nanosecond)
	}
}

// deliver writes the dead letters first, because Write may store offsets that are past them.
func (w *writer) deliver(ctx context.Context) (err error) {
	if len(w.letters) > 0 {
		err = w.reject(w.letters)
	}
	if len(w.records) > 0 && err == nil {
		w.noteDelivered()
		err = w.sink.Write(ctx, w.records)
	}
	w.written += int64(len(w.records))
	clear(w.records)
	w.records, w.letters, w.bytes = w.records[:0], nil, 0
	w.headers = nil // it would keep the fetched records in memory
	return err
}

func (w *writer) noteDelivered() {
	for i := range w.records {
		o := &w.records[i].Origin
		if i+1 == len(w.records) || w.records[i+1].Origin.TopicPartition != o.TopicPartition {
			w.delivered[gateway.TopicPartition(o.TopicPartition)] = o.Offset + 1
		}
	}
}

// flush returns the offsets that may be committed.
func (w *writer) flush(ctx context.Context, consumed []connect.SinkOffset, closing bool) (
	[]connect.SinkOffset, error,
) {
	if err := w.sink.Flush(ctx); err != nil || w.checkpointer == nil {
		return consumed, err
	}
	return w.checkpointer.Checkpoint(ctx, consumed, closing)
}

func (w *writer) close(context.Context) error {
	if w.pipeline != nil {
		w.pipeline.Close()
	}
	if w.sink == nil {
		return nil
	}
	return w.sink.Close()
}
