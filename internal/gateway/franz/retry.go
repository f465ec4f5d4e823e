package franz

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/base/wait"
	"odradek/internal/gateway"
)

// rejectionsMax is how many times in a row connect's request must fail before connect blames the
// TLS or SASL options. One failure is not enough, because a crashing broker also drops a request. A
// crashed broker refuses the next connection, which connect reports as an ordinary error.
const rejectionsMax = 5

// call retries an admin operation for up to callTimeout.
func (g *Gateway) call(operation string, attempt func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(g.ctx, g.callTimeout)
	defer cancel()
	err := g.connect(ctx)
	if err == nil {
		err = g.retry(ctx, attempt)
	}
	return g.wrap(operation, err)
}

// wrap names the operation in an error, or returns ErrStopped if the gateway is stopping.
func (g *Gateway) wrap(operation string, err error) error {
	switch {
	case g.ctx.Err() != nil:
		return gateway.ErrStopped
	case err != nil:
		return fmt.Errorf("%s: %w", operation, err)
	}
	return nil
}

// connect checks once that a broker accepts the connection options. A broker that expects another
// security protocol sends no error code: it closes the connection or responds with garbage.
func (g *Gateway) connect(ctx context.Context) error {
	for rejections := 1; !g.connected; rejections++ {
		_, err := metadataRequest(nil).RequestWith(ctx, g.admin)
		switch err = classify(err); {
		case err == nil:
			g.connected = true
		case !gateway.Retriable(err) || unreachable(err) || !wait.Sleep(ctx, backoff(rejections)):
			return err
		case rejections == rejectionsMax:
			return fmt.Errorf("%w: %w", gateway.ErrAuthentication, err)
		}
	}
	return nil
}

func unreachable(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial" || timedOut(err)
}

// retry repeats an idempotent request while it fails with a transient error and ctx is active.
func (g *Gateway) retry(ctx context.Context, attempt func(context.Context) error) error {
	for failures := 1; ; failures++ {
		err := g.checkDeleted(classify(attempt(ctx)))
		if !transient(err, failures) || !wait.Sleep(ctx, backoff(failures)) {
			return err
		}
	}
}

// transient reports whether the same request is likely to succeed soon.
func transient(err error, failures int) bool {
	code, ok := errors.AsType[*kerr.Error](err)
	if code == kerr.UnstableOffsetCommit {
		return failures < 3 // wait for markers in flight, but not for a transaction timeout
	}
	return gateway.Retriable(err) && (!ok || code.Retriable || code == kerr.ConcurrentTransactions)
}

// classify extends gateway.Classify to failed TLS handshakes.
func classify(err error) error {
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	_, plaintext := errors.AsType[tls.RecordHeaderError](err)
	if gateway.Retriable(err) && (untrusted || plaintext) {
		return fmt.Errorf("%w: %w", gateway.ErrAuthentication, err)
	}
	return gateway.Classify(err)
}

// partitionError is the failure of one partition of a request.
type partitionError struct {
	partition gateway.TopicPartition
	cause     error
}

func (e partitionError) Error() string { return fmt.Sprintf("%s: %v", e.partition, e.cause) }
func (e partitionError) Unwrap() error { return e.cause }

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

// checkDeleted turns an unknown-partition error into ErrUnknownTopic if the partition stays missing
// for deletedAfter. Otherwise it returns err.
func (g *Gateway) checkDeleted(err error) error {
	failure, ok := errors.AsType[partitionError](err)
	if !ok || !errors.Is(err, kerr.UnknownTopicOrPartition) && !errors.Is(err, kerr.UnknownTopicID) {
		return err
	}
	p := failure.partition
	for start := time.Now(); ; wait.Sleep(g.ctx, metadataInterval) {
		expired := time.Since(start) >= g.deletedAfter
		topics, lookupErr := g.DescribeTopics([]string{p.Topic})
		if lookupErr != nil || p.Partition < topics[0].Partitions {
			return err
		}
		if expired {
			return partitionError{p, gateway.ErrUnknownTopic}
		}
	}
}

func metadataRequest(topics []string) *kmsg.MetadataRequest {
	request := kmsg.NewPtrMetadataRequest()
	request.AllowAutoTopicCreation = false
	request.Topics = make([]kmsg.MetadataRequestTopic, len(topics))
	for i := range topics {
		request.Topics[i].Topic = &topics[i]
	}
	return request
}
