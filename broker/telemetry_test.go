package broker

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/telemetry"
	"odradek/core/wire"
)

// subscribe replaces a subscription with settings, given as name, value, name, value.
func (n *testNode) subscribe(name string, settings ...string) kafka.ErrorCode {
	resource := kmsg.AlterConfigsRequestResource{ResourceType: 16, ResourceName: name}
	for pair := range slices.Chunk(settings, 2) {
		resource.Configs = append(resource.Configs,
			kmsg.AlterConfigsRequestResourceConfig{Name: pair[0], Value: &pair[1]})
	}
	r := exchange[*kmsg.AlterConfigsResponse](n.connect(),
		&kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{resource}})
	return kafka.ErrorCode(r.Resources[0].ErrorCode)
}

func TestTelemetryIsNotServedUnlessEnabled(t *testing.T) {
	n := newTestNode(t, 1)
	c := n.connect()
	c.receive(frameOf(&kmsg.PushTelemetryRequest{}, wire.KeyPushTelemetry))
	if code := n.subscribe("all", "metrics", "*"); !c.closing || code != kafka.ErrInvalidRequest {
		t.Errorf("disconnected: %v; subscription: %v", c.closing, code)
	}
}

func TestTelemetry(t *testing.T) {
	n := newTestNode(t, 1, config.Entry{Name: config.TelemetryEnable, Value: "true"})
	var received []string
	n.telemetry = func(p *telemetry.Push) { received = append(received, string(p.Metrics)) }
	expect := func(got, want kafka.ErrorCode) {
		if t.Helper(); got != want {
			t.Errorf("%v, not %v", got, want)
		}
	}
	expect(n.subscribe("a", "metrics", "x", "interval.ms", "1000", "match", "client_id=t.*"), 0)
	expect(n.subscribe("b", "metrics", "y,x"), 0)
	expect(n.subscribe("c", "metrics", "z", "match", "client_id=t"), 0)
	expect(n.subscribe("d", "interval.ms", "5"), kafka.ErrInvalidRequest)
	expect(n.subscribe("d", "match", "client_id=("), kafka.ErrInvalidConfig)
	c, subscription := n.connect(), &kmsg.GetTelemetrySubscriptionsResponse{}
	get := func() *kmsg.GetTelemetrySubscriptionsResponse {
		return exchange[*kmsg.GetTelemetrySubscriptionsResponse](c,
			&kmsg.GetTelemetrySubscriptionsRequest{ClientInstanceID: subscription.ClientInstanceID})
	}
	push := func(after time.Duration, codec batch.Codec, text []byte, last bool) kafka.ErrorCode {
		n.loop.Turn(n.Now().Plus(after))
		return kafka.ErrorCode(exchange[*kmsg.PushTelemetryResponse](c, &kmsg.PushTelemetryRequest{
			ClientInstanceID: subscription.ClientInstanceID, SubscriptionID: subscription.SubscriptionID,
			Terminating:     last,
			CompressionType: int8(codec), Metrics: new(batch.Codecs).Compress(nil, batch.Gzip, 0, text),
		}).ErrorCode)
	}
	subscription = get()
	if !slices.Equal(subscription.RequestedMetrics, []string{"x", "y"}) ||
		subscription.PushIntervalMillis != 1000 {
		t.Fatalf("%+v", subscription)
	}
	expect(kafka.ErrorCode(get().ErrorCode), kafka.ErrThrottlingQuotaExceeded)
	expect(push(0, batch.Gzip, []byte("first"), false), 0)
	expect(push(0, batch.Gzip, nil, false), kafka.ErrThrottlingQuotaExceeded)
	expect(push(time.Second, batch.Gzip, make([]byte, 2<<20), false), kafka.ErrTelemetryTooLarge)
	expect(push(time.Second, batch.Zstd, nil, false), kafka.ErrInvalidRecord)
	expect(push(time.Second, 9, nil, false), kafka.ErrUnsupportedCompressionType)
	expect(n.subscribe("b"), 0)
	expect(push(0, batch.Gzip, nil, false), kafka.ErrUnknownSubscriptionID)
	subscription, c = get(), n.connect()
	expect(push(0, batch.Gzip, []byte("reconnected"), false), 0)
	expect(push(0, batch.Gzip, []byte("last"), true), 0)
	expect(push(time.Second, batch.Gzip, nil, false), kafka.ErrInvalidRequest)
	if !slices.Equal(received, []string{"first", "reconnected", "last"}) {
		t.Error(received)
	}
}
