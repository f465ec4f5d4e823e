package client

import (
	"odradek/core/kafka"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// findManyCoordinators is the first version of FindCoordinator that asks for several (KIP-699).
const findManyCoordinators = 4

// Coordinator opens a connection to the coordinator of a group: one of its own, as Kafka's
// clients do, which the caller closes. Who it is is asked each time, in a version of
// FindCoordinator; so whoever is told NOT_COORDINATOR, or whose connection ends, calls it again.
func (c *Client) Coordinator(t *task.Task, group string, version int16) *Conn {
	return c.coordinator(t, 0, group, version)
}

// TransactionCoordinator is Coordinator for a transactional id, from version 1 on.
func (c *Client) TransactionCoordinator(t *task.Task, id string, version int16) *Conn {
	return c.coordinator(t, 1, id, version)
}

func (c *Client) coordinator(t *task.Task, kind int8, key string, version int16) *Conn {
	asked := c.Any(t)
	if asked == nil {
		return nil
	}
	request := kmsg.NewPtrFindCoordinatorRequest()
	request.SetVersion(version)
	request.CoordinatorType = kind
	request.CoordinatorKey, request.CoordinatorKeys = key, []string{key}
	_, response := asked.Call(t, request)
	answer, ok := response.(*kmsg.FindCoordinatorResponse)
	if !ok {
		return nil
	}
	found := kmsg.FindCoordinatorResponseCoordinator{NodeID: answer.NodeID, Host: answer.Host,
		Port: answer.Port, ErrorCode: answer.ErrorCode}
	if version >= findManyCoordinators {
		if len(answer.Coordinators) != 1 {
			c.options.complain("FindCoordinator for one group returned %d entries",
				len(answer.Coordinators))
			return nil
		}
		found = answer.Coordinators[0]
	}
	switch code := kafka.ErrorCode(found.ErrorCode); code {
	case kafka.None:
		return c.dial(t, kafka.BrokerID(found.NodeID), addressOf(found.Host, found.Port))
	case kafka.ErrCoordinatorNotAvailable, kafka.ErrCoordinatorLoadInProgress,
		kafka.ErrNotCoordinator, kafka.ErrRequestTimedOut:
	default:
		c.options.complain("FindCoordinator returned unexpected error %v", code)
	}
	t.Sleep(RetryPause)
	return nil
}
