package client

import (
	"odradek/core/kafka"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// findManyCoordinators is the first version of FindCoordinator that takes several keys (KIP-699).
const findManyCoordinators = 4

// Coordinator opens a dedicated connection to a group's coordinator, as Kafka's clients do. The
// caller must close it. Every call sends FindCoordinator with the given version, so call it again
// after NOT_COORDINATOR or a disconnect.
func (c *Client) Coordinator(t *task.Task, group string, version int16) *Conn {
	return c.coordinator(t, 0, group, version)
}

// TransactionCoordinator is like Coordinator for a transactional ID. version must be at least 1.
func (c *Client) TransactionCoordinator(t *task.Task, id string, version int16) *Conn {
	return c.coordinator(t, 1, id, version)
}

func (c *Client) coordinator(t *task.Task, kind int8, key string, version int16) *Conn {
	conn := c.Any(t)
	if conn == nil {
		return nil
	}
	request := kmsg.NewPtrFindCoordinatorRequest()
	request.SetVersion(version)
	request.CoordinatorType = kind
	request.CoordinatorKey, request.CoordinatorKeys = key, []string{key}
	_, response := conn.Call(t, request)
	lookup, ok := response.(*kmsg.FindCoordinatorResponse)
	if !ok {
		return nil
	}
	found := kmsg.FindCoordinatorResponseCoordinator{NodeID: lookup.NodeID, Host: lookup.Host,
		Port: lookup.Port, ErrorCode: lookup.ErrorCode}
	if version >= findManyCoordinators {
		if len(lookup.Coordinators) != 1 {
			c.options.complain("FindCoordinator for one group returned %d entries",
				len(lookup.Coordinators))
			return nil
		}
		found = lookup.Coordinators[0]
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
