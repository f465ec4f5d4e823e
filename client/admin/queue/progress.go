package queue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
	"odradek/core/kafka"
)

// A redrive republishes dead letters to their source partitions. Its progress is an offset in each
// partition of the dead-letter topic. The offset is stored in two places, and the greater value
// applies:
//   - as the committed offset of a classic group, which can be part of a transaction but expires;
//   - as the start offset of a share group (the checkpoint), which never expires but cannot be part
//     of a transaction.
const (
	// commitsSuffix, appended to a queue's name, gives the classic group. Its offsets are committed in
	// the same transaction as the republished jobs. The metadata of each offset is the ID of the
	// dead-letter topic.
	commitsSuffix = progressSuffix + "-commits"
	// progressSuffix, appended to a queue's name, gives both the share group that holds the checkpoint
	// and the redrive's transactional ID.
	progressSuffix = ".odradek-redrive"
)

// IsProgressGroup reports whether a group only stores the redrive progress of a queue.
func IsProgressGroup(name string) bool {
	return strings.HasSuffix(name, progressSuffix) || strings.HasSuffix(name, commitsSuffix)
}

// span is the offset range [Offset, end) of a partition.
type span struct {
	Location
	topicID kadm.TopicID
	end     int64
	// unsaved means that Offset comes from the classic group's committed offset, and has not been
	// copied to the share group's checkpoint yet.
	unsaved bool
	// err is set if the partition has records after end that cannot be read now.
	err error
}

// pendingSpans returns, for each partition of a dead-letter topic, the part that the queue has not
// redriven. Unless exact is set, the result may include dead letters that a running or killed
// redrive has just committed.
func (c *Client) pendingSpans(ctx context.Context, name, topic string, exact bool) ([]span, error) {
	detail, err := c.topic(ctx, topic)
	if errors.Is(err, kerr.UnknownTopicOrPartition) {
		if c.createsDeadLetterTopics(ctx) {
			return nil, nil // the first dead letter will create it
		}
		return nil, fmt.Errorf("the dead-letter topic %s does not exist; creating queue %s again "+
			"recreates it", topic, name)
	}
	if err != nil {
		return nil, err
	}
	commits, err := c.commits(ctx, name, topic, exact)
	if err != nil {
		return nil, err
	}
	var checkpoints kadm.ShareOffsets
	err = retry(ctx, func() (err error) {
		checkpoints, err = c.startOffsets(ctx, name+progressSuffix)
		for _, o := range checkpoints[topic] {
			err = cmp.Or(err, wrap("fetch the redrive progress of "+name, o.Err))
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	history, err := c.ancestry(ctx, topic)
	if err != nil {
		return nil, err
	}
	var spans []span
	numbers := slices.Sorted(maps.Keys(detail.Partitions))
	logs := c.offsets(detail).Readable(ctx, topic, numbers)
	for _, p := range numbers {
		s := span{Location: Location{topic, p, max(logs[p].Start, checkpoints[topic][p].StartOffset)},
			topicID: detail.ID, end: logs[p].End, err: admin.PartitionError(topic, p, logs[p].Err)}
		o := commits[p]
		if o.Metadata != kafka.TopicID(detail.ID).String() {
			o.At = restoredProgress(history, Location{topic, p, o.At}, o.Metadata)
		}
		if o.At > max(s.Offset, 0) {
			s.Offset, s.unsaved = o.At, true
		}
		spans = append(spans, s)
	}
	return spans, nil
}

// commits returns the offsets that a queue's redrives have committed in a topic.
func (c *Client) commits(
	ctx context.Context, name, topic string, exact bool,
) (map[int32]kadm.OffsetResponse, error) {
	if exact {
		ctx = kadm.RequireStable(ctx)
	}
	var offsets kadm.OffsetResponses
	err := retry(ctx, func() (err error) {
		offsets, err = c.adm.FetchOffsets(ctx, name+commitsSuffix)
		return cmp.Or(err, offsets.Error())
	})
	if errors.Is(err, kerr.GroupIDNotFound) ||
		!exact && errors.Is(err, kerr.GroupAuthorizationFailed) {
		return nil, nil
	}
	return offsets[topic], wrap("fetch the offsets of group "+name+commitsSuffix, err)
}

// checkpoint saves the start of a span as the queue's progress, even after ctx is cancelled. If a
// run is killed before it, and the committed offsets expire, the next run repeats the dead letters
// since the last checkpoint.
func (c *Client) checkpoint(ctx context.Context, name string, s span) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), retryTimeout)
	defer cancel()
	detail, err := c.topic(ctx, s.Topic)
	if err != nil || detail.ID != s.topicID {
		return cmp.Or(err, errRecreated(s.Topic))
	}
	return c.Reset(ctx, name+progressSuffix,
		[]admin.OffsetReset{{Topic: s.Topic, Partition: s.Partition, Offset: s.Offset}})
}

func errRecreated(topic string) error {
	return fmt.Errorf("topic %s was recreated while it was being read; retry", topic)
}

// deleteCommits deletes the classic group that holds a queue's redrive offsets. It retries while
// the group has a member, because a redrive that has just exited may still hold the lock. If the
// principal has no access to the group, the group is left to expire.
func (c *Client) deleteCommits(ctx context.Context, name string) error {
	err := retryIf(ctx, func(err error) bool {
		return isTransient(err) || errors.Is(err, kerr.NonEmptyGroup)
	}, func() error {
		deleted, err := c.adm.DeleteGroup(ctx, name+commitsSuffix)
		return cmp.Or(err, deleted.Err)
	})
	switch {
	case errors.Is(err, kerr.NonEmptyGroup):
		return ErrRedriveRunning
	case errors.Is(err, kerr.GroupIDNotFound), errors.Is(err, kerr.GroupAuthorizationFailed):
		return nil
	}
	return err
}
