package bridge

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/client"
)

// Tester names the machine of the simulator's own clients, which no fault targets.
const Tester = "tester"

const (
	callTimeout  = 2 * time.Minute
	retryBackoff = 50 * time.Millisecond
	// PartitionsMax limits the partitions of a topic that the tester creates.
	PartitionsMax = 1000
)

// Errors of the tester's requests.
var (
	ErrUnavailable = errors.New("no broker responds")
	ErrTopicExists = errors.New("the topic already exists")
)

// Client is a Kafka client inside the simulation. It belongs to one task.
type Client struct {
	*client.Client
	Task *task.Task
}

// Go starts a client on the tester's machine. fn holds the lock, except while its task waits.
func (c *Cluster) Go(name string, fn func(Client)) {
	if c.Err() != nil {
		return
	}
	c.tester.Spawn(0, name, func(t *task.Task, w *env.World) {
		options := client.Options{World: w, ClientID: Tester, Stamp: func() int64 { return 0 },
			Complain: func(violation string) { c.World.Fail(Tester, violation) }}
		inner := client.New(options, c.Bootstrap()...)
		fn(Client{inner, t})
		inner.Close()
	})
}

// Call takes the lock, and runs a client to completion. what describes it in an error.
func (c *Cluster) Call(ctx context.Context, what string, fn func(Client) error) error {
	var result error
	done := false
	c.Do(func() {
		c.Go(what, func(cl Client) {
			result = fn(cl)
			done = true
		})
	})
	err := c.Await(ctx, 0, func() bool { return done })
	if err == nil && result != nil {
		return fmt.Errorf("%s: %w", what, result)
	}
	return err
}

// Retry repeats attempt while it fails with a retriable error, for up to two minutes.
func (cl Client) Retry(attempt func() error) error {
	deadline := cl.Task.Now().Plus(callTimeout)
	for {
		err := attempt()
		if !Retriable(err) || cl.Task.Now() > deadline {
			return err
		}
		cl.Task.Sleep(retryBackoff)
	}
}

// Retriable reports whether a request that has failed with err may succeed later.
func Retriable(err error) bool { return errors.Is(err, ErrUnavailable) || kerr.IsRetriable(err) }

// Send makes one request on a connection, which may be nil. Its only error is ErrUnavailable.
func Send[R kmsg.Response](cl Client, conn *client.Conn, request kmsg.Request) (R, error) {
	var response kmsg.Response
	if conn != nil {
		_, response = conn.Call(cl.Task, request)
	}
	typed, ok := response.(R)
	if !ok {
		return typed, ErrUnavailable
	}
	return typed, nil
}

// CreateTopic takes the lock, creates a topic with the default replication factor, and waits for
// its leaders. Each config is NAME=VALUE.
func (c *Cluster) CreateTopic(ctx context.Context, name string, partitions int,
	configs ...string) error {
	what := fmt.Sprintf("create topic %.300q", name)
	if partitions < 1 || partitions > PartitionsMax {
		return fmt.Errorf("%s: it needs 1 to %d partitions, not %d", what, PartitionsMax, partitions)
	}
	if len(name)+len(strings.Join(configs, "")) > 16<<10 {
		return fmt.Errorf("%s: the name or a config is too long", what)
	}
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: int32(partitions),
		ReplicationFactor: -1}
	for _, config := range configs {
		key, value, ok := strings.Cut(config, "=")
		if !ok {
			return fmt.Errorf("%s: config %.80q: expected NAME=VALUE", what, config)
		}
		topic.Configs = append(topic.Configs,
			kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	return c.Call(ctx, what, func(cl Client) error {
		if c.Metadata().Topic(name) != nil {
			return ErrTopicExists
		}
		if err := cl.Retry(func() error { return cl.createTopic(topic) }); err != nil {
			return err
		}
		return cl.Retry(func() error { return c.checkLeaders(name) })
	})
}

func (cl Client) createTopic(topic kmsg.CreateTopicsRequestTopic) error {
	request := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 1500,
		Topics: []kmsg.CreateTopicsRequestTopic{topic}}
	response, err := Send[*kmsg.CreateTopicsResponse](cl, cl.Any(cl.Task), request)
	if err != nil {
		return err
	}
	result := response.Topics[0]
	err = kerr.ErrorForCode(result.ErrorCode)
	switch {
	case err == nil || errors.Is(err, kerr.TopicAlreadyExists): // created by an earlier attempt
		return nil
	case !Retriable(err) && result.ErrorMessage != nil:
		return errors.New(*result.ErrorMessage)
	}
	return err
}

// checkLeaders returns a retriable error unless each partition of a topic has a working leader.
func (c *Cluster) checkLeaders(name string) error {
	topic := c.Metadata().Topic(name)
	if topic == nil {
		return kerr.UnknownTopicOrPartition
	}
	for partition := range int32(topic.PartitionCount()) {
		if _, _, err := c.LogEnd(name, partition); err != nil {
			return err
		}
	}
	return nil
}

// LogEnd returns a partition's leader and its log end offset, or a retriable error.
func (c *Cluster) LogEnd(topic string, partition int32) (kafka.BrokerID, int64, error) {
	leader := c.Leader(topic, kafka.Partition(partition))
	if leader == nil {
		return 0, 0, kerr.LeaderNotAvailable
	}
	r := leader.Replica(topic, kafka.Partition(partition))
	if r == nil || !r.Leads() {
		return 0, 0, kerr.LeaderNotAvailable
	}
	return leader.ID, int64(r.Log.LogEndOffset()), nil
}
