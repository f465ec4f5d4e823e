package persister

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/authorize"
	"odradek/broker/internal/coordination"
	"odradek/controller"
	"odradek/core/coordinator"
	"odradek/core/coordinator/sharestate"
	"odradek/core/kafka"
	"odradek/core/task"
)

const (
	// The delay between attempts doubles from backoffMin to backoffMax.
	backoffMin = 2 * time.Millisecond
	backoffMax = 200 * time.Millisecond
	// concurrentOperationsMax limits the operations of all calls and requests that run concurrently,
	// but each call may run concurrentOperationsMin. Concurrent operations share disk flushes.
	concurrentOperationsMax = 1024
	concurrentOperationsMin = 8
)

// executeAll runs operations concurrently, with a common deadline.
func (c *Client) executeAll(t *task.Task, ops []operation) []outcome {
	deadline := t.Now().Plus(c.timeout())
	return c.runAll(t, len(ops), deadline, func(t *task.Task, i int) outcome {
		return c.execute(t, &ops[i], deadline)
	})
}

// runAll collects the outcomes of count concurrent calls. It starts none after the deadline.
func (c *Client) runAll(t *task.Task, count int, deadline kafka.Instant,
	run func(*task.Task, int) outcome) []outcome {
	if count == 1 {
		return []outcome{run(t, 0)}
	}
	outcomes := make([]outcome, count)
	width := min(count, max(concurrentOperationsMax-c.workers, concurrentOperationsMin))
	c.workers += width
	defer func() { c.workers -= width }()
	task.Each(t, "share state operation", count, width, func(t *task.Task, i int) {
		if t.Now() > deadline {
			outcomes[i] = unavailable()
		} else {
			outcomes[i] = run(t, i)
		}
		t.Pace(1)
	})
	return outcomes
}

// execute retries an operation until it has a definite outcome or the deadline passes.
func (c *Client) execute(t *task.Task, op *operation, deadline kafka.Instant) outcome {
	for backoff := backoffMin; ; backoff = min(2*backoff, backoffMax) {
		o := c.attempt(t, op, deadline)
		switch {
		case !c.retriable(op, o.Code):
			c.logRejection(op, o.Code)
			return o
		case c.Stopping:
			return unavailable()
		case t.Now().Plus(backoff) >= deadline:
			c.World.Log.Warn("share coordinator is not available", c.logAttrs(op, o.Code,
				"check the leaders and ISRs of "+kafka.ShareGroupStateTopic)...)
			return unavailable()
		}
		t.Sleep(backoff)
	}
}

// attempt sends an operation to the coordinator in the shard's current metadata.
func (c *Client) attempt(t *task.Task, op *operation, deadline kafka.Instant) outcome {
	location, ok := c.router.Locate(&c.router.Kinds.Share, op.Key.String())
	if !ok {
		c.createTopic()
		return unavailable()
	}
	p := c.Image.Partition(location.Partition)
	switch {
	case p == nil || p.Leader == kafka.NoBroker:
		return unavailable()
	case p.Leader == c.Node.NodeID:
		return c.callLocal(t, location, op)
	}
	return c.callRemote(t, p.Leader, op, deadline)
}

// callLocal passes an operation to a coordinator on any shard of this broker.
func (c *Client) callLocal(t *task.Task, location coordination.Location, op *operation) outcome {
	q := &sharestate.Request{Operation: *op}
	if location.Shard == c.Index() {
		return c.callCoordinator(t, location.Partition, q)
	}
	var o outcome
	c.shards.On(t, location.Shard, "share state at the coordinator",
		func(t *task.Task, owner *Client) { o = owner.callCoordinator(t, location.Partition, q) })
	return o
}

// callCoordinator runs on the shard that owns a partition of the state topic.
func (c *Client) callCoordinator(t *task.Task, id kafka.TopicPartition,
	q *sharestate.Request) outcome {
	coord := c.router.CoordinatorAt(id)
	if coord == nil {
		return outcome{Code: kafka.ErrNotCoordinator}
	}
	switch response, code := coord.Call(t, coordinator.Client{}, q); code {
	case kafka.None:
		c.cleaner.checkGrowth(coord)
		return response.(*sharestate.Response).Outcome
	case kafka.ErrNotCoordinator, kafka.ErrCoordinatorLoadInProgress:
		return outcome{Code: code}
	case kafka.ErrMessageTooLarge, kafka.ErrRecordListTooLarge:
		return outcome{Code: kafka.ErrMessageTooLarge}
	}
	return unavailable()
}

func (c *Client) retriable(op *operation, code kafka.ErrorCode) bool {
	switch code {
	case kafka.ErrCoordinatorNotAvailable, kafka.ErrCoordinatorLoadInProgress,
		kafka.ErrNotCoordinator, kafka.ErrNetworkException, kafka.ErrRequestTimedOut:
		return true
	case kafka.ErrUnknownTopicOrPartition:
		// if we know the partition, one of the two brokers has stale metadata
		return c.Image.Partition(op.Key.Partition) != nil
	}
	return false
}

// createTopic starts creating the state topic, unless an attempt is running or has just failed.
func (c *Client) createTopic() {
	if c.World.Loop.Now() < c.createAfter {
		return
	}
	c.createAfter = kafka.Never
	c.World.Loop.Spawn("create the share state topic", func(t *task.Task) {
		q := controller.ShareStateTopicRequest(controller.ViewOf(c.Context))
		response, ok := c.cluster.SendToController(t, authorize.Self(), q).(*kmsg.CreateTopicsResponse)
		c.createAfter = t.Now().Plus(backoffMax)
		if !ok || len(response.Topics) != 1 {
			return // the node is stopping
		}
		code := kafka.ErrorCode(response.Topics[0].ErrorCode)
		if code != kafka.None && code != kafka.ErrTopicAlreadyExists {
			c.World.Log.Warn("failed to create the share state topic", "error", code, "remedy",
				"check the controller quorum and share.coordinator.state.topic.replication.factor")
		}
	})
}

// logRejection logs the errors that only an operator can resolve.
func (c *Client) logRejection(op *operation, code kafka.ErrorCode) {
	var remedy string
	switch code {
	case kafka.ErrMessageTooLarge:
		remedy = "raise max.message.bytes of " + kafka.ShareGroupStateTopic
	case kafka.ErrPolicyViolation:
		remedy = "delete unused share groups, or raise client.state.max.bytes"
	case kafka.ErrClusterAuthorizationFailed:
		remedy = "add this node's principal to super.users on all nodes"
	default:
		return
	}
	c.World.Log.Error("share coordinator rejected a request", c.logAttrs(op, code, remedy)...)
}

func (c *Client) logAttrs(op *operation, code kafka.ErrorCode, remedy string) []any {
	id := op.Key.Partition
	return []any{"request", op.API.Name(), "group", op.Key.Group,
		"topic", c.partitions.TopicByID(id.Topic).Name(), "partition", id.Partition,
		"error", code, "remedy", remedy}
}

func unavailable() outcome {
	return sharestate.Failure(kafka.ErrCoordinatorNotAvailable, "The coordinator is not available.")
}
