package bridge

import (
	"encoding/binary"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/wire"
	"odradek/sim/cluster"
	"odradek/sim/server"
)

// Exchange is a client's request, and later its response. Observers see only the APIs that move
// records, offsets, transactions and group members.
type Exchange struct {
	Process  *Process
	Broker   *server.Node
	Request  kmsg.Request
	Response kmsg.Response
	// Replaced is set if the broker has handled the request, but Response is an injected error.
	Replaced bool

	link          *link
	key           int16
	correlationID int32
	sentAt        time.Duration
	onResponse    []func()
	// injected is the frame of the response that Fail has made, or nil.
	injected []byte
	// metadata is the broker's at the time of the request, or nil if it was not ready.
	metadata *image.Image
}

// Connection identifies a client's connection. It is comparable.
type Connection struct{ link *link }

// Connection returns the connection of the request.
func (x *Exchange) Connection() Connection { return Connection{x.link} }

// OnResponse calls fn when the response arrives, before the observers see it.
func (x *Exchange) OnResponse(fn func()) { x.onResponse = append(x.onResponse, fn) }

// Hold delays the message, and all later traffic on its connection, until release is called.
func (x *Exchange) Hold() (release func()) {
	x.link.holds++
	return func() { x.link.holds-- }
}

// Disconnect drops the message, and closes its connection.
func (x *Exchange) Disconnect() { x.link.abort() }

// TopicName returns the name of a topic that a message identifies by its name or its ID.
func (x *Exchange) TopicName(name string, id kafka.TopicID) string {
	if name != "" {
		return name
	}
	if t := x.link.cluster.Metadata().TopicByID(id); t != nil {
		return t.Name
	}
	return ""
}

// ProduceResult returns the part of a Produce response for a partition of the request, or nil.
func (x *Exchange) ProduceResult(topic *kmsg.ProduceRequestTopic,
	partition int32) *kmsg.ProduceResponseTopicPartition {
	for _, t := range x.Response.(*kmsg.ProduceResponse).Topics {
		if t.Topic != topic.Topic || t.TopicID != topic.TopicID {
			continue
		}
		for i := range t.Partitions {
			if t.Partitions[i].Partition == partition {
				return &t.Partitions[i]
			}
		}
	}
	return nil
}

// Fetched is a partition of a response.
type Fetched struct {
	Topic     string
	Partition int32
	ErrorCode kafka.ErrorCode
	Batches   []byte
}

// Fetched returns the partitions of a Fetch or ShareFetch response, and nil for any other.
func (x *Exchange) Fetched() (all []Fetched) {
	switch r := x.Response.(type) {
	case *kmsg.FetchResponse:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				all = append(all, Fetched{x.TopicName(t.Topic, t.TopicID), p.Partition,
					kafka.ErrorCode(p.ErrorCode), p.RecordBatches})
			}
		}
	case *kmsg.ShareFetchResponse:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				all = append(all, Fetched{x.TopicName("", t.TopicID), p.Partition,
					kafka.ErrorCode(p.ErrorCode), p.Records})
			}
		}
	}
	return all
}

// observeRequest reports whether the request continues to the broker.
func (l *link) observeRequest(payload []byte) (forward bool) {
	header, body, err := wire.ParseRequestHeader(payload)
	if err != nil {
		return true // the broker handles it
	}
	l.process.Requests++
	request := decodeRequest(header, body)
	x := &Exchange{Process: l.process, Broker: l.broker, Request: request, link: l,
		key: header.Key, correlationID: header.CorrelationID, sentAt: l.cluster.Now()}
	l.process.noteRequest(x)
	if x.expectsResponse() {
		l.pending = append(l.pending, x)
	}
	if request == nil {
		return true
	}
	if cluster.Serves(l.broker) {
		x.metadata = l.broker.ShardMetadata(0)
	}
	for _, o := range l.cluster.observers {
		if o.Request != nil {
			o.Request(x)
		}
	}
	l.intercept(x)
	return x.injected == nil
}

