package raft

import (
	"fmt"
	"strings"

	"odradek/core/kafka"
)

// transcript formats the messages of a script as they arrive:
//
//	1.250s  1 -> 2  Vote request ...     at this time, node 2 receives a request from node 1
//	        1 -x 3  Vote request ...     one to node 3 is dropped, for the reason in parentheses
//
// Nodes poll and retry continuously, so idle messages are only counted. These are the empty
// responses to expired long polls, and the messages that repeat the previous one of their stream. A
// node's requests are printed again after it changes its role, and the response to a printed
// request is printed even if it is a repeat.
type transcript struct {
	world  *world
	hidden bool
	// last is the most recent line of each stream.
	last map[stream]string
	// printed has the tags of the requests that were printed.
	printed map[int]bool
	// omitted counts the idle messages of the current command.
	omitted int
	// time is the last timestamp printed.
	time string
}

// stream identifies the requests, or the responses, of one API from one node to another.
type stream struct {
	from, to kafka.BrokerID
	api      string
	response bool
}

// add records a message that is about to be delivered or dropped. It does nothing if t is nil.
func (t *transcript) add(p *packet, delivered bool) {
	if t == nil {
		return
	}
	api, fields := formatRequest(p.request)
	kind := "request "
	if p.response != nil {
		kind, fields = "response", formatResponse(p)
	}
	arrow, reason := "-x", ""
	switch w := t.world; {
	case delivered:
		arrow = "->"
	case w.machine(p.to).node == nil:
		reason = fmt.Sprintf(" (%d is down)", p.to)
	case w.partitioned[[2]kafka.BrokerID{p.from, p.to}]:
		reason = " (partitioned)"
	default:
		reason = fmt.Sprintf(" (electing %d)", w.onlySender)
	}
	line := fmt.Sprintf("%d %s %d  %s %s %s%s", p.from, arrow, p.to, api, kind, fields, reason)
	s := stream{p.from, p.to, api, p.response != nil}
	switch {
	case t.hidden:
		delete(t.last, s)
	case delivered && isEmptyFetchResponse(p), t.last[s] == line && !t.printed[p.tag]:
		t.omitted++
	default:
		t.last[s] = line
		if p.response != nil && p.response.Code != kafka.None && !t.printed[p.tag] {
			line += " (request omitted)"
		}
		t.printed[p.tag] = true
		t.world.tracef("%s", line)
	}
}

// isEmptyFetchResponse reports whether p brings a follower no records and no new high watermark.
func isEmptyFetchResponse(p *packet) bool {
	q, isFetch := p.request.(*Fetch)
	a := p.response
	return isFetch && a != nil && a.Code == kafka.None && a.Diverging == nil && a.Snapshot == nil &&
		len(p.records) == 0 && a.HighWatermark == q.HighWatermark
}

// timestamp returns the first column of a line: the time, or blanks if the time has not changed. It
// returns "" if t is nil.
func (t *transcript) timestamp() string {
	if t == nil {
		return ""
	}
	now := fmt.Sprintf("%6.3fs  ", t.world.now.Since(0).Seconds())
	if now == t.time {
		return strings.Repeat(" ", len(now))
	}
	t.time = now
	return now
}

// flush returns the lines that a command has added to the trace.
func (t *transcript) flush() string {
	lines := t.world.trace
	if t.omitted > 0 {
		lines = append(lines, fmt.Sprintf("%9s(idle messages omitted: %d)", "", t.omitted))
	}
	t.world.trace, t.omitted, t.time = nil, 0, ""
	return strings.Join(lines, "\n")
}

// noteRole adds a change of the node's role, epoch or leader to the trace.
func (m *machine) noteRole() {
	state := m.node.State()
	role := fmt.Sprintf("%v in epoch %d", m.node.Role(), state.Epoch)
	if m.node.Role() == Follower {
		role = fmt.Sprintf("follower of %d in epoch %d", state.Leader, state.Epoch)
	}
	if role == m.role {
		return
	}
	m.role = role
	m.world.tracef("%d becomes %s", m.self.ID, role)
	if t := m.world.transcript; t != nil {
		for s := range t.last {
			if s.from == m.self.ID && !s.response {
				delete(t.last, s)
			}
		}
	}
}

// formatRequest returns the API's name in KIP-595 and the request's fields.
func formatRequest(request Request) (api, fields string) {
	switch q := request.(type) {
	case *Vote:
		return "Vote", fmt.Sprintf("epoch=%d preVote=%v lastOffset=%d lastOffsetEpoch=%d",
			q.Epoch, q.Pre, q.Last.End, q.Last.Epoch)
	case *Begin:
		return "BeginQuorumEpoch", fmt.Sprintf("epoch=%d leader=%d", q.Epoch, q.Leader)
	case *End:
		return "EndQuorumEpoch", fmt.Sprintf("epoch=%d leader=%d preferredSuccessors=%v",
			q.Epoch, q.Leader, q.Successors)
	case *Fetch:
		return "Fetch", fmt.Sprintf("epoch=%d offset=%d lastFetchedEpoch=%d highWatermark=%d",
			q.Epoch, q.Last.End, q.Last.Epoch, q.HighWatermark)
	}
	panic(fmt.Sprintf("unknown request type %T", request))
}

func formatResponse(p *packet) string {
	a := p.response
	text := fmt.Sprintf("epoch=%d", a.Epoch)
	if a.Leader != kafka.NoBroker {
		text += fmt.Sprintf(" leader=%d", a.Leader)
	}
	if a.Code != kafka.None {
		return fmt.Sprintf("%s error=%v", text, a.Code)
	}
	switch p.request.(type) {
	case *Vote:
		text += fmt.Sprintf(" granted=%v", a.Granted)
	case *Fetch:
		switch {
		case a.Diverging != nil:
			text += fmt.Sprintf(" divergingEpoch=%d endOffset=%d", a.Diverging.Epoch, a.Diverging.End)
		case a.Snapshot != nil:
			text += fmt.Sprintf(" snapshotEpoch=%d endOffset=%d", a.Snapshot.Epoch, a.Snapshot.End)
		default:
			text += fmt.Sprintf(" highWatermark=%d records=%v", a.HighWatermark, p.records)
		}
	}
	return text
}

// String formats a record as value@epoch.
func (e entry) String() string { return fmt.Sprintf("%s@%d", e.Value, e.Epoch) }

// table shows each node's role, epoch and log. A | marks the high watermark as far as the node
// knows it, snapshot(3) replaces the records below offset 3, and voters:1:2 is a voter set record.
func (w *world) table() string {
	var b strings.Builder
	for _, m := range w.machines {
		status, highWatermark := "down", kafka.NoOffset
		if m.node != nil {
			status = fmt.Sprintf("%-11s epoch %d", m.node.Role(), m.node.State().Epoch)
			highWatermark = m.node.HighWatermark()
		}
		fmt.Fprintf(&b, "node %d: %-19s  log:", m.self.ID, status)
		if m.log.start > 0 {
			fmt.Fprintf(&b, " snapshot(%d)", m.log.start)
		}
		for i := m.log.start; i < len(m.log.entries); i++ {
			fmt.Fprint(&b, " ", m.log.entries[i])
			if kafka.Offset(i+1) == highWatermark {
				b.WriteString(" |")
			}
		}
		b.WriteString("\n")
	}
	return b.String()
}
