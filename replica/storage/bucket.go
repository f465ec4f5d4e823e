package storage

import (
	"errors"
	"fmt"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/ancestry"
)

// A partition that has lost all its logs stays offline until an operator has the controller record
// the loss, because a disk may only be unmounted. If the bucket has records of the partition, the
// leader continues them.

// IsLossAccepted reports whether a partition's leader may replace its log if that is unusable.
func IsLossAccepted(img *image.Image, id kafka.TopicPartition) bool {
	return pendingLosses(img, id).Pending
}

// AcceptedEnd returns the offset at which a partition's leader must continue the bucket's records,
// whatever its own log has. It returns 0 unless such a recovery is pending.
func AcceptedEnd(img *image.Image, id kafka.TopicPartition) kafka.Offset {
	return pendingLosses(img, id).TailEnd()
}

func pendingLosses(img *image.Image, id kafka.TopicPartition) *ancestry.PartitionLosses {
	if p := img.Partition(id); p != nil && p.RecoveryState == record.Recovering {
		if losses := ancestry.LossesOf(img.Config(image.ClusterResource()), id); losses.Pending {
			return &losses
		}
	}
	return &ancestry.PartitionLosses{}
}

// RecoverCommand returns the command that accepts the loss of this node's missing logs.
func (s *Store) RecoverCommand() string {
	return fmt.Sprintf("`odradek cluster recover %d --execute`", s.Node.NodeID)
}

// WithLossRemedy adds to the error of a missing log how to continue without it.
func (s *Store) WithLossRemedy(img *image.Image, topic string, err error) error {
	if _, isMissing := errors.AsType[*log.MissingError](err); !isMissing {
		return err
	}
	if controller.UploadsOf(s.Context, img).Includes(topic) {
		return fmt.Errorf("%w; if all replicas are permanently lost, recover the uploaded records with "+
			"`odradek remote restore %s`, or those of all topics with %s", err, topic, s.RecoverCommand())
	}
	return fmt.Errorf("%w; if its records are permanently lost, continue without them: %s", err,
		s.RecoverCommand())
}
