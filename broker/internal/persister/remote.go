package persister

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/dial"
	"odradek/core/coordinator/sharestate"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
)

const (
	// channelName is the client ID suffix of this package's requests.
	channelName = "share-state"
	// connectionsMax limits a shard's connections to one broker. A request carries a single group,
	// so several connections let the writes of different groups share a flush.
	connectionsMax = 8
	// readsMax limits the partitions in a ReadShareGroupState, each of which can return a megabyte.
	readsMax = 32
)

// outcomes are the results in one response.
type outcomes = map[kafka.TopicPartition]*outcome

// callRemote sends an operation to another broker, batched with others of its group and API.
func (c *Client) callRemote(t *task.Task, to kafka.BrokerID, op *operation,
	deadline kafka.Instant) outcome {
	if c.remote == nil {
		c.remote = dial.NewChannel(c.Context, c.dialer,
			dial.Protocol[operation, kafka.TopicPartition, outcome]{
				Name: channelName, Timeout: c.timeout(),
				ConnectionsMax: c.World.Limit("connections to a share coordinator", 1, connectionsMax),
				Key:            func(op *operation) kafka.TopicPartition { return op.Key.Partition },
				Compatible: func(first, op *operation) bool {
					return first.API == op.API && first.Key.Group == op.Key.Group
				},
				Size: elements, SizeMax: wire.KmsgElementsMax / 2,
				Request: requestFor, Results: outcomesOf,
			})
	}
	if o := c.remote.Call(t, to, *op, deadline); o != nil {
		return *o
	}
	return outcome{Code: kafka.ErrNetworkException}
}

// elements returns the number of array elements that an operation counts for in the request size
// limit.
func elements(op *operation) int {
	if op.API == kmsg.ReadShareGroupState {
		return wire.KmsgElementsMax / 2 / readsMax
	}
	return 2 + len(op.Ranges)
}

// requestFor combines operations of one API and group.
func requestFor(ops []operation) kmsg.Request {
	switch ops[0].API {
	case kmsg.InitializeShareGroupState:
		return initializeRequest(ops)
	case kmsg.ReadShareGroupState:
		return readRequest(ops)
	case kmsg.WriteShareGroupState:
		return writeRequest(ops)
	case kmsg.DeleteShareGroupState:
		return deleteRequest(ops)
	}
	return summaryRequest(ops)
}

func outcomesOf(response kmsg.Response) outcomes {
	switch r := response.(type) {
	case *kmsg.InitializeShareGroupStateResponse:
		return initializeOutcomes(r)
	case *kmsg.ReadShareGroupStateResponse:
		return readOutcomes(r)
	case *kmsg.WriteShareGroupStateResponse:
		return writeOutcomes(r)
	case *kmsg.DeleteShareGroupStateResponse:
		return deleteOutcomes(r)
	}
	return summaryOutcomes(response.(*kmsg.ReadShareGroupStateSummaryResponse))
}

// serve runs the operations of another broker's request on this broker's coordinators, without
// retries.
func (c *Client) serve(t *task.Task, ops []operation) []outcome {
	seen := map[kafka.TopicPartition]bool{}
	return c.runAll(t, len(ops), t.Now().Plus(c.timeout()), func(t *task.Task, i int) outcome {
		op := &ops[i]
		if seen[op.Key.Partition] {
			return sharestate.Failure(kafka.ErrInvalidRequest, "The request repeats this partition.")
		}
		seen[op.Key.Partition] = true
		location, ok := c.router.Locate(&c.router.Kinds.Share, op.Key.String())
		if !ok {
			return outcome{Code: kafka.ErrNotCoordinator}
		}
		return c.callLocal(t, location, op)
	})
}

// topicGroup lists the operations on one topic by index.
type topicGroup struct {
	id      kafka.TopicID
	indexes []int
}

// byTopic groups operations by topic, in order of first appearance.
func byTopic(ops []operation) (groups []topicGroup) {
	positions := map[kafka.TopicID]int{}
	for i := range ops {
		id := ops[i].Key.Partition.Topic
		at, ok := positions[id]
		if !ok {
			at, positions[id] = len(groups), len(groups)
			groups = append(groups, topicGroup{id: id})
		}
		groups[at].indexes = append(groups[at].indexes, i)
	}
	return groups
}

func partitionID(topic kafka.TopicID, partition int32) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: topic, Partition: kafka.Partition(partition)}
}
