package fetch

import (
	"odradek/broker/fetchsession"
	"odradek/broker/internal/session"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
)

// encodedEntryBytes is the usual upper bound of a partition in a response, without its records.
const encodedEntryBytes = 48

// finish enforces the size limit and sends the response.
func (f *fetch) finish() {
	if f.shrink() {
		return
	}
	if !f.isWide() {
		f.complete(nil)
		return
	}
	f.legs[f.handler.Index()].pin() // the other legs have pinned their files
	f.spawn(f.handler, f.complete)
}

// complete is the rest of finish. t is nil unless the fetch is wide.
func (f *fetch) complete(t *task.Task) {
	if f.handler.Node.Authorization != nil {
		f.reauthorize(t)
	}
	f.respond(t)
	f.subscribeIdle()
	f.send(t)
}

// respond copies the outcomes into the response. Consecutive partitions of a topic share a topic
// entry, and omitted partitions do not split it. Source: Kafka, FetchResponse.toMessage.
func (f *fetch) respond(t *task.Task) {
	f.borrowResponse()
	r := &f.response
	r.Reset()
	r.Partitions = reserve(t, f.handler, r.Partitions, len(f.entries))
	if f.session != nil {
		r.SessionID = f.session.ID()
	}
	var topic *fetchName
	for i := range f.entries {
		pace(t)
		name, o := &f.names[i], &f.entries[i].outcome
		omit := name.member != nil && !f.recordInSession(name.member, o)
		if topic == nil ||
			!omit && (topic.id != name.id || string(topic.topic) != string(name.topic)) {
			topic = name
			r.AddTopic(name.topic, name.id)
		}
		p := r.AddPartition(name.partition)
		p.Error, p.Omit = o.code, omit
		if o.redirected {
			p.PreferredReadReplica = o.preferred
		}
		if o.code == kafka.ErrNotLeaderOrFollower || o.code == kafka.ErrFencedLeaderEpoch {
			hints := session.LeaderHints{Session: f.ticket.Session, Endpoints: &r.NodeEndpoints}
			p.CurrentLeader = hints.LeaderOf(f.entries[i].id)
		}
		p.HighWatermark, p.LastStableOffset = o.highWatermark, o.lastStableOffset
		p.LogStartOffset = o.logStartOffset
		p.RecordsBytes = int32(o.bytes())
		if p.Aborted = o.aborted; p.Aborted == nil &&
			(o.unread || f.request.IsolationLevel == 1 && o.code == kafka.None) {
			p.Aborted = noneAborted()
		}
		if o.diverging {
			p.DivergingEpoch = wire.EpochEndOffset{Epoch: o.divergingEpoch, EndOffset: o.divergingEnd}
		}
	}
}

// recordInSession stores a partition's outcome in the fetch session, and reports whether the
// response must include it.
func (f *fetch) recordInSession(p *fetchsession.Partition, o *fetchOutcome) bool {
	changed := f.session.Report(p, fetchsession.Result{Error: o.code, HighWatermark: o.highWatermark,
		LogStartOffset: o.logStartOffset, Bytes: o.bytes(), Always: o.diverging || o.redirected})
	return changed || !f.incremental
}

// noneAborted returns an empty, non-null list without allocating.
func noneAborted() []wire.AbortedTransaction { return []wire.AbortedTransaction{} }

// send encodes the response around its records and gives it to the connection.
func (f *fetch) send(t *task.Task) {
	h := f.handler
	if h.Counters != nil {
		f.count(t)
	}
	if t != nil && h.isHuge(len(f.entries)) {
		var frame []byte
		h.World.OnWorker(t, func() {
			frame = f.encode(make([]byte, 0, len(f.entries)*encodedEntryBytes))
		})
		h.sessions.Scratch = frame
	} else {
		h.sessions.Scratch = f.encode(h.sessions.Scratch[:0])
	}
	f.leaveSession() // leave first: responding may start the session's next request
	f.throttle()
	f.chunks = f.chunks[:0]
	at := 0
	for _, splice := range f.splices {
		o := &f.entries[splice.Partition].outcome
		f.chunks = append(f.chunks, env.Chunk{Bytes: h.sessions.Scratch[at:splice.At]}, o.chunk())
		at = splice.At
	}
	if at < len(h.sessions.Scratch) {
		f.chunks = append(f.chunks, env.Chunk{Bytes: h.sessions.Scratch[at:]})
	}
	f.ticket.Respond(f.chunks)
	h.sessions.TrimScratch()
	f.unpin()
	h.recycleFetch(f)
}

// chunk returns the entry's records for Ticket.Respond.
func (o *fetchOutcome) chunk() env.Chunk {
	if o.buffered != nil {
		return env.Chunk{Bytes: o.buffered, Length: o.records.Length}
	}
	return env.Chunk{Bytes: o.copied, File: o.records.File, Position: o.records.Position,
		Length: o.records.Length}
}

// encode appends the response's frame, and sets the splices.
func (f *fetch) encode(dst []byte) []byte {
	header := &f.raw.Header
	dst, f.splices = f.response.AppendFrame(dst, f.splices[:0], header.Version, header.CorrelationID)
	return dst
}
