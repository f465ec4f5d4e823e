package s3

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"

	"odradek/connect"
	"odradek/connect/internal/extension"
)

const (
	// maxIntentBytes leaves space for the worker; see connect.SinkOffset.Metadata.
	maxIntentBytes = 3600
	// manifestDirectory is below topics.dir. Query engines skip names that start with an underscore.
	manifestDirectory = "_uploads/"
)

// intent is the offset metadata that names the uploads of a batch. It embeds the only upload, or
// lists several in Group, or has the key of a temporary object that holds that list.
type intent struct {
	upload
	Group    []upload `json:"group,omitempty"`
	Manifest string   `json:"manifest,omitempty"`
	// Rewound is set if the archive may have later ranges, so that the next sink needs a survey.
	Rewound bool `json:"rewound,omitempty"`
}

// encodeIntent returns the offset metadata of a batch, and writes its manifest if it needs one.
func (s *sink) encodeIntent(ctx context.Context, b *batch) (string, error) {
	in := intent{upload: b.objects[0].upload, Rewound: s.surveys[b.partition] != nil}
	if len(b.objects) > 1 {
		in.upload = upload{Bucket: in.Bucket, label: label{offsetRange: b.offsetRange}}
		for _, o := range b.objects {
			in.Group = append(in.Group, o.upload)
		}
	}
	encoded, err := json.Marshal(in)
	if len(encoded) > maxIntentBytes {
		b.manifest = s.naming.prefix + manifestDirectory + rand.Text()
		if err := s.store.putManifest(ctx, b.manifest, encoded); err != nil {
			return "", err
		}
		encoded, err = json.Marshal(intent{upload: upload{Bucket: in.Bucket}, Manifest: b.manifest})
	}
	return string(encoded), err
}

// retireManifest replaces an intent with a plain offset, and then deletes its manifest.
func (s *sink) retireManifest(
	ctx context.Context, p connect.TopicPartition, offset int64, bucket, key string,
) error {
	o := connect.SinkOffset{TopicPartition: p, Offset: offset, Metadata: s.offsetMetadata(p, offset)}
	if err := s.task.Commit([]connect.SinkOffset{o}); err != nil {
		return err
	}
	s.store.removeManifest(ctx, bucket, key)
	return nil
}

// Resume resolves the uploads that the previous owners of the partitions had begun.
func (s *sink) Resume(ctx context.Context, offsets []connect.SinkOffset) error {
	expireRecent(s.now())
	for i, o := range offsets {
		s.resumed[o.TopicPartition] = o
		marked := o.Metadata == markOf(o.Offset)
		if !marked || !s.isLatest(o) {
			s.surveys[o.TopicPartition] = &survey{position: o.Offset, mark: connect.NoOffset}
		}
		if marked {
			s.noteMark(o)
		}
		var in intent
		if json.Unmarshal([]byte(o.Metadata), &in) == nil && in.Bucket != "" {
			if err := s.resolve(ctx, in, &offsets[i]); err != nil {
				return topicError(o.Topic, fmt.Errorf("resume %v (to abandon the upload, alter the "+
					"connector's offsets): %w", o.TopicPartition, err))
			}
		}
		offsets[i].Metadata = s.offsetMetadata(o.TopicPartition, offsets[i].Offset)
	}
	return nil
}

// noteMark records that the archive ended at o when that was committed.
func (s *sink) noteMark(o connect.SinkOffset) {
	if v := s.surveys[o.TopicPartition]; v != nil && !extension.MayLackCommits(o) {
		v.mark = o.Offset
	}
}

// resolve ends the uploads of an intent, and moves o past its range if the objects exist.
func (s *sink) resolve(ctx context.Context, in intent, o *connect.SinkOffset) error {
	if in.Manifest != "" {
		err := s.store.readManifest(ctx, &in)
		if isMissing(err) && extension.MayLackCommits(*o) {
			return nil // a lost commit has retired it, and the survey finds its objects
		}
		if err != nil {
			return err
		}
	}
	if len(in.Group) == 0 {
		in.Group = []upload{in.upload}
	}
	uploaded := make([]bool, len(in.Group))
	if err := s.concurrently(len(in.Group), func(i int) (err error) {
		uploaded[i], err = s.store.resolve(ctx, in.Group[i])
		return err
	}); err != nil {
		return err
	}
	if !in.Rewound && s.isLatest(*o) {
		delete(s.surveys, o.TopicPartition)
	}
	marked := !in.Rewound && o.Offset == in.Start
	present, missing := slices.Index(uploaded, true), slices.Index(uploaded, false)
	end, related := s.sharedEnd(o.TopicPartition, in.offsetRange)
	switch {
	case !related:
		o.Offset = connect.NoOffset
	case o.Offset != in.Start || present < 0 || end <= in.Start:
	case missing < 0:
		o.Offset = end
	default:
		return connect.Halt(fmt.Errorf("the upload of %v was lost, but %v of the same range exists; "+
			"delete this partition's objects whose names have offsets from %d to %d, and restart the "+
			"connector", in.Group[missing], in.Group[present], in.Start, in.End-1))
	}
	if marked {
		s.noteMark(*o)
	}
	if present >= 0 {
		s.reportLost(o.TopicPartition, in.offsetRange)
	}
	s.task.Logger.Info("resolved an interrupted upload",
		"key", in.Group[0].Key, "uploaded", missing < 0)
	if in.Manifest == "" || o.Offset < 0 {
		return nil
	}
	return s.retireManifest(ctx, o.TopicPartition, o.Offset, in.Bucket, in.Manifest)
}
