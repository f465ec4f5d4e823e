package admin

import (
	"slices"
	"strings"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/core/telemetry"
)

// TelemetryHandler serves the client telemetry APIs of a shard (KIP-714). Matching subscriptions
// and decoding pushed metrics run on a worker thread.
type TelemetryHandler struct {
	*shard.Context

	// receive is broker.Config.Telemetry.
	receive  func(*telemetry.Push) error
	bytesMax int
	ids      env.Random
	// version increases whenever the subscriptions change.
	version int
	// working is held while a job runs on a worker thread. Only that job may then use codecs,
	// subscriptions and parsedVersion.
	working task.Lock

	codecs batch.Codecs
	// subscriptions is the parsed form of the subscriptions at parsedVersion.
	subscriptions []telemetry.Subscription
	parsedVersion int
}

// NewTelemetryHandler returns the TelemetryHandler of a shard, or nil if telemetry is disabled or
// has no receiver.
func NewTelemetryHandler(
	ctx *shard.Context, receive func(*telemetry.Push) error,
) *TelemetryHandler {
	layers := config.StaticLayers(ctx.Static)
	if receive == nil || !layers.Telemetry() {
		return nil
	}
	bytesMax, _ := layers.Integer(config.TelemetryMaxBytes)
	return &TelemetryHandler{Context: ctx, receive: receive, bytesMax: int(bytesMax), version: 1,
		ids: ctx.World.Random.Fork("client instance ids")}
}

// AddRoutes registers GetTelemetrySubscriptions and PushTelemetry.
func (h *TelemetryHandler) AddRoutes(routes session.Routes) {
	session.Route(routes, h.getTelemetrySubscriptions)
	session.Route(routes, h.pushTelemetry)
}

// clientInstance is the telemetry state of a connection. A client that reconnects keeps its
// subscription ID, which depends only on the client and the subscriptions.
type clientInstance struct {
	client     telemetry.Client
	version    int
	assignment telemetry.Assignment
	// nextGet and nextPush are the earliest times at which these requests are accepted.
	nextGet, nextPush kafka.Instant
	terminated        bool
}

// due returns the earliest time at which the next request is accepted: after 90% of the push
// interval, to allow for jitter. Unlike in Kafka, the interval applies per connection, may exceed
// five minutes, and counts only accepted pushes.
func (c *clientInstance) due(now kafka.Instant) kafka.Instant {
	return now.Plus(c.assignment.Interval * 9 / 10)
}

// NoteChanges invalidates the parsed subscriptions if one of them has changed. h may be nil.
func (h *TelemetryHandler) NoteChanges(changed []image.Resource) {
	if h != nil && slices.ContainsFunc(changed, func(resource image.Resource) bool {
		return resource.Type == record.ClientMetricsResource
	}) {
		h.version++
	}
}

// clientInstance returns the connection's telemetry state, updated for the current subscriptions.
func (h *TelemetryHandler) clientInstance(
	t *task.Task, q *session.Request, id [16]byte,
) *clientInstance {
	remote := string(q.Session.Conn.Remote())
	client := telemetry.Client{InstanceID: kafka.TopicID(id).String(), ID: q.Caller.ClientID,
		SoftwareName: q.Session.SoftwareName, SoftwareVersion: q.Session.SoftwareVersion,
		Address: q.Caller.Host, Port: remote[strings.LastIndexByte(remote, ':')+1:]}
	known := shard.Attached[*clientInstance](&q.Session.Telemetry)
	if c := *known; c != nil && c.client == client && c.version == h.version {
		return c
	}
	c, view := &clientInstance{client: client, version: h.version}, controller.ViewOf(h.Context)
	h.telemetryWork(t, func() {
		if h.parsedVersion < c.version {
			h.subscriptions, h.parsedVersion = nil, c.version
			for _, resource := range view.Subscriptions() {
				// Skip a subscription that does not parse. Apache Kafka may have stored one whose regular
				// expression is valid only in Java.
				if item, _, problem := telemetry.Parse(view.Image.Config(resource)); problem == nil {
					h.subscriptions = append(h.subscriptions, item)
				}
			}
		}
		c.assignment = telemetry.Assign(h.subscriptions, &c.client)
	})
	*known = c
	return c
}

// telemetryWork runs work on a worker thread, one job at a time. Each connection queues at most one
// job.
func (h *TelemetryHandler) telemetryWork(t *task.Task, work func()) {
	h.working.Acquire(t, "the telemetry of other clients")
	defer h.working.Release()
	h.World.OnWorker(t, work)
}
