package simulation

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"odradek/connect"
)

// sinkKind is one of the commit protocols that the real sinks use.
type sinkKind int

const (
	appending sinkKind = iota // at least once, like the file and HTTP sinks
	table                     // offsets stored with the rows, like the PostgreSQL sink
	objects                   // ranges committed before their upload, like the S3 sink
	sinkKinds
)

// position identifies a record in a topic.
type position struct {
	connect.TopicPartition
	offset int64
	item   item // tells the incarnations of a topic apart
}

// log identifies a partition of one incarnation of a topic.
type log struct {
	connect.TopicPartition
	topicID [16]byte
}

// object identifies an upload of objectSink.
type object struct {
	log
	start int64
}

// target is the system that the sink writes.
type target struct {
	kind    sinkKind
	copies  map[position]int
	offsets map[log]int64 // the offsets that tableSink stores with its rows
	objects map[object][]position
	// times are the timestamps of the records that tableSink has received, by log and offset.
	times map[log]map[int64]time.Time
}

func newTarget(kind sinkKind) target {
	return target{kind, map[position]int{}, map[log]int64{}, map[object][]position{},
		map[log]map[int64]time.Time{}}
}

func (t *target) add(records []position, copies int) {
	for _, p := range records {
		t.copies[p] += copies
	}
}

func (o *owner) sinkPlugin() connect.Plugin {
	return connect.Plugin{Name: sinkName,
		OpenSink: func(_ context.Context, t *connect.Task) (connect.Sink, error) {
			s := &appendingSink{owner: o, task: t, restoresAtOpen: o.restores}
			return [...]connect.Sink{appending: s, table: &tableSink{appendingSink: s},
				objects: &objectSink{appendingSink: s}}[o.target.kind], nil
		}}
}

// appendingSink buffers records until Flush.
type appendingSink struct {
	*owner
	restoresAtOpen int
	task           *connect.Task
	buffer         []position
}

func (s *appendingSink) Resume(_ context.Context, offsets []connect.SinkOffset) error {
	for _, o := range offsets {
		if o.Topic != brokenTopic {
			continue
		} else if s.checkNotHalted(); s.endangered(sinkName) {
			return &connect.TopicError{Topic: o.Topic, Err: errDanger}
		}
	}
	return nil
}

func (s *appendingSink) Write(_ context.Context, records []connect.SinkRecord) error {
	for _, r := range records {
		if s.broken && r.Origin.Topic == brokenTopic || s.injectFault("sink.topic-error", 300) {
			return &connect.TopicError{Topic: r.Origin.Topic, Err: errExternal}
		}
		if i := parseItem(r.Origin.Key); !i.unwritable() {
			s.buffer = append(s.buffer, position{r.Origin.TopicPartition, r.Origin.Offset, i})
		} else if err := s.task.Reject(r, errors.New("unwritable")); err != nil {
			return err
		}
	}
	return nil
}

// request changes the target atomically. The request or its response may be delayed or lost.
func (s *appendingSink) request(change func() error) error {
	const oneIn = 40
	if s.host.Reach("before-write", oneIn); s.injectFault("sink.request-lost", oneIn/3) {
		return errExternal
	}
	if s.restores != s.restoresAtOpen || s.loseWrite && len(s.buffer) > 0 {
		s.loseWrite = false
		return errExternal
	}
	err := change()
	if s.host.Reach("after-write", oneIn); s.injectFault("sink.response-lost", oneIn) {
		return errExternal
	}
	return err
}

func (s *appendingSink) Flush(context.Context) error {
	return s.request(func() error {
		s.target.add(s.buffer, 1)
		s.buffer = nil
		return nil
	})
}

func (s *appendingSink) Close() error { return nil }

// tableSink writes its rows together with a compare-and-set of their offsets.
type tableSink struct {
	*appendingSink
	stored map[connect.TopicPartition]int64
	logs   map[connect.TopicPartition]log
}

