package share

import (
	"slices"

	"odradek/broker/internal/session"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/quota"
	"odradek/core/task"
	"odradek/core/wire"
)

// encodedRowBytes is the usual upper bound of a partition in a response, without its records.
const encodedRowBytes = 48

// respond sends the response and unpins its records. It yields, but the session's entries do not
// change, because the connection's next request waits for the response.
func (r *request) respond(t *task.Task) {
	h, resp := r.handler, &r.response
	*resp = response{header: &r.raw.Header, code: r.code, rows: h.rows[:0]}
	h.rows = nil
	if r.code == kafka.None {
		resp.lockMillis = int32(h.configOf(r.key.group).RecordLockDurationMs)
		if len(r.entries)+len(r.acks) <= h.inlineRowsMax {
			r.addRows(resp)
		} else {
			r.ticket.OnWorker(t, &r.raw, func() { r.addRows(resp) })
		}
	}
	if r.isAwaited() {
		r.addLeaders(t, resp)
		r.count(t, resp)
		r.send(r.encode(t))
	}
	for i := range resp.rows {
		if file := resp.rows[i].records.File; file != nil {
			file.Unpin()
		}
	}
	if cap(resp.rows) <= keptRowsMax {
		clear(resp.rows)
		h.rows = resp.rows
	} else {
		h.chunks = nil
	}
	resp.rows = nil
}

func (r *request) isAwaited() bool { return !r.ticket.Session.Closed && !r.handler.Stopping }

// encode returns the response's frame, which is valid until the task yields.
func (r *request) encode(t *task.Task) []byte {
	h, resp := r.handler, &r.response
	if len(resp.rows) <= h.inlineRowsMax {
		h.Sessions.Scratch = resp.encode(h.Sessions.Scratch[:0])
		return h.Sessions.Scratch
	}
	var frame []byte
	r.ticket.OnWorker(t, &r.raw, func() {
		frame = resp.encode(make([]byte, 0, len(resp.rows)*encodedRowBytes))
	})
	return frame
}

// send charges the fetch quota, and gives the frame and its records to the connection.
func (r *request) send(frame []byte) {
	if !r.isAwaited() {
		return
	}
	h, client, resp := r.handler, r.ticket.Session, &r.response
	if b := client.Bucket(quota.Fetch, r.raw.Caller); b != nil && resp.isFetch() {
		client.Charge(b, int64(len(frame))+resp.recordBytes)
	}
	resp.setThrottle(frame, client.ThrottleMillis())
	h.chunks = resp.appendChunks(h.chunks[:0], frame)
	r.ticket.Respond(h.chunks)
	h.Sessions.TrimScratch()
	clear(h.chunks)
}

// addRows adds one row for each partition with a result, in order of topic and partition. It may
// run on a worker thread.
func (r *request) addRows(resp *response) {
	rows := slices.Grow(resp.rows, len(r.acks))
	for _, e := range r.entries {
		if failed := e.code != kafka.None; failed || len(e.acquired) > 0 || e.unreported && e.served {
			rows = append(rows, row{id: e.id, code: e.code, records: e.records, acquired: e.acquired})
			e.unreported, e.records = failed, env.Chunk{}
		}
	}
	for i := range r.acks {
		rows = append(rows, row{id: r.acks[i].id, ack: r.acks[i].result})
	}
	slices.SortStableFunc(rows, func(a, b row) int { return a.id.Compare(b.id) })
	resp.rows = rows[:0]
	for i := range rows {
		if n := len(resp.rows); n == 0 || resp.rows[n-1].id != rows[i].id {
			resp.rows = append(resp.rows, rows[i])
		} else {
			resp.rows[n-1].ack = rows[i].ack
		}
	}
}

// addLeaders directs the client to the leaders of the partitions that this node does not lead.
func (r *request) addLeaders(t *task.Task, resp *response) {
	for i := range resp.rows {
		t.Pace(1)
		if w := &resp.rows[i]; w.code == kafka.ErrNotLeaderOrFollower ||
			w.ack.Code == kafka.ErrNotLeaderOrFollower {
			endpoints := resp.endpoints
			hints := session.LeaderHints{Session: r.ticket.Session, Endpoints: &endpoints}
			w.leader = hints.LeaderOf(w.id)
			resp.endpoints = endpoints
		} else if w.code != kafka.None {
			// Kafka sends leader ID 0 here, which makes franz-go contact broker 0 even if it does not exist.
			w.leader = wire.CurrentLeader{LeaderID: kafka.NoBroker, LeaderEpoch: kafka.NoLeaderEpoch}
		}
	}
}

func (resp *response) isFetch() bool { return resp.header.Key == wire.KeyShareFetch }
