package broker

import (
	"slices"
	"strings"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/core/telemetry"
)

// telemetryReceiver is a shard's part in client telemetry (KIP-714).
type telemetryReceiver struct {
	// receive is Config.Telemetry.
	receive  func(*telemetry.Push) error
	bytesMax int
	ids      env.Random
	// version rises when subscriptions change.
	version int
	// busy is set while work runs beside the shard, which owns the fields below.
	busy bool
	idle task.Signal

	codecs batch.Codecs
	// subscriptions are parsed from the metadata of parsedVersion.
	subscriptions []telemetry.Subscription
	parsedVersion int
}

// clientInstance is the telemetry state of a connection. A client that reconnects keeps its
// subscription id, since that only depends on the client and the subscriptions.
type clientInstance struct {
	client     telemetry.Client
	version    int
	assignment telemetry.Assignment
	// nextGet and nextPush are from when on such requests are accepted.
	nextGet, nextPush kafka.Instant
	terminated        bool
}

// due is when the next request is accepted after one now: a little early, as delays vary.
func (c *clientInstance) due(now kafka.Instant) kafka.Instant {
	return now.Plus(c.assignment.Interval * 9 / 10)
}

// initTelemetry turns telemetry on, if the settings ask for it and somebody receives it.
func (s *Shard) initTelemetry(receive func(*telemetry.Push) error) {
	layers := config.StaticLayers(s.static)
	if receive != nil && layers.Telemetry() {
		bytesMax, _ := layers.Integer(config.TelemetryMaxBytes)
		s.telemetry = &telemetryReceiver{receive: receive, bytesMax: int(bytesMax), version: 1,
			ids: s.world.Random.Fork("client instance ids")}
	}
}

// noteChanges is told whose settings differ in the shard's new image. r may be nil.
func (r *telemetryReceiver) noteChanges(changed []image.Resource) {
	if r != nil && slices.ContainsFunc(changed, func(resource image.Resource) bool {
		return resource.Type == record.ClientMetricsResource
	}) {
		r.version++
	}
}

// clientInstance returns the state of a request's connection, for the present subscriptions.
func (s *Shard) clientInstance(t *task.Task, q *request, id [16]byte) *clientInstance {
	r, remote := s.telemetry, string(q.session.conn.Remote())
	client := telemetry.Client{InstanceID: kafka.TopicID(id).String(), ID: q.caller.ClientID,
		SoftwareName: q.session.softwareName, SoftwareVersion: q.session.softwareVersion,
		Address: q.caller.Host, Port: remote[strings.LastIndexByte(remote, ':')+1:]}
	if c := q.session.instance; c != nil && c.client == client && c.version == r.version {
		return c
	}
	c, view := &clientInstance{client: client, version: r.version}, s.view(s.image)
	s.telemetryWork(t, func() {
		if r.parsedVersion < c.version {
			r.subscriptions, r.parsedVersion = nil, c.version
			for _, resource := range view.Subscriptions() {
				// One that Kafka has accepted may have a pattern that only Java understands.
				if one, _, problem := telemetry.Parse(view.Image.Config(resource)); problem == nil {
					r.subscriptions = append(r.subscriptions, one)
				}
			}
		}
		c.assignment = telemetry.Assign(r.subscriptions, &c.client)
	})
	q.session.instance = c
	return c
}

// telemetryWork runs work beside the shard, one at a time. Each connection has at most one waiting.
func (s *Shard) telemetryWork(t *task.Task, work func()) {
	r := s.telemetry
	for r.busy {
		// Without a deadline the wait only ends by a notification.
		_ = r.idle.Wait(t, kafka.Never, "the telemetry of other clients")
	}
	r.busy = true
	s.world.Beside(t, work)
	r.busy = false
	r.idle.Notify()
}
