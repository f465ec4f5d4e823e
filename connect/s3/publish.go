package s3

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/minio/minio-go/v7"

	"odradek/connect"
)

// maxUploads bounds the concurrent requests of a task, and the intents that it commits together.
const maxUploads = 16

// publish commits the intents of batches, and then creates their objects. A batch that fails does
// not stop the others.
func (s *sink) publish(ctx context.Context, batches ...*batch) error {
	for _, b := range batches {
		delete(s.batches, b.partition)
		s.buffered -= b.bytes
	}
	s.eachObject(batches, func(b *batch, o *object) (err error) {
		o.Bucket, o.label = s.store.bucket, label{offsetRange: b.offsetRange, Digest: o.Checksum()}
		o.Key, o.existing, err = s.store.locate(ctx, o.stem, o.view.extension, b.TopicID)
		return err
	})
	pending := slices.DeleteFunc(slices.Clone(batches), func(b *batch) (archived bool) {
		if b.err == nil {
			archived, b.err = s.checkExisting(ctx, b)
		}
		return archived
	})
	s.prepare(ctx, pending)
	if err := s.commitIntents(ctx, pending); err != nil {
		return err
	}
	s.eachObject(pending, func(b *batch, o *object) (err error) {
		if len(b.objects) == 1 {
			if o.etag, err = s.store.putPart(ctx, o.upload, o.body); err != nil {
				return err
			}
		}
		return s.store.complete(ctx, o.upload, o.etag)
	})
	var first error
	for _, b := range pending {
		if b.err == nil && b.manifest != "" {
			b.err = s.retireManifest(ctx, b.partition, b.End, s.store.bucket, b.manifest)
		}
		first = cmp.Or(first, topicError(b.partition.Topic, b.err))
	}
	return first
}

// prepare creates the uploads. A batch with several objects also sends their contents now, so that
// a successor can complete all of them.
func (s *sink) prepare(ctx context.Context, batches []*batch) {
	for _, b := range batches {
		for i := 0; i < len(b.objects) && b.err == nil; i++ {
			o := b.objects[i]
			if o.body, b.err = o.view.Encode(&o.objectBuffer); b.err != nil {
				b.err = &connect.TopicError{Topic: b.partition.Topic, Err: o.wrap("encode", b.err)}
			}
			o.Release()
		}
	}
	s.eachObject(batches, func(b *batch, o *object) (err error) {
		o.UploadID, err = s.store.begin(ctx, o.upload, s.store.tagsOf(o.first, o.last, o.Records))
		if err == nil && len(b.objects) > 1 {
			o.etag, err = s.store.putPart(ctx, o.upload, o.body)
			o.body = nil
		}
		return err
	})
}

func (s *sink) commitIntents(ctx context.Context, batches []*batch) error {
	var offsets []connect.SinkOffset
	for _, b := range batches {
		o := connect.SinkOffset{TopicPartition: b.partition, Offset: b.Start}
		if b.err == nil {
			o.Metadata, b.err = s.encodeIntent(ctx, b)
		}
		if b.err == nil {
			offsets = append(offsets, o)
			continue
		}
		_ = s.concurrently(len(b.objects), func(i int) error { // this only frees storage
			return s.store.abort(ctx, b.objects[i].upload)
		})
	}
	if len(offsets) == 0 {
		return nil
	}
	s.remember(offsets)
	return s.task.Commit(offsets)
}

// eachObject calls f concurrently for the objects of each batch, until that batch has failed.
func (s *sink) eachObject(batches []*batch, f func(*batch, *object) error) {
	var mutex sync.Mutex
	record := func(b *batch, err error) error {
		mutex.Lock()
		defer mutex.Unlock()
		b.err = cmp.Or(b.err, err)
		return b.err
	}
	var objects []*object
	for _, b := range batches {
		objects = append(objects, b.objects...)
	}
	_ = s.concurrently(len(objects), func(i int) error { // the errors are in the batches
		if o := objects[i]; record(o.batch, nil) == nil {
			_ = record(o.batch, f(o.batch, o))
		}
		return nil
	})
}

// concurrently calls f for 0 to n-1, in rounds of maxUploads, until a call fails.
func (s *sink) concurrently(n int, f func(int) error) error {
	for start := 0; start < n; start += maxUploads {
		errs := make([]error, min(n-start, maxUploads))
		var running sync.WaitGroup
		for i := range errs {
			running.Go(func() { errs[i] = f(start + i) })
		}
		s.keepAlive()
		if running.Wait(); cmp.Or(errs...) != nil {
			return cmp.Or(errs...)
		}
	}
	return nil
}

// topicError attributes an error response to a topic, because permissions, quotas and rate limits
// can differ between prefixes. It returns other errors unchanged.
func topicError(topic string, err error) error {
	if errors.As(err, new(minio.ErrorResponse)) || errors.As(err, new(*connect.HaltError)) {
		return &connect.TopicError{Topic: topic, Err: err}
	}
	return err
}
