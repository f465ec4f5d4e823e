package clientmetrics

import (
	"slices"
	"strings"

	"odradek/broker/internal/session"
	"odradek/broker/internal/shard"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/core/telemetry"
)

// Handler serves the client telemetry APIs of a shard (KIP-714).
type Handler struct {
	*shard.Context

	// receive is broker.Config.Telemetry.
	receive  func(*telemetry.Push) error
	bytesMax int
	ids      env.Random
	// version rises when subscriptions change.
	version int
	// busy is set while a worker thread runs and owns the fields below.
	busy bool
	idle task.Signal

	codecs batch.Codecs
	// subscriptions are parsed from the metadata of parsedVersion.
	subscriptions []telemetry.Subscription
	parsedVersion int
}

// New returns the Handler of a shard, or nil if telemetry is disabled or has no receiver.
func New(ctx *shard.Context, receive func(*telemetry.Push) error) *Handler {
	layers := config.StaticLayers(ctx.Static)
	if receive == nil || !layers.Telemetry() {
		return nil
	}
	bytesMax, _ := layers.Integer(config.TelemetryMaxBytes)
	return &Handler{Context: ctx, receive: receive, bytesMax: int(bytesMax), version: 1,
		ids: ctx.World.Random.Fork("client instance ids")}
}

// AddRoutes registers the handlers of this package.
func (s *Handler) AddRoutes(routes session.Routes) {
	session.Route(routes, s.getTelemetrySubscriptions)
	session.Route(routes, s.pushTelemetry)
}

// clientInstance is the telemetry state of a connection. A client that reconnects keeps its
// subscription id, since that only depends on the client and the subscriptions.
type clientInstance struct {
	client     telemetry.Client
	version    int
	assignment telemetry.Assignment
	// nextGet and nextPush are the earliest times at which these requests are accepted.
	nextGet, nextPush kafka.Instant
	terminated        bool
}

// due returns when the next request is accepted. It is slightly early to allow for jitter.
func (c *clientInstance) due(now kafka.Instant) kafka.Instant {
	return now.Plus(c.assignment.Interval * 9 / 10)
}

// NoteChanges invalidates the parsed subscriptions if one of them has changed. s may be nil.
func (s *Handler) NoteChanges(changed []image.Resource) {
	if s != nil && slices.ContainsFunc(changed, func(resource image.Resource) bool {
		return resource.Type == record.ClientMetricsResource
	}) {
		s.version++
	}
}

// clientInstance returns the state of a request's connection, for the present subscriptions.
func (s *Handler) clientInstance(t *task.Task, q *session.Request, id [16]byte) *clientInstance {
	remote := string(q.Session.Conn.Remote())
	client := telemetry.Client{InstanceID: kafka.TopicID(id).String(), ID: q.Caller.ClientID,
		SoftwareName: q.Session.SoftwareName, SoftwareVersion: q.Session.SoftwareVersion,
		Address: q.Caller.Host, Port: remote[strings.LastIndexByte(remote, ':')+1:]}
	known := shard.Attached[*clientInstance](&q.Session.Telemetry)
	if c := *known; c != nil && c.client == client && c.version == s.version {
		return c
	}
	c, view := &clientInstance{client: client, version: s.version}, s.View(s.Image)
	s.telemetryWork(t, func() {
		if s.parsedVersion < c.version {
			s.subscriptions, s.parsedVersion = nil, c.version
			for _, resource := range view.Subscriptions() {
				// One that Kafka has accepted may have a pattern that only Java understands.
				if item, _, problem := telemetry.Parse(view.Image.Config(resource)); problem == nil {
					s.subscriptions = append(s.subscriptions, item)
				}
			}
		}
		c.assignment = telemetry.Assign(s.subscriptions, &c.client)
	})
	*known = c
	return c
}

// telemetryWork runs work on a worker thread, one job at a time. Each connection queues at most
// one.
func (s *Handler) telemetryWork(t *task.Task, work func()) {
	for s.busy {
		// Wait cannot fail without a deadline.
		_ = s.idle.Wait(t, kafka.Never, "the telemetry of other clients")
	}
	s.busy = true
	s.World.Beside(t, work)
	s.busy = false
	s.idle.Notify()
}
