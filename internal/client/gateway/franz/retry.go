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
	"odradek/internal/client/gateway"
)

// call retries an admin operation for up to callTimeout.
func (g *Gateway) call(operation string, attempt func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(g.ctx, g.callTimeout)
	defer cancel()
	err := g.connect(ctx)
	if err == nil {
		err = g.retry(ctx, attempt)
	}
	if gateway.Retriable(err) && unreachable(err) {
		err = fmt.Errorf("%w; %s", err, brokerRemedy)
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
	switch {
	case gateway.Retriable(err) && untrusted:
		return rejected(err, "trust the broker's certificate authority in the TLS options, and "+
			"connect to a name that its certificate lists")
	case gateway.Retriable(err) && plaintext:
		return rejected(err, removeTLSRemedy)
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
