package franz

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/client/gateway/calls"
	"odradek/netio/wait"
)

// transport implements calls.Transport. It ends when ctx is done.
type transport struct {
	ctx    context.Context
	client *kgo.Client
}

// contextOf returns the context of a transport of this package.
func contextOf(t calls.Transport) context.Context { return t.(transport).ctx }

func (t transport) Now() time.Time             { return time.Now() }
func (t transport) Sleep(d time.Duration) bool { return wait.Sleep(t.ctx, d) }
func (t transport) Ended() bool                { return t.ctx.Err() != nil }

func (t transport) WithTimeout(d time.Duration) (calls.Transport, func()) {
	ctx, cancel := context.WithTimeout(t.ctx, d)
	return transport{ctx, t.client}, cancel
}

func (t transport) Send(
	to *kmsg.MetadataResponseBroker, request kmsg.Request,
) (response kmsg.Response, err error) {
	if to != nil {
		response, err = t.client.Broker(int(to.NodeID)).Request(t.ctx, request)
		return response, classify(err)
	}
	switch request := request.(type) { // the requests that a running application sends regularly
	case *kmsg.MetadataRequest:
		response, err = hedge(t, request)
	case *kmsg.ListOffsetsRequest:
		response, err = hedge(t, request)
	case *kmsg.OffsetFetchRequest:
		response, err = hedge(t, request)
	case *kmsg.DeleteRecordsRequest:
		response, err = hedge(t, request)
	default:
		response, err = t.route(request)
	}
	return response, classify(err)
}

// route lets kgo choose the brokers for a request.
func (t transport) route(request kmsg.Request) (kmsg.Response, error) {
	if request.Key() == kmsg.ListOffsets.Int16() {
		return t.listOffsets(request)
	}
	return t.client.Request(t.ctx, request)
}

// listOffsets merges the leaders' responses. Unlike kgo, it names the partition of a failure.
func (t transport) listOffsets(request kmsg.Request) (kmsg.Response, error) {
	merged := new(kmsg.ListOffsetsResponse)
	for _, shard := range t.client.RequestSharded(t.ctx, request) {
		if shard.Err != nil {
			topic := shard.Req.(*kmsg.ListOffsetsRequest).Topics[0]
			return nil, calls.PartitionError(at(topic.Topic, topic.Partitions[0].Partition), shard.Err)
		}
		merged.Topics = append(merged.Topics, shard.Resp.(*kmsg.ListOffsetsResponse).Topics...)
	}
	return merged, nil
}

func (t transport) Go(_ string, run func(calls.Transport)) calls.Task {
	ctx, cancel := context.WithCancel(t.ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer cancel()
		run(transport{ctx, t.client})
	}()
	return background{cancel, done}
}

// background implements calls.Task.
type background struct {
	cancel context.CancelFunc
	done   chan struct{}
}

func (b background) Wait(timeout time.Duration) bool {
	if timeout > 0 {
		select {
		case <-b.done:
		case <-time.After(timeout):
		}
	}
	select {
	case <-b.done:
		return true
	default:
		return false
	}
}

func (b background) Stop() {
	b.cancel()
	<-b.done
}

func unreachable(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial" || timedOut(err)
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

func at(topic string, partition int32) gateway.TopicPartition {
	return gateway.TopicPartition{Topic: topic, Partition: partition}
}
