package restore

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin/tiered"
	"odradek/core/kafka"
	"odradek/core/protocol/ancestry"
	"odradek/core/remote"
	"odradek/core/task"
)

const (
	// A request is retried for retryTimeout, which covers an election.
	retryTimeout, retryPause = 30 * time.Second, 100 * time.Millisecond
	// requestTimeoutMs is the timeout within a request.
	requestTimeoutMs = 15_000
	// topicsMax and requestsMax limit the concurrent work on topics, and on partitions or groups.
	topicsMax, requestsMax = 4, 8
)

// Cluster sends requests to the cluster that is being restored.
type Cluster interface {
	// Request sends q to a broker, or to any if that is kafka.NoBroker, in the highest version that
	// both sides support. It returns within a bounded time. Several tasks may call it concurrently.
	Request(t *task.Task, broker kafka.BrokerID, q kmsg.Request) (kmsg.Response, error)
}

// Client restores from a bucket into a cluster.
type Client struct {
	Bucket  *remote.Bucket
	Cluster Cluster
	// Now returns the wall-clock time.
	Now func() kafka.Timestamp
	// Progress, unless nil, receives a description of the current step.
	Progress func(status string)
}

func (c *Client) progressf(format string, args ...any) {
	if c.Progress != nil {
		c.Progress(fmt.Sprintf(format, args...))
	}
}

// errNoResponse wraps the errors of Cluster.
var errNoResponse = errors.New("no response")

// errNotYet marks a state of the cluster that should pass.
var errNotYet = errors.New("the cluster is not ready")

// send sends a request once.
func send[R kmsg.Response](t *task.Task, c *Client, broker kafka.BrokerID, q kmsg.Request) (
	R, error) {
	response, err := c.Cluster.Request(t, broker, q)
	if err != nil {
		var none R
		return none, fmt.Errorf("%w to %s: %w", errNoResponse, kmsg.NameForKey(q.Key()), err)
	}
	return response.(R), nil
}

// call sends a request to any broker until it and check have a final result.
func call[R kmsg.Response](t *task.Task, c *Client, q kmsg.Request, check func(R) error) error {
	return callAt(t, c, kafka.NoBroker, q, check)
}

func callAt[R kmsg.Response](t *task.Task, c *Client, broker kafka.BrokerID, q kmsg.Request,
	check func(R) error) error {
	return retry(t, func() error {
		response, err := send[R](t, c, broker, q)
		if err != nil {
			return err
		}
		return check(response)
	})
}

func retry(t *task.Task, attempt func() error) error {
	for deadline := t.Now().Plus(retryTimeout); ; t.Sleep(retryPause) {
		if err := attempt(); !isRetriable(err) || t.Now() >= deadline {
			return err
		}
	}
}

func isRetriable(err error) bool {
	switch code, _ := errors.AsType[kafka.ErrorCode](err); code {
	case kafka.ErrNotController, kafka.ErrRequestTimedOut, kafka.ErrThrottlingQuotaExceeded,
		kafka.ErrNotCoordinator, kafka.ErrCoordinatorNotAvailable, kafka.ErrCoordinatorLoadInProgress,
		kafka.ErrUnknownTopicOrPartition, kafka.ErrUnknownTopicID, kafka.ErrUnstableOffsetCommit:
		return true
	}
	return errors.Is(err, errNoResponse) || errors.Is(err, errNotYet)
}

func isDenied(err error) bool {
	code, _ := errors.AsType[kafka.ErrorCode](err)
	return code == kafka.ErrTopicAuthorizationFailed || code == kafka.ErrGroupAuthorizationFailed
}

// codeError returns nil, or an error that wraps a kafka.ErrorCode.
func codeError(code int16, message *string) error {
	switch {
	case code == 0:
		return nil
	case message == nil || *message == "":
		return kafka.ErrorCode(code)
	}
	return fmt.Errorf("%w: %s", kafka.ErrorCode(code), *message)
}

func wrap(err error, format string, args ...any) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", fmt.Sprintf(format, args...), err)
}

func each(t *task.Task, count int, work func(t *task.Task, i int) error) error {
	return tiered.Each(t, count, requestsMax, work)
}

func metadataRequest(topics ...string) *kmsg.MetadataRequest {
	q := kmsg.NewPtrMetadataRequest()
	ancestry.Request(q)
	for _, name := range topics {
		q.Topics = append(q.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	return q
}

// metadata describes the named topics, or all if there are none. It creates no topic.
func (c *Client) metadata(t *task.Task, topics ...string) (m *kmsg.MetadataResponse, err error) {
	err = call(t, c, metadataRequest(topics...), func(r *kmsg.MetadataResponse) error {
		if m = r; len(r.Topics) < len(topics) {
			return errors.New("the response omits a topic")
		}
		return nil
	})
	return m, wrap(err, "read the cluster's metadata")
}

// createTopic creates or validates a topic.
func (c *Client) createTopic(t *task.Task, topic kmsg.CreateTopicsRequestTopic, validate bool) (
	result kmsg.CreateTopicsResponseTopic, err error) {
	q := kmsg.NewPtrCreateTopicsRequest()
	q.Topics, q.ValidateOnly, q.TimeoutMillis = append(q.Topics, topic), validate, requestTimeoutMs
	err = call(t, c, q, func(r *kmsg.CreateTopicsResponse) error {
		if len(r.Topics) != 1 {
			return fmt.Errorf("the response has %d topics", len(r.Topics))
		}
		result = r.Topics[0]
		return codeError(result.ErrorCode, result.ErrorMessage)
	})
	if errors.Is(err, kafka.ErrInvalidReplicationFactor) {
		err = fmt.Errorf("%w Start more brokers, or pass a lower --replication-factor", err)
	}
	return result, err
}
