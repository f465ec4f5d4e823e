package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/ancestry"
)

// refreshAncestry reads the ancestry of topics, and marks those whose ID has changed meanwhile.
func (c *cluster) refreshAncestry(ctx context.Context, topics kadm.TopicDetails) error {
	request := kmsg.NewPtrMetadataRequest()
	ancestry.Request(request)
	response, err := request.RequestWith(ctx, c.Client)
	if err != nil {
		return err
	}
	names := topics.Names()
	report, err := ancestry.Read(response, names)
	if err != nil {
		return err
	}
	if report.Unfinished {
		return errors.New("a restore of the cluster is unfinished")
	}
	c.Restored = report.Generation > 0
	c.ancestries = map[string]ancestry.Topic{}
	for i, name := range names {
		topic := topics[name]
		if report.Topics[i].ID == topic.ID {
			c.ancestries[name] = report.Topics[i]
		} else if topic.Err == nil {
			topic.Err = fmt.Errorf("the topic's ID is changing: %w", kerr.LeaderNotAvailable)
			topics[name] = topic
		}
	}
	return nil
}

// WasRestored reports whether a topic, or one of its partitions, has been restored.
func (c *cluster) WasRestored(topic string) bool {
	return len(c.ancestries[topic].Ancestors)+len(c.ancestries[topic].Losses) > 0
}

// IDs returns the ID of the log's topic, and then those that it had before restores, latest first.
func (l *partitionLog) IDs() []kadm.TopicID {
	ids := []kadm.TopicID{l.ID}
	for _, a := range slices.Backward(l.ancestry.Ancestors) {
		if a.ID != [16]byte{} {
			ids = append(ids, a.ID)
		}
	}
	return ids
}

// Kept returns the offset below which the log has the records that it had with one of its IDs.
func (l *partitionLog) Kept(id kadm.TopicID) int64 {
	if id == l.ID {
		return ancestry.Unbounded
	}
	end, _ := l.ancestry.Shared(id, l.Partition)
	return end
}

// isSkipped reports whether an offset is in a gap that an accepted loss has left.
func (l *partitionLog) isSkipped(offset int64) bool {
	return slices.ContainsFunc(l.ancestry.Losses, func(loss ancestry.Loss) bool {
		return loss.Partition == l.Partition && loss.Start <= offset && offset < loss.End
	})
}

// isLost reports whether an offset was lost when the partition was recovered from a bucket.
func (l *partitionLog) isLost(offset int64) bool {
	return slices.ContainsFunc(l.ancestry.Losses, func(loss ancestry.Loss) bool {
		// A reader's position after the hole follows its last offset, which no record ever had.
		return loss.Tail && loss.Partition == l.Partition && loss.Start <= offset && offset < loss.End-1
	})
}
