package group_test

import (
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/shadowlog"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

// world runs a coordinator with a fake log, clock and metadata image.
type world struct {
	settings    group.Settings
	topics      topics
	random      counter
	coordinator *group.Coordinator
	// batchBytesMax limits the batch size. Zero means no limit.
	batchBytesMax int
	// measured counts the records passed to fits.
	measured int
	now      kafka.Instant
	wall     kafka.Timestamp
	log      shadowlog.Log
	// reloads makes every decision compare the coordinator with reloads of its log.
	reloads bool
	tickets coordinator.Ticket
	// inFlight holds the requests that have no response yet.
	inFlight map[coordinator.Ticket]kmsg.Request
}

func newWorld() *world {
	w := &world{settings: group.DefaultSettings(), wall: 1_700_000_000_000,
		inFlight: map[coordinator.Ticket]kmsg.Request{}}
	w.restart()
	return w
}

// load restarts with another log.
func (w *world) load(records []record.Record) {
	w.log = shadowlog.Log{}
	w.log.Write(coordinator.Decision{Records: records})
	w.restart()
}

// restart loads a new coordinator from the log. Pending requests are lost.
func (w *world) restart() {
	clear(w.inFlight)
	w.coordinator = group.New(group.Options{
		Settings: func() group.Settings { return w.settings },
		Random:   &w.random,
		Topics:   func() group.Topics { return w.topics },
		Fits:     w.fits,
		BatchBytesMax: func() int {
			if w.batchBytesMax == 0 {
				return math.MaxInt
			}
			return w.batchBytesMax
		},
		Trace: nopTrace{},
	})
	w.log.Replay(w.coordinator)
	w.coordinator.Loaded(w.moment())
}

func (w *world) verify() {
	if w.reloads {
		w.coordinator.Verify()
		w.log.Verify(w.coordinator, w.moment())
	}
}

// store appends and applies a decision's records.
func (w *world) store(d coordinator.Decision) {
	w.log.Write(d)
	for _, r := range d.Records {
		if d.Producer != nil {
			w.coordinator.ApplyOpen(d.Producer.ID, r)
		} else {
			w.coordinator.Apply(r)
		}
	}
}

func (w *world) writeMarker(producer kafka.ProducerID, committed bool) {
	w.log.End(producer, committed)
	w.coordinator.ApplyEnd(producer, committed)
	w.verify()
}

// fits reports whether the records fit in one batch.
func (w *world) fits(records ...record.Record) bool {
	w.measured += len(records)
	bytes := 0
	for _, r := range records {
		bytes += len(r.AppendKey(nil)) + len(r.AppendValue(nil))
	}
	return w.batchBytesMax == 0 || bytes <= w.batchBytesMax
}

func (w *world) moment() coordinator.Moment { return coordinator.Moment{Now: w.now, Wall: w.wall} }

func (w *world) pass(d time.Duration) {
	w.now = w.now.Plus(d)
	w.wall += kafka.Timestamp(d.Milliseconds())
}

// send passes a request to the coordinator.
func (w *world) send(t rapid.TB, from coordinator.Client, q kmsg.Request) (coordinator.Ticket,
	coordinator.Decision) {
	t.Helper()
	d, _ := w.coordinator.Handle(w.moment(), []coordinator.Request{w.receive(t, from, q)})
	return w.tickets, d
}

// receive round-trips a request through its wire format and assigns it a ticket.
func (w *world) receive(t rapid.TB, from coordinator.Client, q kmsg.Request) coordinator.Request {
	t.Helper()
	read := kmsg.RequestForKey(q.Key())
	read.SetVersion(q.GetVersion())
	if err := read.ReadFrom(q.AppendTo(nil)); err != nil {
		t.Fatal(err)
	}
	w.tickets++
	w.inFlight[w.tickets] = read
	return coordinator.Request{Ticket: w.tickets, From: from, Body: read}
}

// write appends and applies a decision's records, and round-trips them and the responses through
// their encodings.
func (w *world) write(t rapid.TB, d coordinator.Decision) (records []record.Record,
	responses []coordinator.Response) {
	t.Helper()
	w.store(d)
	w.verify()
	for _, r := range d.Records {
		records = append(records, suite.Must(record.Parse(r.AppendKey(nil), r.AppendValue(nil))))
	}
	for _, a := range d.Responses {
		q := w.inFlight[a.Ticket]
		if q == nil {
			t.Fatalf("ticket %d is answered twice, or was not given: %+v", a.Ticket, a.Response)
		}
		delete(w.inFlight, a.Ticket)
		if q.GetVersion() != a.Response.GetVersion() || q.Key() != a.Response.Key() {
			t.Fatalf("%T of version %d is answered by %T of version %d", q, q.GetVersion(), a.Response,
				a.Response.GetVersion())
		}
		read := q.ResponseKind()
		if err := read.ReadFrom(a.Response.AppendTo(nil)); err != nil {
			t.Fatal(err)
		}
		responses = append(responses, coordinator.Response{Ticket: a.Ticket, Response: read})
	}
	return records, responses
}

// counter is an env.Random that returns consecutive numbers.
type counter uint64

func (c *counter) Uint64() uint64 { *c++; return uint64(*c) }

func (c *counter) Fork(string) env.Random { return c }

// nopTrace discards trace events.
type nopTrace struct{}

func (nopTrace) Event(string, string, int64, int64) {}
func (nopTrace) Sometimes(string, bool)             {}

// topics is a metadata image, in creation order. A deleted topic has an empty name.
type topics []topic

type topic struct {
	name       string
	id         kafka.TopicID
	partitions int32
	// deleting is a deleted topic's name while a call to TopicsDeleted is outstanding.
	deleting string
}

func (t topics) TopicID(name string) (kafka.TopicID, bool) {
	for _, topic := range t {
		if topic.name == name {
			return topic.id, true
		}
	}
	return kafka.TopicID{}, false
}

func (t topics) TopicName(id kafka.TopicID) (string, bool) {
	for _, topic := range t {
		if topic.id == id && topic.name != "" {
			return topic.name, true
		}
	}
	return "", false
}

func (t topics) PartitionCount(id kafka.TopicID) int32 {
	for _, topic := range t {
		if topic.id == id {
			return topic.partitions
		}
	}
	return 0
}

func (t topics) Names(first string) iter.Seq[string] {
	var names []string
	for _, topic := range t {
		if topic.name >= first && topic.name != "" {
			names = append(names, topic.name)
		}
	}
	return slices.Values(slices.Sorted(slices.Values(names)))
}

func (t topics) Racks(kafka.TopicID, kafka.Partition) []string { return nil }

// Version increases whenever a topic is created, deleted or grown.
func (t topics) Version() (version int64) {
	for _, topic := range t {
		version += 1 + int64(topic.partitions)
		if topic.name == "" {
			version += 1 << 20 // more than the partitions that it had
		}
	}
	return version
}

// Created increases with every topic created.
func (t topics) Created() (created int64) {
	for _, topic := range t {
		created = max(created, int64(topic.id[15]))
	}
	return created
}

// create adds a topic with the next sequential ID.
func (t *topics) create(name string, partitions int32) {
	nextID := byte(1)
	for i, topic := range *t {
		if topic.name == name { // resize an existing topic
			(*t)[i].partitions = partitions
			return
		}
		nextID = max(nextID, topic.id[15]+1)
	}
	*t = append(*t, topic{name: name, id: kafka.TopicID{15: nextID}, partitions: partitions})
}

// drop deletes a topic but keeps its entry, so that the ID is not reused.
func (t topics) drop(name string) {
	for i := range t {
		if t[i].name == name {
			t[i] = topic{id: t[i].id, deleting: name}
		}
	}
}

func (t topics) IsDeleting(name string) bool {
	return slices.ContainsFunc(t, func(topic topic) bool { return topic.deleting == name })
}

// endDeletions records that TopicsDeleted has finished, or will never be called.
func (t topics) endDeletions() {
	for i := range t {
		t[i].deleting = ""
	}
}

// stored returns a hex dump of the coordinator's persistent state, one record per line.
func stored(t rapid.TB, c *group.Coordinator) string {
	t.Helper()
	var out strings.Builder
	for r := range c.Stored() {
		fmt.Fprintf(&out, "%x %x\n", r.AppendKey(nil), r.AppendValue(nil))
	}
	return out.String()
}
