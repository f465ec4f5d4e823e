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

// replay is an archived range whose records are consumed again, to be compared instead of written.
type replay struct {
	label
	stem       string // of the object that has the first of those records
	archiveEnd int64  // the offset after the partition's last archived range, or 0 if unknown
	byContents bool   // no stored checksum covers exactly those records
	// byPresence means that the range only has to have all its objects, because it predates a restore.
	// The topic's ancestry shows that they have the same records, and the last ones may be lost.
	byPresence bool
}

// remedy returns the ways past a replay that cannot be verified.
func (b *batch) remedy() string {
	r := b.replay
	rewrite := fmt.Sprintf(
		"move away the partition's objects from offset %d on and restart the connector", r.Start)
	if b.Start != r.Start { // the first object has earlier records, which would not be written again
		rewrite = fmt.Sprintf("first rewind to offset %d, if the topic still has it", r.Start)
	}
	return fmt.Sprintf("to write the records again, set another topics.dir, or %s; to skip them, "+
		"which loses any that are new after a restore, alter the partition's offset to %d",
		rewrite, max(r.End, r.archiveEnd))
}

// detectReplay makes a new batch a replay if a survey has found its range, or if its key is taken.
func (s *sink) detectReplay(ctx context.Context, b *batch, found *replay) error {
	if found == nil && !s.pastArchive[b.partition] {
		var err error
		if found, err = s.findByKey(ctx, b); err != nil {
			return topicError(b.partition.Topic, err)
		}
	}
	if s.pastArchive[b.partition] = found == nil; found == nil {
		return nil
	}
	b.replay, found.byContents = found, found.Digest == "" || found.Start != b.Start
	b.TopicID = found.TopicID
	for _, o := range b.objects {
		o.stem = found.stem
	}
	s.store.warnOnce("records are already archived, and are compared instead of written; the "+
		"offsets were reset or restored, or another connector uses this topics.dir",
		"object", found.stem)
	return nil
}

func (s *sink) checkReplayProgress(b *batch) {
	if s.now().Sub(b.writtenAt) > replayTimeout {
		s.task.FailPart("partition "+b.partition.String(), fmt.Errorf("%s has offsets up to %d, "+
			"which the partition has not delivered, as after a restore from a backup; %s",
			b.replay.stem, b.replay.End-1, b.remedy()))
	}
}

// checkExisting compares a batch with the objects that already have its keys. It reports whether
// they are all there with the same records, and returns an error if it cannot be written either.
func (s *sink) checkExisting(ctx context.Context, b *batch) (archived bool, err error) {
	taken := slices.IndexFunc(b.objects, func(o *object) bool { return o.existing != nil })
	if taken < 0 && b.replay == nil {
		return false, nil
	}
	if archived, err = s.isArchived(ctx, b); err != nil {
		return false, err
	} else if archived {
		s.task.RecoverPart("partition " + b.partition.String())
		delete(s.pastArchive, b.partition)
		return true, nil
	}
	// An offset without metadata makes the next sink survey the archive. The commit also fails if
	// this task has been fenced, in which case its successor wrote the object.
	start := connect.SinkOffset{TopicPartition: b.partition, Offset: b.Start}
	if err := s.task.Commit([]connect.SinkOffset{start}); err != nil {
		return false, err
	}
	if r := b.replay; r != nil {
		err = connect.Halt(fmt.Errorf("the archive of offsets %d to %d differs from what the "+
			"connector would write now (see s3://%s/%s*); %s",
			r.Start, r.End-1, s.store.bucket, r.stem, b.remedy()))
	} else {
		err = fmt.Errorf("%v already exists; if two connectors archive this topic, give each its "+
			"own topics.dir", b.objects[taken].upload)
	}
	return false, &connect.TopicError{Topic: b.partition.Topic, Err: err}
}

// isArchived reports whether the bucket has the records of each object of a batch.
// After a rewind into the middle of a batch with several directories, the records may not match
// its objects, and the topic then halts.
func (s *sink) isArchived(ctx context.Context, b *batch) (bool, error) {
	if b.replay != nil && b.replay.byPresence {
		missing := func(o *object) bool { return o.existing == nil || o.existing.Start != b.replay.Start }
		return !slices.ContainsFunc(b.objects, missing), nil
	}
	if b.replay == nil || !b.replay.byContents {
		return !slices.ContainsFunc(b.objects, func(o *object) bool { return !o.equals(o.existing) }), nil
	}
	for _, o := range b.objects {
		if o.existing == nil || o.existing.End != b.End {
			return false, nil
		}
		s.keepAlive()
		records, err := s.store.read(ctx, o.upload)
		if err == nil {
			records, err = o.view.Decode(records)
		}
		if err != nil {
			return false, &connect.TopicError{Topic: b.partition.Topic,
				Err: fmt.Errorf("%w; %s", o.wrap("compare the records of", err), b.remedy())}
		}
		if !o.IsSuffixOf(records) || o.existing.Start == b.Start && len(records) != o.Bytes {
			return false, nil
		}
	}
	return true, nil
}
