package admin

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

// PushTelemetry (key 72) passes a client's metrics to broker.Config.Telemetry. A push within the
// interval fails with THROTTLING_QUOTA_EXCEEDED, unless it is the first or the terminating one.
// Source: KIP-714.
func (h *TelemetryHandler) pushTelemetry(t *task.Task, q *session.Request,
	body *kmsg.PushTelemetryRequest) kmsg.Response {
	c, code := h.clientInstance(t, q, body.ClientInstanceID), kafka.None
	switch {
	case body.ClientInstanceID == [16]byte{} || c.terminated:
		code = kafka.ErrInvalidRequest
	case t.Now() < c.nextPush && !body.Terminating:
		code = kafka.ErrThrottlingQuotaExceeded
	case body.SubscriptionID != c.assignment.ID:
		code, c.nextGet = kafka.ErrUnknownSubscriptionID, t.Now()
	case !batch.Codec(body.CompressionType).Valid():
		code, c.nextGet = kafka.ErrUnsupportedCompressionType, t.Now()
	case len(body.Metrics) > h.bytesMax:
		code = kafka.ErrTelemetryTooLarge
	default:
		c.nextGet, c.nextPush, c.terminated = c.due(t.Now()), c.due(t.Now()), body.Terminating
		// Copy the payload, which points into the request frame. If this task is unwound, the frame is
		// released while the worker thread may still be reading.
		push := &telemetry.Push{User: q.Caller.Principal.Name, Client: c.client,
			Assignment: c.assignment, Terminating: body.Terminating, Metrics: bytes.Clone(body.Metrics)}
		h.telemetryWork(t, func() { code = h.deliver(push, batch.Codec(body.CompressionType)) })
	}
	return &kmsg.PushTelemetryResponse{ErrorCode: int16(code)}
}

// deliver decompresses a push and passes it to the receiver. It runs on a worker thread.
func (h *TelemetryHandler) deliver(push *telemetry.Push, codec batch.Codec) kafka.ErrorCode {
	var err error
	if codec != batch.Uncompressed && len(push.Metrics) > 0 {
		push.Metrics, err = h.codecs.DecompressAll(codec, push.Metrics, h.bytesMax)
	}
	switch {
	case errors.Is(err, batch.ErrTooLarge):
		return kafka.ErrTelemetryTooLarge
	case err != nil || h.receive(push) != nil:
		return kafka.ErrInvalidRecord
	}
	return kafka.None
}
