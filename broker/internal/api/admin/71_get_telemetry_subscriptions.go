package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
)

// GetTelemetrySubscriptions (key 71) returns the metrics to push and the push interval, and assigns
// a client instance ID if needed. A second request within the interval fails with
// THROTTLING_QUOTA_EXCEEDED, unless a rejected push requires the client to refresh its
// subscription. The response selects cumulative sums, as Prometheus expects. Source: KIP-714.
func (h *TelemetryHandler) getTelemetrySubscriptions(t *task.Task, q *session.Request,
	body *kmsg.GetTelemetrySubscriptionsRequest) kmsg.Response {
	response, id := kmsg.NewPtrGetTelemetrySubscriptionsResponse(), body.ClientInstanceID
	if id == ([16]byte{}) {
		id = controller.RandomUUID(h.ids)
	}
	c := h.clientInstance(t, q, id)
	if t.Now() < c.nextGet {
		response.ErrorCode = int16(kafka.ErrThrottlingQuotaExceeded)
		return response
	}
	c.nextGet, c.nextPush = c.due(t.Now()), t.Now()
	response.ClientInstanceID, response.SubscriptionID = id, c.assignment.ID
	response.RequestedMetrics = c.assignment.Metrics
	response.PushIntervalMillis = int32(c.assignment.Interval.Milliseconds())
	response.TelemetryMaxBytes = int32(h.bytesMax)
	response.AcceptedCompressionTypes = []int8{int8(batch.Zstd), int8(batch.LZ4), int8(batch.Gzip),
		int8(batch.Snappy)}
	return response
}
