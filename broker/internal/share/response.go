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
	s, client := r.handler, r.ticket.Session
	p := response{header: &r.raw.Header, code: r.code, rows: s.rows[:0]}
	if r.code == kafka.None {
		p.lockMillis = int32(s.configOf(r.key.group).RecordLockDurationMs)
		r.addRows(&p)
	}
	if !client.Closed && !s.Stopping {
		r.addLeaders(&p)
		r.count(&p)
		frame := p.encode(s.Sessions.Scratch[:0])
		if b := client.Bucket(quota.Fetch, r.raw.Caller); b != nil && p.isFetch() {
			client.Charge(b, int64(len(frame))+p.recordBytes)
		}
		p.setThrottle(frame, client.ThrottleMillis())
		s.Sessions.Scratch, s.chunks = frame, p.appendChunks(s.chunks[:0], frame)
		r.ticket.Respond(s.chunks)
		s.Sessions.TrimScratch()
		clear(s.chunks)
	}
	for i := range p.rows {
		if file := p.rows[i].records.File; file != nil {
			file.Unpin()
		}
	}
	clear(p.rows)
	s.rows = p.rows
}

// addRows adds one row for each partition with a result, in order of topic and partition.
func (r *request) addRows(p *response) {
	rows := p.rows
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
	p.rows = rows[:0]
	for i := range rows {
		if n := len(p.rows); n == 0 || p.rows[n-1].id != rows[i].id {
			p.rows = append(p.rows, rows[i])
		} else {
			p.rows[n-1].ack = rows[i].ack
		}
	}
}

// addLeaders directs the client to the leaders of the partitions that this node does not lead.
func (r *request) addLeaders(p *response) {
	for i := range p.rows {
		if w := &p.rows[i]; w.code == kafka.ErrNotLeaderOrFollower ||
			w.ack.Code == kafka.ErrNotLeaderOrFollower {
			endpoints := p.endpoints
			hints := session.LeaderHints{Session: r.ticket.Session, Endpoints: &endpoints}
			w.leader = hints.LeaderOf(w.id)
			p.endpoints = endpoints
		} else if w.code != kafka.None {
			// Kafka sends zeros, which franz-go follows to broker 0 even if there is none.
			w.leader = wire.CurrentLeader{LeaderID: kafka.NoBroker, LeaderEpoch: kafka.NoLeaderEpoch}
		}
	}
}

func (p *response) isFetch() bool { return p.header.Key == wire.KeyShareFetch }
