package calls

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/gateway"
)

// MetadataInterval is the minimum time between lookups of a missing leader or topic.
const MetadataInterval = 100 * time.Millisecond

// Client implements gateway.Admin. Only Guard is optional.
type Client struct {
	// Transport ends when the process is asked to stop.
	Transport Transport
	// Timeout bounds an admin call, and allows for one silent broker.
	Timeout time.Duration
	// DeletedAfter is how long a topic must be missing to count as deleted.
	DeletedAfter time.Duration
	// Backoff returns the delay after a number of consecutive failures.
	Backoff func(failures int) time.Duration
	// Guard runs the attempts of each Call. It may fail instead, or add a remedy to their error.
	Guard func(t Transport, attempts func() error) error
}

var _ gateway.Admin = (*Client)(nil)

// Call retries an operation for up to Timeout, or until the process is asked to stop.
func (c *Client) Call(operation string, attempt func(Transport) error) error {
	t, release := c.Transport.WithTimeout(c.Timeout)
	defer release()
	attempts := func() error { return c.retry(t, attempt) }
	if c.Guard == nil {
		return c.Wrap(operation, attempts())
	}
	return c.Wrap(operation, c.Guard(t, attempts))
}

// Wrap names the operation in an error, or returns ErrStopped if the process is stopping.
func (c *Client) Wrap(operation string, err error) error {
	switch {
	case c.Transport.Ended():
		return gateway.ErrStopped
	case err != nil:
		return fmt.Errorf("%s: %w", operation, err)
	}
	return nil
}

// retry repeats an idempotent request while it fails with a transient error and t is active.
func (c *Client) retry(t Transport, attempt func(Transport) error) error {
	for failures := 1; ; failures++ {
		err := c.CheckDeleted(gateway.Classify(attempt(t)))
		if !Transient(err, failures) || !t.Sleep(c.Backoff(failures)) {
			return err
		}
	}
}

// Transient reports whether a request that has failed so many times is likely to succeed soon.
func Transient(err error, failures int) bool {
	code, ok := errors.AsType[*kerr.Error](err)
	if code == kerr.UnstableOffsetCommit {
		return failures < 3 // wait for markers in flight, but not for a transaction timeout
	}
	return gateway.Retriable(err) && (!ok || code.Retriable || code == kerr.ConcurrentTransactions)
}

// CheckDeleted turns a PartitionError for an unknown partition into ErrUnknownTopic if the
// partition stays missing for DeletedAfter. Otherwise it returns err.
func (c *Client) CheckDeleted(err error) error {
	failure, ok := errors.AsType[partitionError](err)
	unknown := errors.Is(err, kerr.UnknownTopicOrPartition) || errors.Is(err, kerr.UnknownTopicID)
	if !ok || !unknown {
		return err
	}
	p := failure.partition
	for start := c.Transport.Now(); ; c.Transport.Sleep(MetadataInterval) {
		expired := c.Transport.Now().Sub(start) >= c.DeletedAfter
		topics, lookupErr := c.DescribeTopics([]string{p.Topic})
		if lookupErr != nil || p.Partition < topics[0].Partitions {
			return err
		}
		if expired {
			return partitionError{p, gateway.ErrUnknownTopic}
		}
	}
}

// PartitionError returns the failure of one partition of a request, as a gateway.PartitionError.
func PartitionError(p gateway.TopicPartition, cause error) error { return partitionError{p, cause} }

type partitionError struct {
	partition gateway.TopicPartition
	cause     error
}

func (e partitionError) Error() string { return fmt.Sprintf("%s: %v", e.partition, e.cause) }
func (e partitionError) Unwrap() error { return e.cause }

// Partition implements gateway.PartitionError.
func (e partitionError) Partition() gateway.TopicPartition { return e.partition }

// partitionCode returns the error for a partition's error code, or nil for 0.
func partitionCode(topic string, partition int32, code int16) error {
	if code == 0 {
		return nil
	}
	return partitionError{at(topic, partition), gateway.CodeError(code)}
}

func at(topic string, partition int32) gateway.TopicPartition {
	return gateway.TopicPartition{Topic: topic, Partition: partition}
}
