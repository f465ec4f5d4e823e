package kraft

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/protocol/wiretag"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/core/wire"
)

// decodedBytesPerRecord converts the length of a message into a size for shard.Context.Compute.
const decodedBytesPerRecord = 128

// Envelope (key 58) carries a client's request from a broker to the active controller, which
// authorizes it with the client's principal. The check is needed because an Apache Kafka broker
// forwards requests without authorizing them. Source: KIP-590.
func (m *Manager) envelope(t *task.Task, outer *session.Request,
	body *kmsg.EnvelopeRequest) kmsg.Response {
	reject := func(code kafka.ErrorCode) kmsg.Response {
		return &kmsg.EnvelopeResponse{ErrorCode: int16(code)}
	}
	caller, ok := parsePrincipal(body.RequestPrincipal)
	if !ok {
		return reject(kafka.ErrPrincipalDeserializationFailure)
	}
	header, inner, err := wire.ParseRequestHeader(body.RequestData)
	if err != nil {
		return reject(kafka.ErrUnsupportedVersion)
	}
	// The quorum leader serves quorum requests even before its controller is active, provided that it
	// has loaded the ACLs.
	c := m.leadingController()
	if c == nil && !(isQuorumRequest(header.Key) && m.quorum.Leads() && m.Serving) {
		return reject(kafka.ErrNotController)
	}
	caller.ClientID = string(header.ClientID)
	caller.Host, ok = parseClientHost(body.ClientHostAddress)
	if !ok {
		return reject(kafka.ErrInvalidRequest)
	}
	q := &session.Request{Header: header, Caller: &caller, Session: outer.Session}
	if isQuorumRequest(header.Key) || header.Key == wire.KeyListPartitionReassignments ||
		c.decisions[header.Key].Decide != nil { // ParseKmsg supports only some keys
		m.Compute(t, len(inner)/decodedBytesPerRecord, func() {
			q.Body, err = wire.ParseKmsg(header.Key, header.Version, inner)
		})
	}
	if c != nil && c != m.leadingController() { // it has resigned during the decoding
		return reject(kafka.ErrNotController)
	}
	if q.Body == nil || err != nil {
		return reject(kafka.ErrInvalidRequest)
	}
	reply := m.authorizeForwarded(t, c, q)
	if reply == nil {
		return nil
	}
	response := kmsg.NewPtrEnvelopeResponse()
	if c != nil {
		// The broker waits for this offset, so it must exclude proposals that may be truncated.
		committed := uint64(c.log.committedEnd() - 1)
		response.UnknownTags.Set(wiretag.MetadataOffset, binary.BigEndian.AppendUint64(nil, committed))
	}
	var frame []byte
	size := shard.Elements(reply, shard.WorkerRecordsMin)
	m.Compute(t, size, func() { frame = shard.EncodeLarge(reply, &header) })
	if frame == nil {
		m.World.Log.Warn("dropping a forwarded request: a string in the response exceeds 32,767 bytes",
			"request", kmsg.NameForKey(header.Key))
		return nil
	}
	response.ResponseData = frame[4:]
	return response
}

func isQuorumRequest(key int16) bool {
	return key == wire.KeyDescribeQuorum || key == wire.KeyAddRaftVoter ||
		key == wire.KeyRemoveRaftVoter
}

// authorizeForwarded passes the authorized part of a request to handleForwarded.
func (m *Manager) authorizeForwarded(t *task.Task, c *activeController,
	q *session.Request) kmsg.Response {
	if m.Node.Authorization == nil {
		return m.handleForwarded(t, c, q)
	}
	guard := m.access.Guard(q.Caller, true)
	// Setting Forwarded keeps the guard from logging changes that the forwarding broker has already
	// written to its audit log. An Apache Kafka broker does not log them, so they are logged here.
	guard.Forwarded = q.Session.SoftwareName != kafkaSoftwareName
	guard.Task = t
	return guard.Respond(q.Body, func() kmsg.Response { return m.handleForwarded(t, c, q) })
}

// kafkaSoftwareName is the client software name of Apache Kafka's brokers.
const kafkaSoftwareName = "apache-kafka-java"

// handleForwarded handles the content of an Envelope. c may be nil for a quorum request.
func (m *Manager) handleForwarded(t *task.Task, c *activeController,
	q *session.Request) kmsg.Response {
	switch body := q.Body.(type) {
	case *kmsg.DescribeQuorumRequest:
		return m.describeQuorum(t, q, body)
	case *kmsg.AddRaftVoterRequest:
		return m.addRaftVoter(t, q, body)
	case *kmsg.RemoveRaftVoterRequest:
		return m.removeRaftVoter(t, q, body)
	case *kmsg.ListPartitionReassignmentsRequest:
		return m.listReassignments(t, c.loader.image, body)
	case *kmsg.CreateDelegationTokenRequest, *kmsg.RenewDelegationTokenRequest,
		*kmsg.ExpireDelegationTokenRequest:
		if q.Caller.ByToken {
			return controller.RejectTokens(q.Caller, body, kafka.ErrDelegationTokenRequestNotAllowed)
		}
	}
	return c.handle(t, q.Caller, q.Body)
}
