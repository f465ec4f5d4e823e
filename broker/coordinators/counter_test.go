package coordinators

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/order"
)

// counter is a state machine of named counts. Its requests cover each feature of the runtime:
//
//	add NAME N [BYTES]  writes the new count, with BYTES of padding, and returns it
//	read NAME           returns the count
//	meet NAME           a rendezvous: waits in memory for a second meet of NAME, then adds 1
//	drop                deletes all counts, one per batch, and then responds
//
// A count is reset to 0 after idleTime without an add.
type counter struct {
	fits    func(...coordinator.Record) bool
	counts  *order.Map[string, count]
	meeting map[string]coordinator.Ticket
	loaded  bool
}

const idleTime = 10 * time.Second

func newCounter(fits func(...coordinator.Record) bool) *counter {
	return &counter{fits: fits, counts: order.NewMap[string, count](cmp.Compare[string]),
		meeting: map[string]coordinator.Ticket{}}
}

// counterRequest is a request to a counter, and counterResponse its response.
type counterRequest struct {
	kmsg.Request
	verb, name string
	by, bytes  int
}

type counterResponse struct {
	kmsg.Response
	name  string
	count int
}

// count is the counter's record: an increment and the resulting total.
type count struct {
	name      string
	by, total int
	until     kafka.Instant
	deleted   bool
	padding   string
}

func (c count) AppendKey(dst []byte) []byte { return append(dst, c.name...) }

func (c count) AppendValue(dst []byte) []byte {
	if c.deleted {
		return nil
	}
	return fmt.Appendf(dst, "%d %d %d %s", c.by, c.total, c.until, c.padding)
}

var errNoCount = errors.New("not a count")

func parseCount(key, value []byte) (count, error) {
	c := count{name: string(key), deleted: value == nil}
	if c.deleted {
		return c, nil
	}
	if _, err := fmt.Sscanf(string(value), "%d %d %d", &c.by, &c.total, &c.until); err != nil {
		return c, errNoCount
	}
	return c, nil
}

func (c *counter) Parse(key, value []byte) (coordinator.Record, error) {
	if strings.HasPrefix(string(key), "?") {
		return nil, nil
	}
	return parseCount(key, value)
}

func (c *counter) Apply(r coordinator.Record) {
	entry := r.(count)
	if entry.deleted {
		c.counts.Delete(entry.name)
		return
	}
	c.counts.Put(entry.name, entry)
}

func (c *counter) Loaded(coordinator.Moment) (d coordinator.Decision) {
	if c.loaded {
		panic("it was loaded before")
	}
	c.loaded = true
	return d
}

func (c *counter) Handle(m coordinator.Moment, requests []coordinator.Request) (
	d coordinator.Decision, taken int) {
	if !c.loaded {
		panic("it was not loaded")
	}
	named := map[string]bool{}
	for i, r := range requests {
		q := r.Body.(*counterRequest)
		if i > 0 && (q.verb != "add" || named[q.name]) {
			return d, i
		}
		before := d
		c.decide(m, r.Ticket, q, &d)
		if q.verb != "add" {
			return d, 1
		}
		if i > 0 && !c.fits(d.Records...) {
			return before, i
		}
		named[q.name] = true
	}
	return d, len(requests)
}

func (c *counter) decide(m coordinator.Moment, t coordinator.Ticket, q *counterRequest,
	d *coordinator.Decision) {
	current, _ := c.counts.Get(q.name)
	switch q.verb {
	case "add":
		d.Write(count{name: q.name, by: q.by, total: current.total + q.by, until: m.Now.Plus(idleTime),
			padding: strings.Repeat("x", q.bytes)})
		d.Respond(t, &counterResponse{name: q.name, count: current.total + q.by})
	case "read":
		d.Respond(t, &counterResponse{name: q.name, count: current.total})
	case "meet":
		d.Volatile = true
		other := c.meeting[q.name]
		if other == 0 {
			c.meeting[q.name] = t
			return
		}
		delete(c.meeting, q.name)
		d.Write(count{name: q.name, by: 1, total: current.total + 1, until: m.Now.Plus(idleTime)})
		d.Respond(other, &counterResponse{name: q.name, count: current.total + 1})
		d.Respond(t, &counterResponse{name: q.name, count: current.total + 1})
	case "drop":
		first, _, ok := c.counts.First()
		if d.Continues = ok; ok {
			d.Write(count{name: first, deleted: true})
			return
		}
		d.Respond(t, &counterResponse{name: "all"})
	}
}

// deleteOne deletes one count per decision, and sets More while others remain.
func (c *counter) deleteOne(coordinator.Moment) (d coordinator.Decision) {
	if first, _, ok := c.counts.First(); ok {
		d.Write(count{name: first, deleted: true})
		d.More = c.counts.Len() > 1
	}
	return d
}

func (c *counter) NextDeadline() kafka.Instant {
	next := kafka.Never
	for _, entry := range c.counts.Entries() {
		if entry.total != 0 {
			next = min(next, entry.until)
		}
	}
	return next
}

func (c *counter) Expire(m coordinator.Moment) (d coordinator.Decision) {
	for name, entry := range c.counts.Entries() {
		if entry.total != 0 && entry.until <= m.Now {
			d.Write(count{name: name, by: -entry.total})
			return d
		}
	}
	return d
}
