package task

import (
	"context"
	"time"

	"odradek/connect"
	"odradek/connect/internal/pipeline"
	"odradek/internal/client/gateway"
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
	r.Origin = originOf(p, in)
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

func originOf(p gateway.TopicPartition, in *gateway.Record) connect.Origin {
	o := connect.Origin{TopicPartition: connect.TopicPartition(p), Offset: in.Offset,
		Key: in.Key, Value: in.Value, Time: time.UnixMilli(in.Timestamp).UTC()}
	if o.Time.IsZero() { // the year 1, which transforms would take for no timestamp
		o.Time = o.Time.Add(time.Nanosecond)
	}
	if len(in.Headers) > 0 {
		o.Headers = make([]connect.Header, len(in.Headers))
		for i, h := range in.Headers {
			o.Headers[i] = connect.Header(h)
		}
	}
	return o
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
