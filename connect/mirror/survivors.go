package mirror

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// This file detects the restore of a source log from which compaction has removed the witness.
//
// A restored log differs from some offset on. If any record that survives below the position was
// never read, then neither was the last one, so it is enough to find the copy of that. The target's
// compaction cannot have replaced it with a later copy, whose original would have replaced it in
// the source.
//
// If no record survives at the rewritten offsets, the restore is not detected. Nothing is skipped
// then, but the target keeps what the source has lost.

// survivorStep is the first step in which a log is searched backwards. Later steps double.
const survivorStep = 256

// survivorBytesMax bounds that search, which delays all partitions. A standby's log is all echoes.
const survivorBytesMax = 64 << 20

// echoHeaderBytes is the approximate size of the route headers.
const echoHeaderBytes = 85

// unverifiable is the reason why a restore can be neither shown nor ruled out.
type unverifiable string

func (u unverifiable) Error() string { return string(u) }

// checkHistory verifies that the source log is the one that was read up to a position.
func (s *source) checkHistory(ctx context.Context, p *partition, at *position) error {
	source, _ := s.logs(p.TopicPartition)
	w := at.witness
	err := w.check(ctx, source)
	if err == nil && at.recent.next == w.Next {
		err = at.recent.check(ctx, source)
	}
	if err != nil || w.Span == 0 {
		return err
	}
	if r, err := source.Lookup(ctx, w.Next-1); r != nil || err != nil {
		return readError("source", err)
	}
	err = s.checkSurvivors(ctx, p, w)
	if reason, ok := errors.AsType[unverifiable](err); ok {
		s.task.Logger.Warn("cannot verify that the compacted source log was not restored: "+
			string(reason), "partition", p.TopicPartition)
		return nil
	}
	return err
}

func (s *source) checkSurvivors(ctx context.Context, p *partition, w sourceWitness) error {
	source, target := s.logs(p.TopicPartition)
	mapped, _ := p.offsets.last()
	end := w.Next
	if s.progress.hasUncommitted(p) {
		end = min(end, mapped.End)
	}
	filter := routeFilter{TargetCluster: s.target.ID, routeStream: routeStream{
		From: logTagOf(s.source.ID, source), To: logTagOf(s.target.ID, target)}}
	survivors, err := lastSurvivors(ctx, source, w.Next-w.Span, end, &filter)
	if err != nil {
		return readError("source", err)
	}
	for _, r := range survivors {
		if !s.task.Verbatim {
			return unverifiable("the connector changes its copies")
		}
		missing, err := s.lacksCopy(ctx, target, p.offsets, filter.routeStream, r)
		switch {
		case errors.Is(err, kerr.TopicAuthorizationFailed):
			return unverifiable("that needs Read on the target topic")
		case err != nil:
			return readError("target", err)
		case missing:
			return unreadRecord(r.Offset)
		}
	}
	return nil
}

// lastSurvivors returns the last value and the last tombstone after it in the offsets [from, to),
// as far as they exist. It passes over possible echoes, which have no copy.
func lastSurvivors(ctx context.Context, log *partitionLog, from, to int64, filter *routeFilter) (
	survivors []*kgo.Record, _ error,
) {
	start, err := log.Start(ctx)
	from = max(from, start)
	searched := 0
	for step := int64(survivorStep); err == nil && to > from; step *= 2 {
		if searched > survivorBytesMax {
			return nil, unverifiable("its last records are all copies from the target")
		}
		var value, tombstone *kgo.Record
		err = log.ScanRange(ctx, max(from, to-step), to, func(r *kgo.Record) bool {
			switch {
			case filter.MayBeEcho(r):
			case r.Value == nil:
				tombstone = r
			default:
				value = r
				tombstone = nil
			}
			searched += echoHeaderBytes + len(r.Key) + len(r.Value)
			return true
		})
		if tombstone != nil && survivors == nil {
			survivors = append(survivors, tombstone)
		}
		if value != nil {
			return append(survivors, value), err
		}
		to -= step
	}
	return survivors, err
}

// lacksCopy reports whether the target has no copy of a record, and cannot have removed one.
func (s *source) lacksCopy(
	ctx context.Context, target *partitionLog, offsets *offsetMap, stream routeStream,
	original *kgo.Record,
) (bool, error) {
	from := offsets.downstream(original.Offset)
	start, end, err := target.Bounds(ctx)
	if err != nil || from < start {
		return false, err
	}
	var explained, shared bool
	err = target.ScanRange(ctx, from, end, func(r *kgo.Record) bool {
		foreign := !s.mayHaveWritten(stream, r)
		shared = shared || foreign
		if bytes.Equal(r.Key, original.Key) {
			// Another producer's record may have replaced the copy.
			explained = foreign || isCopyOf(r, original)
		}
		return !explained
	})
	if err != nil || explained {
		return false, err
	}
	if original.Value != nil && !shared {
		return true, nil
	}
	expired, err := target.FirstRemoved(ctx, from, end)
	if err == nil && expired < end && original.Value != nil {
		return false, unverifiable(fmt.Sprintf("the target has no copy of offset %d, but another "+
			"producer may have deleted its key", original.Offset))
	}
	return expired == end, err
}

// mayHaveWritten reports whether a record in the target can be a copy of a stream.
func (l *link) mayHaveWritten(stream routeStream, r *kgo.Record) bool {
	return r.Attrs.IsTransactional() && (!l.names.identity || stream.MayHaveWritten(r))
}

func isCopyOf(r, original *kgo.Record) bool {
	restamped := r.Attrs.TimestampType() > 0 || original.Attrs.TimestampType() < 0
	return bytes.Equal(r.Value, original.Value) && (restamped || r.Timestamp.Equal(original.Timestamp))
}

func unreadRecord(offset int64) divergence {
	return divergence(fmt.Sprintf("the source log was truncated or restored, and now has a record "+
		"at offset %d that was not read", offset))
}