func (x *Exchange) expectsResponse() bool {
	produce, ok := x.Request.(*kmsg.ProduceRequest)
	return !ok || produce.Acks != 0
}

func (l *link) intercept(x *Exchange) {
	for _, o := range l.cluster.observers {
		if o.Intercept != nil && !l.ended {
			o.Intercept(x)
		}
	}
}

// decodeRequest returns nil for a malformed request, and for an API that is not observed. The
// broker's parsers check the body first, because kmsg does not bound its work.
func decodeRequest(h wire.RequestHeader, body []byte) kmsg.Request {
	switch h.Key {
	case wire.KeyFetch:
		request := &kmsg.FetchRequest{Version: h.Version}
		if new(wire.FetchRequest).Parse(h.Version, body) == nil && request.ReadFrom(body) == nil {
			return request
		}
	case wire.KeyProduce:
		request := &kmsg.ProduceRequest{Version: h.Version}
		if new(wire.ProduceRequest).Parse(h.Version, body) == nil && request.ReadFrom(body) == nil {
			return request
		}
	case wire.KeyListOffsets, wire.KeyOffsetCommit, wire.KeyTxnOffsetCommit, wire.KeyEndTxn,
		wire.KeyJoinGroup, wire.KeySyncGroup, wire.KeyConsumerGroupHeartbeat,
		wire.KeyShareGroupHeartbeat, wire.KeyStreamsGroupHeartbeat, wire.KeyShareFetch,
		wire.KeyShareAcknowledge, wire.KeyDeleteRecords, wire.KeyOffsetFetch:
		if request, err := wire.ParseKmsg(h.Key, h.Version, body); err == nil {
			return request
		}
	}
	return nil
}

// observeResponse returns the frame that the client receives.
func (l *link) observeResponse(frame []byte) []byte {
	correlationID := int32(binary.BigEndian.Uint32(frame[lengthBytes:]))
	if len(l.pending) == 0 || correlationID != l.pending[0].correlationID {
		return frame
	}
	x := l.pending[0]
	l.pending[0] = nil
	l.pending = l.pending[1:]
	if x.Request == nil {
		return frame
	}
	if x.decodeResponse(frame) != nil {
		return frame // the client has reused a correlation ID
	}
	if x.injected == nil {
		l.cluster.checkAcknowledged(x)
		l.intercept(x)
	}
	if x.injected != nil {
		frame = x.injected
	}
	l.process.noteResponse(x)
	for _, fn := range x.onResponse {
		fn()
	}
	for _, o := range l.cluster.observers {
		if o.Response != nil {
			o.Response(x)
		}
	}
	return frame
}

func (x *Exchange) decodeResponse(frame []byte) error {
	body := frame[lengthBytes+4:]
	if x.Request.IsFlexible() {
		body = body[1:] // the header's empty tagged fields
	}
	x.Response = x.Request.ResponseKind()
	x.Response.SetVersion(x.Request.GetVersion())
	return x.Response.ReadFrom(body)
}

// checkAcknowledged checks that the records of an acks=all response are committed.
func (c *Cluster) checkAcknowledged(x *Exchange) {
	request, ok := x.Request.(*kmsg.ProduceRequest)
	if !ok || request.Acks != -1 || c.Checker == nil || x.metadata == nil {
		return
	}
	for _, topic := range x.Response.(*kmsg.ProduceResponse).Topics {
		id := kafka.TopicID(topic.TopicID)
		if t := x.metadata.Topic(topic.Topic); t != nil {
			id = t.ID
		}
		if c.Metadata().TopicByID(id) == nil {
			continue // the name may belong to a new topic by now
		}
		for _, p := range topic.Partitions {
			if p.ErrorCode == 0 {
				partition := kafka.TopicPartition{Topic: id, Partition: kafka.Partition(p.Partition)}
				c.Checker.CheckAcknowledged(partition, kafka.Offset(p.BaseOffset))
			}
		}
	}
}
