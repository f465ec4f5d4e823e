package storage

import (
	"errors"
	"fmt"
	"strings"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/internal/protocol/ancestry"
)

// A lost partition whose records are in the bucket must not restart empty: it would reuse their
// offsets. It stays offline until an operator has the controller record the loss of the rest.

// AcceptedEnd returns the offset at which a partition's leader must continue the bucket's records,
// whatever its own log has. It returns 0 unless such a recovery is pending.
func AcceptedEnd(img *image.Image, id kafka.TopicPartition) kafka.Offset {
	p := img.Partition(id)
	if p == nil || p.RecoveryState != record.Recovering {
		return 0
	}
	losses := ancestry.LossesOf(img.Config(image.ClusterResource()), id)
	if !losses.Pending {
		return 0
	}
	return losses.TailEnd()
}

// WithBucketRemedy replaces the remedies for a missing log that do not apply to a partition of the
// bucket.
func (s *Store) WithBucketRemedy(img *image.Image, topic string, err error) error {
	missing, ok := errors.AsType[*log.MissingError](err)
	if !ok || !s.Uploads(img).Includes(topic) {
		return err
	}
	cause, _, _ := strings.Cut(missing.Error(), emptyLogRemedy)
	return fmt.Errorf("%w; if all replicas are permanently lost, recover the uploaded records with "+
		"`odradek remote restore %s`", log.Missing("%s", cause), topic)
}
