package clientmetrics

import (
	"bytes"
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/telemetry"
)

// PushTelemetry (key 72) gives a client's metrics to Config.Telemetry. One within the interval is
// THROTTLING_QUOTA_EXCEEDED, except the first and the terminating one. Source: KIP-714.
func (s *Handler) pushTelemetry(t *task.Task, q *session.Request,
	body *kmsg.PushTelemetryRequest) kmsg.Response {
	c, code := s.clientInstance(t, q, body.ClientInstanceID), kafka.None
	switch {
	case body.ClientInstanceID == [16]byte{} || c.terminated:
		code = kafka.ErrInvalidRequest
	case t.Now() < c.nextPush && !body.Terminating:
		code = kafka.ErrThrottlingQuotaExceeded
	case body.SubscriptionID != c.assignment.ID:
		code, c.nextGet = kafka.ErrUnknownSubscriptionID, t.Now()
	case !batch.Codec(body.CompressionType).Valid():
		code, c.nextGet = kafka.ErrUnsupportedCompressionType, t.Now()
	case len(body.Metrics) > s.bytesMax:
		code = kafka.ErrTelemetryTooLarge
	default:
		c.nextGet, c.nextPush, c.terminated = c.due(t.Now()), c.due(t.Now()), body.Terminating
		// The frame is released if the task is unwound, while the work may go on.
		push := &telemetry.Push{User: q.Caller.Principal.Name, Client: c.client,
			Assignment: c.assignment, Terminating: body.Terminating, Metrics: bytes.Clone(body.Metrics)}
		s.telemetryWork(t, func() { code = s.deliver(push, batch.Codec(body.CompressionType)) })
	}
	return &kmsg.PushTelemetryResponse{ErrorCode: int16(code)}
}

// deliver decompresses a push and hands it over. It runs beside the shard.
func (s *Handler) deliver(push *telemetry.Push, codec batch.Codec) kafka.ErrorCode {
	var err error
	if codec != batch.Uncompressed && len(push.Metrics) > 0 {
		push.Metrics, err = s.codecs.DecompressAll(codec, push.Metrics, s.bytesMax)
	}
	switch {
	case errors.Is(err, batch.ErrTooLarge):
		return kafka.ErrTelemetryTooLarge
	case err != nil || s.receive(push) != nil:
		return kafka.ErrInvalidRecord
	}
	return kafka.None
}
