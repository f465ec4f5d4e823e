package share

import (
	"slices"

	"odradek/broker/internal/session"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/quota"
	"odradek/core/wire"
)

// respond sends the response and unpins its records.
func (r *request) respond() {
	h, client := r.handler, r.ticket.Session
	resp := response{header: &r.raw.Header, code: r.code, rows: h.rows[:0]}
	if r.code == kafka.None {
		resp.lockMillis = int32(h.configOf(r.key.group).RecordLockDurationMs)
		r.addRows(&resp)
	}
	if !client.Closed && !h.Stopping {
		r.addLeaders(&resp)
		r.count(&resp)
		frame := resp.encode(h.Sessions.Scratch[:0])
		if b := client.Bucket(quota.Fetch, r.raw.Caller); b != nil && resp.isFetch() {
			client.Charge(b, int64(len(frame))+resp.recordBytes)
		}
		resp.setThrottle(frame, client.ThrottleMillis())
		h.Sessions.Scratch, h.chunks = frame, resp.appendChunks(h.chunks[:0], frame)
		r.ticket.Respond(h.chunks)
		h.Sessions.TrimScratch()
		clear(h.chunks)
	}
	for i := range resp.rows {
		if file := resp.rows[i].records.File; file != nil {
			file.Unpin()
		}
	}
	clear(resp.rows)
	h.rows = resp.rows
	if cap(h.rows) > keptRowsMax {
		h.rows, h.chunks = nil, nil
	}
}

// addRows adds one row for each partition with a result, in order of topic and partition.
func (r *request) addRows(resp *response) {
	rows := resp.rows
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
func (r *request) addLeaders(resp *response) {
	for i := range resp.rows {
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
