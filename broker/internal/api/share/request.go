package share

import (
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/quota"
	"odradek/core/task"
	"odradek/core/wire"
)

// memberIDLengthMax is the length of a UUID in text form.
const memberIDLengthMax = 36

// inlineBytesMax is the size above which a request is decoded on a worker thread.
const inlineBytesMax = 16 << 10

// request is a ShareFetch or ShareAcknowledge in flight. It belongs to the connection's shard. A
// partition's shard uses it only while the connection's shard waits.
type request struct {
	handler    *Handler
	ticket     session.Ticket
	raw        session.RawRequest
	body       kmsg.Request
	connection *connection
	key        sessionKey
	session    *shareSession
	// code is the top-level error.
	code     kafka.ErrorCode
	acks     []ack
	response response
	fetch
}

// Begin starts a ShareFetch or ShareAcknowledge request.
func (h *Handler) Begin(k session.Ticket, raw *session.RawRequest) {
	r := &request{handler: h, ticket: k, raw: *raw, connection: h.connectionOf(k.Session)}
	r.connection.busy = true
	h.World.Loop.SpawnIn(k.Session.Class(len(raw.Body)), "share request", r.run)
}

func (r *request) run(t *task.Task) {
	client, valid := r.ticket.Session, false
	if r.raw.TimeQuota == nil {
		valid = r.handle(t)
	} else {
		spent := t.Timed(r.handler.World.Precise, func() { valid = r.handle(t) })
		if b := client.Bucket(quota.RequestTime, r.raw.Caller); b != nil {
			client.Charge(b, int64(spent))
		}
	}
	r.connection.busy = false
	if r.connection.closed {
		r.connection.onClose()
	}
	if valid {
		r.respond(t)
	} else {
		r.ticket.Disconnect()
	}
}

// decode sets body and acks if the request is well formed. It may run on a worker thread.
func (r *request) decode() {
	body, err := wire.ParseKmsg(r.raw.Header.Key, r.raw.Header.Version, r.raw.Body)
	if err != nil {
		return
	}
	r.body = body
	switch body := body.(type) {
	case *kmsg.ShareFetchRequest:
		r.listFetchAcks(body)
	case *kmsg.ShareAcknowledgeRequest:
		r.listAcks(body)
	}
}

// handle returns false if the request is malformed.
func (r *request) handle(t *task.Task) bool {
	if len(r.raw.Body) <= r.handler.inlineBytesMax {
		r.decode()
	} else {
		r.handler.World.OnWorker(t, r.decode)
	}
	r.raw.Frame.Release() // neither request has a field that refers to the frame
	switch body := r.body.(type) {
	case *kmsg.ShareFetchRequest:
		r.code = r.shareFetch(t, body)
	case *kmsg.ShareAcknowledgeRequest:
		r.code = r.shareAcknowledge(t, body)
	}
	return r.body != nil
}

// identify validates and authorizes the group and the member, in Kafka's order.
func (r *request) identify(group, member *string) kafka.ErrorCode {
	switch h := r.handler; {
	case !controller.ViewOf(h.Context).ShareGroupsEnabled():
		return kafka.ErrUnsupportedVersion
	case group == nil:
		return kafka.ErrInvalidRequest
	case !r.mayRead(acl.Group, *group):
		return kafka.ErrGroupAuthorizationFailed
	case member == nil || *member == "" || utf8.RuneCountInString(*member) > memberIDLengthMax:
		return kafka.ErrInvalidRequest
	}
	r.key = sessionKey{*group, *member}
	return kafka.None
}

func (r *request) mayRead(resource acl.ResourceType, name string) bool {
	return r.handler.Node.Authorization == nil ||
		r.ticket.Session.Authorize(r.raw.Header.Key, resource, name)
}

// route authorizes a partition and returns the shard that owns it.
func (r *request) route(id kafka.TopicPartition) (int, kafka.ErrorCode) {
	topic := r.handler.Partitions.FindID(&r.connection.topic, id.Topic)
	switch {
	case topic == nil:
		return 0, kafka.ErrUnknownTopicID
	case !r.mayRead(acl.Topic, topic.Name()):
		return 0, kafka.ErrTopicAuthorizationFailed
	case topic.Partition(id.Partition) == nil:
		return 0, kafka.ErrUnknownTopicOrPartition
	}
	return topic.Partition(id.Partition).Shard, kafka.None
}

// charged wraps work so that its time on other shards counts towards the request quota.
func (r *request) charged(work func(*task.Task, *Handler)) func(*task.Task, *Handler) {
	if r.raw.TimeQuota == nil {
		return work
	}
	return func(t *task.Task, h *Handler) {
		if h == r.handler {
			work(t, h)
			return
		}
		h.Quotas.TimedTask(t, r.raw.TimeQuota, func() { work(t, h) })
	}
}

func partitionID(topic kafka.TopicID, partition int32) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: topic, Partition: kafka.Partition(partition)}
}