func (s *tableSink) Resume(ctx context.Context, offsets []connect.SinkOffset) error {
	s.stored, s.logs = map[connect.TopicPartition]int64{}, map[connect.TopicPartition]log{}
	for i, o := range offsets {
		s.logs[o.TopicPartition] = log{o.TopicPartition, o.TopicID}
		if err := s.claimRow(o); err != nil {
			return err
		}
		next, found := s.target.offsets[s.logs[o.TopicPartition]]
		if offsets[i].Offset, s.stored[o.TopicPartition] = next, next; !found {
			offsets[i].Offset = connect.NoOffset
		}
		offsets[i].LastOffset = next - 1
		offsets[i].LastTime = s.target.times[s.logs[o.TopicPartition]][next-1]
	}
	return s.appendingSink.Resume(ctx, offsets)
}

// claimRow drops a partition's offset if it belongs to another topic of the same name. As in the
// PostgreSQL sink, a commit first fences a zombie that still knows the deleted topic.
func (s *tableSink) claimRow(o connect.SinkOffset) error {
	others := slices.DeleteFunc(slices.Collect(maps.Keys(s.target.offsets)),
		func(l log) bool { return l.TopicPartition != o.TopicPartition || l.topicID == o.TopicID })
	if len(others) == 0 {
		return nil
	}
	if err := s.task.Commit([]connect.SinkOffset{o}); err != nil {
		return err
	}
	for _, l := range others {
		delete(s.target.offsets, l)
	}
	return nil
}

func (s *tableSink) Write(ctx context.Context, records []connect.SinkRecord) error {
	for _, r := range records {
		l := s.logs[r.Origin.TopicPartition]
		if s.target.times[l] == nil {
			s.target.times[l] = map[int64]time.Time{}
		}
		s.target.times[l][r.Origin.Offset] = r.Origin.Time
	}
	return s.appendingSink.Write(ctx, records)
}

func (s *tableSink) Flush(context.Context) error {
	return s.request(func() error {
		for _, p := range s.buffer {
			if s.target.offsets[s.logs[p.TopicPartition]] != s.stored[p.TopicPartition] {
				s.reached["sink.conflict"]++
				return fmt.Errorf("another task has written %v", p.TopicPartition)
			}
		}
		for _, p := range s.buffer {
			s.target.offsets[s.logs[p.TopicPartition]], s.stored[p.TopicPartition] = p.offset+1, p.offset+1
		}
		s.target.add(s.buffer, 1)
		s.buffer = nil
		return nil
	})
}

// objectSink ends its objects at random offsets. Before an upload, it commits the object's end
// offset as offset metadata, so that a task that takes over uploads the same object.
type objectSink struct {
	*appendingSink
	ranges []connect.SinkOffset
}

func (s *objectSink) Resume(ctx context.Context, offsets []connect.SinkOffset) error {
	for i, o := range offsets {
		if offsets[i].Offset = max(o.Offset, 0); o.Metadata != "" {
			s.reached["sink.range-repeated"]++
		}
	}
	s.ranges = slices.Clone(offsets)
	return s.appendingSink.Resume(ctx, offsets)
}

func (s *objectSink) Flush(context.Context) error { return nil }

func (s *objectSink) Checkpoint(_ context.Context, consumed []connect.SinkOffset, closing bool) (
	[]connect.SinkOffset, error,
) {
	for i, c := range consumed {
		open := &s.ranges[i]
		if open.Metadata == "" && c.Offset > open.Offset && (closing || s.calm || s.random.OneIn(4)) {
			open.Metadata = strconv.FormatInt(c.Offset, 10)
			if err := s.task.Commit(s.ranges[i : i+1]); err != nil {
				return nil, err
			}
		}
		if end, err := strconv.ParseInt(open.Metadata, 10, 64); err == nil && c.Offset >= end {
			key := object{log{open.TopicPartition, open.TopicID}, open.Offset}
			if err := s.upload(key, end); err != nil {
				return nil, err
			}
			open.Offset, open.Metadata = end, ""
		}
	}
	return s.ranges, nil
}

func (s *objectSink) upload(key object, end int64) error {
	var body, rest []position
	for _, p := range s.buffer {
		if p.TopicPartition == key.TopicPartition && p.offset < end {
			body = append(body, p)
		} else {
			rest = append(rest, p)
		}
	}
	s.buffer = rest
	return s.request(func() error {
		s.target.add(s.target.objects[key], -1)
		s.target.add(body, 1)
		s.target.objects[key] = body
		return nil
	})
}
