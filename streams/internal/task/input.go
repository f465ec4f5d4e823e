package task

import (
	"math"

	"odradek/client/gateway"
	"odradek/streams/internal/watermark"
)

// recordOverheadBytes is the size of a gateway.Record, and headerOverheadBytes of a header.
const recordOverheadBytes, headerOverheadBytes = 88, 40

// OpenSource creates a source, and the operators downstream of it, for one task.
type OpenSource func(*Operator) Source

// Source feeds a topic's records to typed operators.
type Source interface {
	// Decode decodes a record and returns its event time.
	Decode(*gateway.Record) int64
	// Emit processes the record that was decoded last.
	Emit()
}

// Input is the queue of one input partition. The caller bounds it by pausing the partition.
type Input struct {
	gateway.TopicPartition
	task   *Task
	source Source
	inputOrder
	// Time is the event time of the latest record that neither failed nor counted as dropped, or
	// NoTime. Unlike the highest time, it recovers from a wrong one. The caller restores it.
	Time int64

	records  []gateway.Record // records[:head] have been processed
	head     int
	bytes    int
	next     int64 // the offset to fetch after the last queued record
	caughtUp bool

	decoded  bool // source holds the head record, whose event time is headTime
	headTime int64
	place    int64 // see placeHead
	punctual punctual
}

// Add queues records, copying the slice but not their bytes. The argument next is the offset to
// fetch after them, which may skip transaction markers.
func (in *Input) Add(records []gateway.Record, next int64) {
	in.task.busyKnown = false
	before := in.Position()
	if in.merger != nil {
		in.merger.Add(records, next)
	} else {
		in.push(records)
	}
	in.next = next
	in.task.dirty = in.task.dirty || in.Position() != before
}

func (in *Input) push(records []gateway.Record) {
	if in.drained() {
		in.clock = watermark.None // a wrong time must not affect the next backlog
	}
	if in.head >= in.Buffered() {
		n := copy(in.records, in.records[in.head:])
		clear(in.records[in.head:])
		in.records, in.head = in.records[:n], 0
	}
	in.records = append(in.records, records...)
	added := in.records[len(in.records)-len(records):]
	for i := range added {
		if len(added[i].Headers) > 0 && in.topic.Repartition {
			in.tag.Cut(&added[i]) // another version of the topology may need the order
		}
		in.bytes += recordBytes(&added[i])
	}
}

// SetLag records how many offsets of the partition have not been added yet. The lag is initially
// unknown.
func (in *Input) SetLag(lag int64, known bool) {
	in.task.busyKnown = false
	in.caughtUp = known && lag <= 0
	in.end = max(in.end, in.next+lag)
}

// drained reports whether the input is empty and has no known lag.
func (in *Input) drained() bool {
	return in.caughtUp && in.Buffered() == 0 && in.Position() >= in.next
}

// Buffered returns the number of queued records.
func (in *Input) Buffered() int {
	if in.merger != nil {
		count, _ := in.merger.Buffered()
		return count
	}
	return len(in.records) - in.head
}

// BufferedBytes estimates the memory of the queued records.
func (in *Input) BufferedBytes() int {
	if in.merger != nil {
		_, bytes := in.merger.Buffered()
		return bytes
	}
	return in.bytes
}

// Position returns the offset of the first record that has not been processed.
func (in *Input) Position() int64 {
	if in.merger != nil {
		return in.merger.Position()
	}
	if in.Buffered() > 0 {
		return in.records[in.head].Offset
	}
	return in.next
}

func (in *Input) peek(r *gateway.Record) {
	if in.merger != nil {
		in.merger.Peek(in.chosen, r)
	} else {
		*r = in.records[in.head]
	}
}

func (in *Input) pop() {
	if in.merger != nil {
		in.merger.Pop()
		return
	}
	in.bytes -= recordBytes(&in.records[in.head])
	in.records[in.head] = gateway.Record{}
	in.head++
}

// peekTime returns the place of the head record in time. For a record that fails to decode it
// returns the lowest time, so that the record is processed next and fails under the error policy. A
// record that is too far ahead would block the records behind it, so its time is shifted below 0.
// Such records keep their order among each other.
func (in *Input) peekTime() int64 {
	if !in.decoded {
		in.place = math.MinInt64
		in.decoded = in.task.try(func() { in.decode(&in.records[in.head]) }) == nil
	}
	if in.task.farAhead(in.place, in.task.step.Now) {
		return min(in.place, TimeMax) - TimeMax - 1
	}
	return in.place
}

// decode decodes the head record.
func (in *Input) decode(r *gateway.Record) {
	in.headTime = in.source.Decode(r)
	in.place = in.placeHead()
}

func recordBytes(r *gateway.Record) int {
	n := recordOverheadBytes + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		n += headerOverheadBytes + len(h.Key) + len(h.Value)
	}
	return n
}

// busyInputs returns at least the inputs that have records or lag, so that the idle topics of a
// pattern cost nothing per record.
func (t *Task) busyInputs() []*Input {
	if !t.busyKnown {
		t.findBusyInputs()
	}
	return t.busy
}

func (t *Task) findBusyInputs() {
	t.busyKnown = true
	t.busy = t.busy[:0]
	for _, in := range t.inputs {
		if !in.drained() {
			t.busy = append(t.busy, in)
		}
	}
}

// Ready reports whether Process would take a record. An empty input with lag, or with unknown
// lag, blocks the others, because its next record may be the earliest.
func (t *Task) Ready() (ready bool) {
	if t.order.merges {
		return t.readyToMerge()
	}
	for _, in := range t.busyInputs() {
		if in.Buffered() > 0 {
			ready = true
		} else if !in.caughtUp {
			return false
		}
	}
	return ready
}

// drained reports whether all inputs are empty and have no known lag.
func (t *Task) drained() bool {
	for _, in := range t.inputs {
		if !in.drained() {
			return false
		}
	}
	return true
}

// earliestInput returns the input whose head record has the lowest event time, and among those the
// one with the lowest rank.
func (t *Task) earliestInput() (earliest *Input) {
	for _, in := range t.busyInputs() {
		if in.Buffered() == 0 {
			continue
		}
		if earliest == nil || in.precedes(earliest) {
			earliest = in
		}
	}
	return earliest
}

func (in *Input) precedes(other *Input) bool {
	time, otherTime := in.peekTime(), other.peekTime()
	return time < otherTime || (time == otherTime && in.rank < other.rank)
}
