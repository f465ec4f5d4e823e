package s3

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"odradek/connect"
	"odradek/connect/s3/internal/objectformat"
)

// maxUploads bounds the concurrent uploads of a task. Their intents are committed together.
const maxUploads = 16

var errTombstone = errors.New("the value is null; to skip it, set behavior.on.null.values=ignore")

type sink struct {
	task   *connect.Task
	store  *store
	format objectformat.Format
	naming naming
	now    func() time.Time

	maxRecords, maxBytes, maxBuffered int
	interval, schedule                time.Duration
	recordTime, skipNull              bool

	topicIDs map[string]string
	objects  map[connect.TopicPartition]*object
	buffered int    // bytes in objects
	record   []byte // reused for each record
}

// object holds the buffered records of one partition.
type object struct {
	objectformat.Buffer
	intent    intent
	partition connect.TopicPartition
	directory directory
	stem      string
	firstTime time.Time
	scheduled int64 // the rotate.schedule.interval.ms period of its first record
}

func open(ctx context.Context, task *connect.Task) (_ connect.Sink, err error) {
	c := task.Config
	s := &sink{task: task, now: time.Now,
		maxRecords:  c.Int("flush.size"),
		maxBytes:    c.Int("rotate.size.bytes"),
		maxBuffered: c.Int("buffer.memory"),
		interval:    c.Duration("rotate.interval.ms"),
		schedule:    c.Duration("rotate.schedule.interval.ms"),
		recordTime:  c.String("timestamp.extractor") == "Record",
		skipNull:    c.String("behavior.on.null.values") == "ignore",
		topicIDs:    map[string]string{},
		objects:     map[connect.TopicPartition]*object{},
	}
	if s.format, err = newFormat(c); err != nil {
		return nil, err
	}
	if s.naming, err = newNaming(c); err != nil {
		return nil, err
	}
	if s.store, err = openStore(ctx, c, task.Access); err != nil {
		return nil, err
	}
	return s, nil
}

// Resume resolves the uploads that the previous owners of the partitions had begun.
func (s *sink) Resume(ctx context.Context, offsets []connect.SinkOffset) error {
	for i, o := range offsets {
		s.topicIDs[o.Topic], offsets[i].Metadata = fmt.Sprintf("%x", o.TopicID), ""
		var in intent
		if json.Unmarshal([]byte(o.Metadata), &in) != nil || in.UploadID == "" {
			continue
		}
		uploaded, err := s.store.resolve(ctx, in)
		if err != nil {
			return fmt.Errorf("resume %v (to abandon the upload, alter the connector's offsets): %w",
				o.TopicPartition, err)
		}
		s.task.Logger.Info("resolved an interrupted upload", "key", in.Key, "uploaded", uploaded)
		if in.TopicID != s.topicIDs[o.Topic] {
			offsets[i].Offset = connect.NoOffset
		} else if uploaded && o.Offset == in.Start {
			offsets[i].Offset = in.End
		}
	}
	return nil
}

func (s *sink) Write(ctx context.Context, records []connect.SinkRecord) (err error) {
	now := s.now()
	for i := range records {
		r := &records[i]
		switch {
		case r.Value.Data != nil:
			err = s.write(ctx, r, now)
		case !s.skipNull:
			err = s.task.Reject(*r, errTombstone)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *sink) write(ctx context.Context, r *connect.SinkRecord, now time.Time) (err error) {
	if s.record, err = s.format.Append(s.record[:0], r.Value); err != nil {
		return s.task.Reject(*r, err)
	}
	at := now
	if s.recordTime {
		at = r.Time
	}
	dir := directory{r.Topic, s.naming.periodStart(at, s.naming.period)}
	o := s.objects[r.Origin.TopicPartition]
	if o != nil && (o.directory != dir || !s.format.Compatible(o.Schema, r.Value.Schema) ||
		s.interval > 0 && at.Sub(o.firstTime) >= s.interval) {
		if err := s.publish(ctx, o); err != nil {
			return err
		}
		o = nil
	}
	if o == nil {
		o = &object{partition: r.Origin.TopicPartition, directory: dir, firstTime: at,
			scheduled: s.naming.periodStart(now, s.schedule),
			intent:    intent{TopicID: s.topicIDs[r.Origin.Topic], Start: r.Origin.Offset}}
		if o.stem, err = s.naming.stem(dir, at, r.Origin); err != nil {
			return s.task.Reject(*r, err)
		}
		s.objects[o.partition] = o
	}
	o.Add(s.record)
	o.Schema, o.intent.End = r.Value.Schema, r.Origin.Offset+1
	s.buffered += len(s.record)
	switch {
	case o.Records >= s.maxRecords || o.Bytes >= s.maxBytes:
		return s.publish(ctx, o)
	case s.buffered > s.maxBuffered:
		return s.publish(ctx, slices.MaxFunc(slices.Collect(maps.Values(s.objects)),
			func(a, b *object) int { return a.Bytes - b.Bytes }))
	}
	return nil
}

// Flush does nothing, because Checkpoint holds back the offsets of buffered records.
func (s *sink) Flush(context.Context) error { return nil }

// Checkpoint uploads the objects that are due.
func (s *sink) Checkpoint(ctx context.Context, consumed []connect.SinkOffset, closing bool) (
	[]connect.SinkOffset, error,
) {
	var due []*object
	durable, period := slices.Clone(consumed), s.naming.periodStart(s.now(), s.schedule)
	for i := range durable {
		durable[i].Metadata = ""
		switch o := s.objects[durable[i].TopicPartition]; {
		case o == nil:
		case closing || o.scheduled != period:
			due = append(due, o)
		default:
			durable[i].Offset = o.intent.Start
		}
	}
	for objects := range slices.Chunk(due, maxUploads) {
		if err := s.publish(ctx, objects...); err != nil {
			return nil, err
		}
	}
	return durable, nil
}

// publish commits the intents of objects, and then uploads them.
func (s *sink) publish(ctx context.Context, objects ...*object) (err error) {
	bodies := make([][]byte, len(objects))
	for i, o := range objects {
		if bodies[i], err = s.format.Encode(&o.Buffer); err != nil {
			return fmt.Errorf("encode %s: %w", o.stem, err)
		}
		delete(s.objects, o.partition)
		s.buffered -= o.Bytes
		o.Buffer = objectformat.Buffer{}
	}
	intents, extension := make([]connect.SinkOffset, len(objects)), s.format.Extension()
	err = concurrently(objects, func(i int, o *object) error {
		if err := s.store.begin(ctx, &o.intent, o.stem, extension); err != nil {
			return err
		}
		metadata, err := json.Marshal(o.intent)
		intents[i] = connect.SinkOffset{
			TopicPartition: o.partition, Offset: o.intent.Start, Metadata: string(metadata)}
		return err
	})
	if err != nil {
		return err
	}
	if err := s.task.Commit(intents); err != nil {
		return err
	}
	return concurrently(objects, func(i int, o *object) error {
		return s.store.upload(ctx, o.intent, bodies[i])
	})
}

func concurrently(objects []*object, f func(int, *object) error) error {
	errs := make([]error, len(objects))
	var running sync.WaitGroup
	for i, o := range objects {
		running.Go(func() { errs[i] = f(i, o) })
	}
	running.Wait()
	return cmp.Or(errs...)
}

func (s *sink) Close() error {
	s.store.transport.CloseIdleConnections()
	return nil
}
