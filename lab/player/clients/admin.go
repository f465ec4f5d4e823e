package clients

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/history"
	"odradek/lab/player/stage"
	"odradek/lab/scenario"
)

const (
	// adminTimeout bounds an admin request with its retries, and adminRequestTimeout a broker's work
	// on one attempt.
	adminTimeout        = 30 * time.Second
	adminRequestTimeout = 5 * time.Second
	// propagationWait bounds the wait for all brokers to apply a change. One may be unreachable.
	propagationWait = 2 * time.Second
)

// attempt is one try of an admin request.
type attempt func(t *task.Task, deadline kafka.Instant) error

// administer makes an admin request with retries, and waits until the brokers have applied it.
func (c *Clients) administer(s *scenario.Statement, action string, try attempt) error {
	err := c.call(c.admin, action, func(t *task.Task) error {
		deadline := t.Now().Plus(adminTimeout)
		return c.admin.process.Retry(t, deadline, func() error { return try(t, deadline) })
	})
	if err != nil {
		return err
	}
	if c.admin.lastError != nil {
		return c.adminFailure(s, action)
	}
	offset := c.stage.Observer.Metadata().Provenance().LastOffset
	lags := func(m *stage.Machine) bool {
		return c.isActive(m) && m.Server.ShardMetadata(0).Provenance().LastOffset < offset
	}
	return c.settle(propagationWait, func() bool { return !slices.ContainsFunc(c.brokers, lags) })
}

func (c *Clients) adminFailure(s *scenario.Statement, action string) error {
	if s.Bool("may-fail") {
		return nil
	}
	return fmt.Errorf("cannot %s: %w; to continue after a failure, add may-fail=true",
		action, c.admin.lastError)
}

// isActive reports whether a broker is serving and unfenced.
func (c *Clients) isActive(m *stage.Machine) bool {
	registered := c.stage.Observer.Metadata().Broker(m.Server.ID)
	return len(m.Server.Shards()) > 0 && (registered == nil || !registered.Fenced)
}

// adminBroker chooses the broker that is most likely to reach the controller. Unlike the other
// clients, the admin client sees the cluster's true state.
func (c *Clients) adminBroker() int32 {
	if m := c.stage.Machine(c.stage.Observer.Quorum().Leader); m != nil && m.Broker && c.isActive(m) {
		return int32(m.Server.ID)
	}
	for range c.brokers {
		if id := c.admin.process.Any(); c.isActive(c.brokers[id-1]) {
			return id
		}
	}
	return c.admin.process.Any()
}

// controllerAttempt returns an attempt that sends a request, and has check interpret the response.
func controllerAttempt[R kmsg.Response](c *Clients, request kmsg.Request,
	check func(R) error) attempt {
	return func(t *task.Task, deadline kafka.Instant) error {
		response, err := callBroker[R](t, c.admin.process, c.adminBroker(), request, deadline)
		if err != nil {
			return err
		}
		return check(response)
	}
}

func (c *Clients) elect(s *scenario.Statement) error {
	p := partitionNamed(s.Get("partition"))
	request := &kmsg.ElectLeadersRequest{
		Version:       2,
		Topics:        []kmsg.ElectLeadersRequestTopic{{Topic: p.Topic, Partitions: []int32{p.Index}}},
		TimeoutMillis: millis(adminRequestTimeout),
	}
	if s.Get("kind") == "unclean" {
		request.ElectionType = 1
	}
	check := func(r *kmsg.ElectLeadersResponse) error {
		if r.ErrorCode != 0 {
			return errorOf(r.ErrorCode)
		}
		err := errorOf(r.Topics[0].Partitions[0].ErrorCode)
		if errors.Is(err, kafka.ErrElectionNotNeeded) {
			c.admin.process.Narrate("learns that %s needs no %s election", p, s.Get("kind"))
			return nil
		}
		return err
	}
	c.admin.process.Narrate("requests the %s election of a leader for %s", s.Get("kind"), p)
	return c.administer(s, "elect a leader of "+p.String(), controllerAttempt(c, request, check))
}

func (c *Clients) reassign(s *scenario.Statement) error {
	p := partitionNamed(s.Get("partition"))
	request := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	request.TimeoutMillis = millis(adminRequestTimeout)
	request.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{
		Topic: p.Topic,
		Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{
			{Partition: p.Index, Replicas: s.NodeIDs("on")},
		},
	}}
	check := func(r *kmsg.AlterPartitionAssignmentsResponse) error {
		if r.ErrorCode != 0 {
			return explained(r.ErrorCode, r.ErrorMessage)
		}
		result := r.Topics[0].Partitions[0]
		return explained(result.ErrorCode, result.ErrorMessage)
	}
	return c.administer(s, "reassign "+p.String(), controllerAttempt(c, request, check))
}

func (c *Clients) deleteRecords(s *scenario.Statement) error {
	p := partitionNamed(s.Get("partition"))
	before := int64(s.Int("before"))
	request := &kmsg.DeleteRecordsRequest{
		Version:       2,
		TimeoutMillis: millis(adminRequestTimeout),
		Topics: []kmsg.DeleteRecordsRequestTopic{{
			Topic:      p.Topic,
			Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: p.Index, Offset: before}},
		}},
	}
	try := func(t *task.Task, deadline kafka.Instant) error {
		leader := c.leaderOf(p)
		if leader == nil {
			return kafka.ErrLeaderNotAvailable
		}
		invocation := eventOn(p, history.DeleteRecords)
		invocation.Offset = &before
		operation := c.admin.process.Invoke(invocation)
		response, err := callBroker[*kmsg.DeleteRecordsResponse](t, c.admin.process,
			int32(leader.Leader()), request, deadline)
		if err == nil {
			err = errorOf(response.Topics[0].Partitions[0].ErrorCode)
		}
		operation.Complete(history.Event{}, err, retriable(err))
		return err
	}
	return c.administer(s, "delete records of "+p.String(), try)
}
