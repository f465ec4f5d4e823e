package s3

import (
	"context"
	"fmt"
	"slices"
	"time"

	"odradek/connect"
)

// replayTimeout is how long a replay may lack records before its partition shows as failed.
const replayTimeout = time.Minute

const conflictRemedy = "set another topics.dir, or move the partition's objects from this one " +
	"on out of the way and restart the connector, or alter its offsets to skip the archived records"

// detectReplay checks whether the bucket already has the range that a new batch starts.
func (s *sink) detectReplay(ctx context.Context, b *batch) error {
	if b.records > 0 || s.pastArchive[b.partition] {
		return nil
	}
	s.keepAlive()
	o := b.objects[0]
	key, existing, err := s.store.locate(ctx, o.stem, o.view.extension, b.TopicID)
	if s.pastArchive[b.partition] = existing == nil; existing != nil {
		b.replayEnd = max(existing.End, b.Start+1)
		s.store.warnOnce("records are already archived, and are compared instead of written; the "+
			"offsets were reset or another connector uses this topics.dir", "key", key)
	}
	return topicError(b.partition.Topic, err)
}

func (s *sink) checkReplayProgress(b *batch) {
	if s.now().Sub(b.writtenAt) > replayTimeout {
		s.task.FailPart("partition "+b.partition.String(), fmt.Errorf("%s has offsets up to %d, "+
			"which the partition has not delivered; if the topic was restored from a backup, %s",
			b.objects[0].stem, b.replayEnd-1, conflictRemedy))
	}
}

// checkExisting compares a batch with the objects that already have its keys. It reports whether
// they are all there with the same records, and returns an error if it cannot be written either.
func (s *sink) checkExisting(b *batch) (archived bool, err error) {
	taken := slices.IndexFunc(b.objects, func(o *object) bool { return o.existing != nil })
	if taken < 0 && b.replayEnd == 0 {
		return false, nil
	}
	if !slices.ContainsFunc(b.objects, func(o *object) bool { return !o.equals(o.existing) }) {
		s.task.RecoverPart("partition " + b.partition.String())
		delete(s.pastArchive, b.partition)
		return true, nil
	}
	if err := s.commitAt(b.partition, b.Start); err != nil { // also fences a zombie
		return false, err
	}
	switch o := b.objects[max(taken, 0)]; {
	case taken < 0 || taken == 0 && b.replayEnd == 0:
		// The next sink starts at this object, and compares it with the range that it has.
		err = fmt.Errorf("%v was written or removed by someone else; if two connectors archive "+
			"this topic, give each its own topics.dir", o.upload)
	case o.existing.Digest == "":
		err = connect.Halt(fmt.Errorf("%v already exists, and has no checksum to compare its "+
			"records with; %s", o.upload, conflictRemedy))
	default:
		err = connect.Halt(fmt.Errorf("%v already exists, and the archive of offsets %d to %d "+
			"differs from what the connector would write now; %s",
			o.upload, o.existing.Start, o.existing.End-1, conflictRemedy))
	}
	return false, &connect.TopicError{Topic: b.partition.Topic, Err: err}
}
