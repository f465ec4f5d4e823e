package clients

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/lab/player/clients/ledger"
)

// Commit commits the positions, with retries.
func (c *consumer) Commit(t *task.Task) error {
	request, err := c.CommitRequest()
	if err != nil {
		return err
	}
	deadline := t.Now().Plus(blockMax)
	err = c.Retry(t, deadline, func() error { return c.sendCommit(t, request, deadline) })
	if err == nil {
		c.Narrate("commits %s", describeCommit(request))
	}
	return err
}

// CommitRequest returns a request that commits the positions under the member's current identity.
func (c *consumer) CommitRequest() (*kmsg.OffsetCommitRequest, error) {
	if c.fatal != nil || (c.joining && len(c.claims) == 0) {
		return nil, cmp.Or[error](c.fatal, kafka.ErrRebalanceInProgress)
	}
	request := &kmsg.OffsetCommitRequest{
		Version:    9,
		Group:      c.config.Group,
		Generation: c.generation,
		MemberID:   c.memberID,
		InstanceID: nullable(c.config.InstanceID),
	}
	for _, cl := range c.claims {
		if !cl.located {
			continue
		}
		name := cl.partition.Topic
		if count := len(request.Topics); count == 0 || request.Topics[count-1].Topic != name {
			request.Topics = append(request.Topics, kmsg.OffsetCommitRequestTopic{Topic: name})
		}
		topic := &request.Topics[len(request.Topics)-1]
		topic.Partitions = append(topic.Partitions, kmsg.OffsetCommitRequestTopicPartition{
			Partition:   cl.partition.Index,
			Offset:      cl.position.Offset,
			LeaderEpoch: cl.position.Epoch,
		})
	}
	return request, nil
}

// describeCommit lists a request's offsets for the story.
func describeCommit(request *kmsg.OffsetCommitRequest) string {
	var parts []string
	for _, topic := range request.Topics {
		for _, p := range topic.Partitions {
			parts = append(parts, fmt.Sprintf("offset %d of %s-%d", p.Offset, topic.Topic, p.Partition))
		}
	}
	return cmp.Or(strings.Join(parts, ", "), "no offsets")
}

func (c *consumer) sendCommit(t *task.Task, request *kmsg.OffsetCommitRequest,
	deadline kafka.Instant) error {
	if len(request.Topics) == 0 {
		return nil
	}
	_, err := callCoordinator(t, c.process, c.coordinator(), request, deadline, commitError)
	if errors.Is(err, kafka.ErrStaleMemberEpoch) && c.generation > request.Generation {
		request.Generation = c.generation // a heartbeat overtook the commit
		return c.sendCommit(t, request, deadline)
	}
	return err
}

func commitError(response *kmsg.OffsetCommitResponse) (code int16) {
	for _, topic := range response.Topics {
		for _, partition := range topic.Partitions {
			code = cmp.Or(code, partition.ErrorCode)
		}
	}
	return code
}

// runAutoCommit is the task that commits while the application polls continuously.
func (c *consumer) runAutoCommit(t *task.Task) {
	for !c.closing {
		c.Await(t, kafka.Never, func() bool { return c.app.Continuous })
		c.autoCommitIfDue(t, kafka.Never)
		t.SleepUntil(c.autoCommitAt)
	}
}

func (c *consumer) autoCommitIfDue(t *task.Task, deadline kafka.Instant) {
	if t.Now() >= c.autoCommitAt {
		c.autoCommit(t, deadline)
	}
}

// autoCommit makes one attempt to commit, if auto-commit is on.
func (c *consumer) autoCommit(t *task.Task, deadline kafka.Instant) {
	c.autoCommitAt = t.Now().Plus(c.config.AutoCommitInterval)
	request, err := c.CommitRequest()
	if !c.config.AutoCommit || err != nil || len(request.Topics) == 0 {
		return
	}
	if err := c.sendCommit(t, request, deadline); err != nil {
		c.Narrate("fails to auto-commit: %v", err)
	} else if !c.app.Continuous {
		c.Narrate("auto-commits %s", describeCommit(request))
	}
}

// fetchCommitted returns the group's committed position, whose offset is -1 if there is none.
func (c *consumer) fetchCommitted(t *task.Task, of ledger.Partition,
	deadline kafka.Instant) (ledger.Position, error) {
	request := &kmsg.OffsetFetchRequest{
		Version:       7,
		Group:         c.config.Group,
		Topics:        []kmsg.OffsetFetchRequestTopic{{Topic: of.Topic, Partitions: []int32{of.Index}}},
		RequireStable: true,
	}
	response, err := callCoordinator(t, c.process, c.coordinator(), request, deadline,
		func(r *kmsg.OffsetFetchResponse) int16 { return r.ErrorCode })
	if err != nil {
		return ledger.Position{}, err
	}
	result := response.Topics[0].Partitions[0]
	committed := ledger.Position{Offset: result.Offset, Epoch: result.LeaderEpoch}
	return committed, errorOf(result.ErrorCode)
}
