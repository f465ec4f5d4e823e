package fetch

import (
	"odradek/broker/internal/session"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/wire"
)

// encodedEntryBytes is the usual upper bound of a partition in a response, without its records.
const encodedEntryBytes = 48

// reply is a response on its way to the connection. It is encoded without its records.
type reply struct {
	response wire.FetchResponse
	// splices are the positions in the encoded frame at which the records belong.
	splices []wire.Splice
	// chunks alternate between parts of that frame and records.
	chunks []env.Chunk
}

// buildResponse copies the outcomes into the response. Consecutive partitions of a topic share a
// topic entry, and omitted partitions do not split it. Source: Kafka, FetchResponse.toMessage.
func (f *fetch) buildResponse(r runner) {
	f.borrowResponse()
	response := &f.reply.response
	response.Reset()
	response.Partitions = reserve(r, f.handler, response.Partitions, len(f.entries))
	if f.session.joined != nil {
		response.SessionID = f.session.joined.ID()
	}
	var topic *fetchName
	for i := range f.entries {
		r.pace(1)
		e, name := &f.entries[i], &f.names[i]
		include := true
		if name.member != nil {
			include = f.session.record(name.member, &e.outcome)
		}
		if topic == nil || (include && !topic.hasSameTopic(name)) {
			topic = name
			response.AddTopic(name.topic, name.id)
		}
		p := response.AddPartition(name.partition)
		p.Omit = !include
		f.fillPartition(p, e)
	}
}

// fillPartition copies an entry's outcome into its partition of the response.
func (f *fetch) fillPartition(p *wire.FetchResponsePartition, e *fetchEntry) {
	o := &e.outcome
	p.Error = o.code
	p.HighWatermark = o.highWatermark
	p.LastStableOffset = o.lastStableOffset
	p.LogStartOffset = o.logStartOffset
	p.RecordsBytes = int32(o.bytes())

	p.Aborted = o.aborted
	listsAborted := o.unread || (f.request.IsolationLevel == 1 && o.code == kafka.None)
	if listsAborted && p.Aborted == nil {
		p.Aborted = []wire.AbortedTransaction{} // empty instead of null, without an allocation
	}
	if o.redirected {
		p.PreferredReadReplica = o.preferred
	}
	if o.diverging {
		p.DivergingEpoch = wire.EpochEndOffset{Epoch: o.divergingEpoch, EndOffset: o.divergingEnd}
	}
	if o.code == kafka.ErrNotLeaderOrFollower || o.code == kafka.ErrFencedLeaderEpoch {
		endpoints := &f.reply.response.NodeEndpoints
		hints := session.LeaderHints{Session: f.ticket.Session, Endpoints: endpoints}
		p.CurrentLeader = hints.LeaderOf(e.id)
	}
}

// encode returns the response's frame, which is to replace the shard's scratch buffer.
func (f *fetch) encode(r runner) []byte {
	h := f.handler
	if h.isHuge(len(f.entries)) {
		return f.encodeOnWorker(r)
	}
	return f.reply.appendFrame(h.sessions.Scratch[:0], &f.raw.Header)
}

// appendFrame appends the response's frame, and sets the splices.
func (r *reply) appendFrame(dst []byte, request *wire.RequestHeader) []byte {
	dst, r.splices = r.response.AppendFrame(dst, r.splices[:0], request.Version, request.CorrelationID)
	return dst
}

// splice returns the chunks of a frame with the entries' records in their places.
func (r *reply) splice(frame []byte, entries []fetchEntry) []env.Chunk {
	r.chunks = r.chunks[:0]
	at := 0
	for _, splice := range r.splices {
		records := entries[splice.Partition].outcome.chunk()
		r.chunks = append(r.chunks, env.Chunk{Bytes: frame[at:splice.At]}, records)
		at = splice.At
	}
	if at < len(frame) {
		r.chunks = append(r.chunks, env.Chunk{Bytes: frame[at:]})
	}
	return r.chunks
}

// chunk returns the entry's records for Ticket.Respond.
func (o *fetchOutcome) chunk() env.Chunk {
	if o.buffered != nil {
		return env.Chunk{Bytes: o.buffered, Length: o.records.Length}
	}
	return env.Chunk{Bytes: o.copied, File: o.records.File, Position: o.records.Position,
		Length: o.records.Length}
}
