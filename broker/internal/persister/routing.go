package persister

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/access"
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
	// concurrentOperationsMax limits the tasks of one call or request. They share flushes.
	concurrentOperationsMax = 1024
)

// executeAll runs operations concurrently, with a common deadline.
func (s *Client) executeAll(t *task.Task, ops []operation) []outcome {
	deadline := t.Now().Plus(s.timeout())
	return runAll(t, len(ops), deadline, func(t *task.Task, i int) outcome {
		return s.execute(t, &ops[i], deadline)
	})
}

// runAll collects the outcomes of count concurrent calls. It starts none after the deadline.
func runAll(t *task.Task, count int, deadline kafka.Instant,
	run func(*task.Task, int) outcome) []outcome {
	if count == 1 {
		return []outcome{run(t, 0)}
	}
	outcomes := make([]outcome, count)
	task.Each(t, "share state operation", count, concurrentOperationsMax, func(t *task.Task, i int) {
		if t.Now() > deadline {
			outcomes[i] = unavailable()
		} else {
			outcomes[i] = run(t, i)
		}
	})
	return outcomes
}

// execute retries an operation until it has a definite outcome or the deadline passes.
func (s *Client) execute(t *task.Task, op *operation, deadline kafka.Instant) outcome {
	for pause := backoffMin; ; pause = min(2*pause, backoffMax) {
		o := s.attempt(t, op, deadline)
		switch {
		case !s.retriable(op, o.Code):
			s.logRejection(op, o.Code)
			return o
		case s.Stopping:
			return unavailable()
		case t.Now().Plus(pause) >= deadline:
			s.World.Log.Warn("share coordinator is not available", s.logAttrs(op, o.Code,
				"check the leaders and ISRs of "+kafka.ShareGroupStateTopic)...)
			return unavailable()
		}
		t.Sleep(pause)
	}
}

// attempt sends an operation to the coordinator in the shard's current metadata.
func (s *Client) attempt(t *task.Task, op *operation, deadline kafka.Instant) outcome {
	location, ok := s.router.Locate(&s.router.Kinds.Share, op.Key.String())
	if !ok {
		s.createTopic()
		return unavailable()
	}
	p := s.Image.Partition(location.Partition)
	switch {
	case p == nil || p.Leader == kafka.NoBroker:
		return unavailable()
	case p.Leader == s.Node.NodeID:
		return s.callLocal(t, location, op)
	}
	return s.callRemote(t, p.Leader, op, deadline)
}

// callLocal passes an operation to a coordinator on any shard of this broker.
func (s *Client) callLocal(t *task.Task, location coordination.Location, op *operation) outcome {
	q := &sharestate.Request{Operation: *op}
	if location.Shard == s.Index() {
		return s.callCoordinator(t, location.Partition, q)
	}
	var o outcome
	s.shards.On(t, location.Shard, "share state at the coordinator",
		func(t *task.Task, owner *Client) { o = owner.callCoordinator(t, location.Partition, q) })
	return o
}

// callCoordinator runs on the shard that owns a partition of the state topic.
func (s *Client) callCoordinator(t *task.Task, id kafka.TopicPartition,
	q *sharestate.Request) outcome {
	c := s.router.CoordinatorAt(id)
	if c == nil {
		return outcome{Code: kafka.ErrNotCoordinator}
	}
	switch response, code := c.Call(t, coordinator.Client{}, q); code {
	case kafka.None:
		s.cleaner.checkGrowth(c)
		return response.(*sharestate.Response).Outcome
	case kafka.ErrNotCoordinator, kafka.ErrCoordinatorLoadInProgress:
		return outcome{Code: code}
	case kafka.ErrMessageTooLarge, kafka.ErrRecordListTooLarge:
		return outcome{Code: kafka.ErrMessageTooLarge}
	}
	return unavailable()
}

func (s *Client) retriable(op *operation, code kafka.ErrorCode) bool {
	switch code {
	case kafka.ErrCoordinatorNotAvailable, kafka.ErrCoordinatorLoadInProgress,
		kafka.ErrNotCoordinator, kafka.ErrNetworkException, kafka.ErrRequestTimedOut:
		return true
	case kafka.ErrUnknownTopicOrPartition:
		return s.Image.Partition(op.Key.Partition) != nil // one of the two brokers' metadata lags
	}
	return false
}

// createTopic starts creating the state topic, unless an attempt is running or has just failed.
func (s *Client) createTopic() {
	if s.World.Loop.Now() < s.createAfter {
		return
	}
	s.createAfter = kafka.Never
	s.World.Loop.Spawn("create the share state topic", func(t *task.Task) {
		q := controller.ShareStateTopicRequest(s.View(s.Image))
		response, ok := s.cluster.SendToController(t, access.Self(), q).(*kmsg.CreateTopicsResponse)
		s.createAfter = t.Now().Plus(backoffMax)
		if !ok || len(response.Topics) != 1 {
			return // the node is stopping
		}
		code := kafka.ErrorCode(response.Topics[0].ErrorCode)
		if code != kafka.None && code != kafka.ErrTopicAlreadyExists {
			s.World.Log.Warn("failed to create the share state topic", "error", code, "remedy",
				"check the controller quorum and share.coordinator.state.topic.replication.factor")
		}
	})
}

// logRejection logs the errors that only an operator can resolve.
func (s *Client) logRejection(op *operation, code kafka.ErrorCode) {
	var remedy string
	switch code {
	case kafka.ErrMessageTooLarge:
		remedy = "raise max.message.bytes of " + kafka.ShareGroupStateTopic
	case kafka.ErrClusterAuthorizationFailed:
		remedy = "add this node's principal to super.users on all nodes"
	default:
		return
	}
	s.World.Log.Error("share coordinator rejected a request", s.logAttrs(op, code, remedy)...)
}

func (s *Client) logAttrs(op *operation, code kafka.ErrorCode, remedy string) []any {
	id := op.Key.Partition
	return []any{"request", op.API.Name(), "group", op.Key.Group,
		"topic", s.partitions.TopicByID(id.Topic).Name(), "partition", id.Partition,
		"error", code, "remedy", remedy}
}

func unavailable() outcome {
	return sharestate.Failure(kafka.ErrCoordinatorNotAvailable, "The coordinator is not available.")
}
