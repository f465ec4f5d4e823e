package selfheal

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/core/base/units"
	"odradek/core/protocol/healing"
)

// Unpin prepares a change that lets the controller move the partitions that an operator has placed.
// Without topics, it applies to all of them.
func (h *Healer) Unpin(ctx context.Context, topics []string) (Change, error) {
	object := "all topics"
	if len(topics) > 0 {
		object = excludedTopics.name(topics)
		if err := h.checkTopics(ctx, topics...); err != nil {
			return Change{}, err
		}
	}
	return Change{
		Effects: []string{"let the controller change the manual placements of " + object},
		Apply:   func(ctx context.Context) (string, error) { return h.unpin(ctx, topics) },
	}, nil
}

func (h *Healer) unpin(ctx context.Context, topics []string) (string, error) {
	const op = "unpin partitions"
	q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	healing.MarkUnpin(q)
	for _, topic := range topics {
		q.Topics = append(q.Topics, kmsg.AlterPartitionAssignmentsRequestTopic{Topic: topic})
	}
	response, err := q.RequestWith(ctx, h.Client)
	if err != nil {
		return "", &admin.Error{Op: op, Err: err}
	}
	if err := admin.ResponseError(op, response.ErrorCode, response.ErrorMessage); err != nil {
		return "", err
	}
	count, ok := healing.ReadUnpinned(response)
	if !ok {
		return "", ErrNoHealer
	}
	return "unpinned " + units.Plural(int64(count), "partition"), nil
}

// checkTopics returns an error unless all the topics exist.
func (h *Healer) checkTopics(ctx context.Context, topics ...string) error {
	metadata, err := admin.ReadMetadata(ctx, h.Client, topics...)
	if err != nil {
		return err
	}
	for _, topic := range metadata.Topics.Sorted() {
		if topic.Err != nil {
			return &admin.Error{Op: fmt.Sprintf("find topic %q", topic.Topic), Err: topic.Err}
		}
	}
	return nil
}
