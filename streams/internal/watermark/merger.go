package watermark

import (
	"math"

	"odradek/client/gateway"
)

// Merger reads one partition of a repartition topic in time order.
type Merger struct {
	tag Tag
	// lanes[0] has the unlabelled records, and lanes[1+w] those of writer w. Lanes beyond writers
	// belong to tasks that this instance does not know, and are not waited for.
	lanes   []lane
	writers int
	ordered bool

	fetched      int64 // the offset at which the next batch starts
	count, bytes int
	bytesMax     int
	head         *lane // the lane of the next record, or nil if more must be fetched to tell
	heads        heads // of all lanes, if Ordered
	lowest       lowest

	peeked      *lane
	peekedBytes int
}

// lowest is the latest result of Watermark. It is valid until a mark is added or a lane changes
// between empty and not.
type lowest struct {
	valid  bool
	sample Sample
	time   int64
	writer int
}

type lane struct {
	queue
	// All of the lane's records before done are processed, and all before next are at least queued.
	// If next is behind Merger.fetched, the lane has missed records.
	done, next int64
	following  bool // it takes the records of the current batch
	marks      Marks
}

func (l *lane) position() int64 {
	if l.count > 0 {
		return l.offset
	}
	return l.next
}

// NewMerger returns a merger that continues from a commit. It starts in offset order.
func NewMerger(topic string, writers int, position int64, done Progress) *Merger {
	m := &Merger{tag: TagOf(topic), writers: writers, fetched: position, bytesMax: math.MaxInt}
	m.grow(max(writers, len(done)))
	for w, offset := range done {
		m.lanes[1+w].done = offset
		m.lanes[1+w].next = max(offset, position)
	}
	m.choose()
	return m
}

func (m *Merger) grow(writers int) {
	for len(m.lanes) <= writers {
		m.lanes = append(m.lanes, lane{next: m.fetched, following: true})
	}
}

// SetOrdered selects time order or offset order.
func (m *Merger) SetOrdered(ordered bool) {
	m.ordered = ordered && m.writers > 0
	m.choose()
}

// SetBytesMax limits the queued records to about twice this size.
func (m *Merger) SetBytesMax(bytes int) { m.bytesMax = bytes }

// Ordered reports whether the merger is in time order now. Any writer may have written an
// unlabelled record, so only offset order keeps it in place among that writer's others.
func (m *Merger) Ordered() bool { return m.ordered && m.lanes[0].count == 0 }

// Add queues a batch, after which fetching continues at next.
func (m *Merger) Add(records []gateway.Record, next int64) {
	for i := range m.lanes {
		m.lanes[i].following = m.lanes[i].next >= m.fetched
	}
	for _, r := range records {
		writer, orderTime := m.tag.Cut(&r)
		m.grow(1 + writer)
		switch l := &m.lanes[1+writer]; {
		case !l.following || r.Offset < l.next:
		case m.bytes > m.bytesMax && l.bytes > m.bytesMax/len(m.lanes):
			l.following = false
			l.next = r.Offset
		default:
			m.bytes += l.push(&r, orderTime)
			m.count++
		}
	}
	for i := range m.lanes {
		if l := &m.lanes[i]; l.following {
			l.next = max(l.next, next)
		}
	}
	m.fetched = next
	m.choose()
}

// AddMarks adds the latest mark of each writer.
func (m *Merger) AddMarks(marks []Mark) {
	m.lowest.valid = false
	for w, mark := range marks[:min(len(marks), m.writers)] {
		m.lanes[1+w].marks.Add(mark)
	}
}

// choose sets head, after any change of the lanes.
func (m *Merger) choose() {
	m.lowest.valid = false
	if !m.Ordered() {
		m.chooseByOffset()
		return
	}
	m.heads = m.heads[:0]
	for i := range m.lanes {
		if l := &m.lanes[i]; l.count > 0 {
			m.heads = append(m.heads, head{l.time, l.offset, l})
		}
	}
	m.heads.arrange()
	m.chooseByTime()
}

func (m *Merger) chooseByTime() {
	m.head = nil
	// An unlabelled record that was dropped would have to precede the later offsets.
	if len(m.heads) > 0 && m.heads[0].offset <= m.lanes[0].next {
		m.head = m.heads[0].lane
	}
}

func (m *Merger) chooseByOffset() {
	m.head = nil
	known := int64(math.MaxInt64) // from here on, a missing record may have to precede the head
	for i := range m.lanes {
		switch l := &m.lanes[i]; {
		case l.count == 0:
			known = min(known, l.next)
		case m.head == nil || l.offset < m.head.offset:
			m.head = l
		}
	}
	if m.head != nil && m.head.offset > known {
		m.head = nil
	}
}

// Head describes the earliest queued record. It is the next one if Watermark has reached it.
func (m *Merger) Head() (orderTime, offset int64, found bool) {
	if m.head == nil {
		return None, 0, false
	}
	return m.head.time, m.head.offset, true
}

// Watermark returns the lowest order time that may follow in an empty lane, as far as it concerns a
// record that existed at a sample, and that lane's writer.
func (m *Merger) Watermark(s Sample) (time int64, writer int) {
	if m.head == nil && (m.count > 0 || m.lanes[0].next < m.fetched) {
		return None, 0
	}
	if !m.lowest.valid || m.lowest.sample != s {
		m.lowest = m.findLowest(s)
	}
	return m.lowest.time, m.lowest.writer
}

func (m *Merger) findLowest(s Sample) lowest {
	found := lowest{valid: true, sample: s, time: Complete}
	for w := 0; m.Ordered() && w < m.writers; w++ {
		if l := &m.lanes[1+w]; l.count == 0 {
			if promised := l.marks.From(l.next).At(s); promised < found.time {
				found.time = promised
				found.writer = w
			}
		}
	}
	return found
}

// Heads yields the order time and the offset of each writer's first queued record.
func (m *Merger) Heads(yield func(orderTime, offset int64) bool) {
	for i := range m.lanes {
		if l := &m.lanes[i]; l.count > 0 && !yield(l.time, l.offset) {
			return
		}
	}
}

// Holds reports whether a queued record before an order time may stem from input that existed at a
// sample. It requires Ordered.
func (m *Merger) Holds(before int64, s Sample) bool {
	if m.head == nil || m.head.time >= before {
		return false
	}
	for i := range m.lanes {
		if l := &m.lanes[i]; l.count > 0 && l.time < before && l.marks.From(l.offset).At(s) < before {
			return true
		}
	}
	return false
}

// Peek sets r to one of the Heads, without its label.
func (m *Merger) Peek(offset int64, r *gateway.Record) {
	l := m.head
	for i := 0; l.count == 0 || l.offset != offset; i++ {
		l = &m.lanes[i]
	}
	m.peeked = l
	m.peekedBytes = l.peek(r)
}

// Pop removes the record that Peek has just returned.
func (m *Merger) Pop() {
	wasTop := m.Ordered() && m.peeked == m.head
	m.peeked.done = m.peeked.offset + 1
	m.peeked.pop(m.peekedBytes)
	m.bytes -= m.peekedBytes
	m.count--
	if !wasTop {
		m.choose()
		return
	}
	if m.peeked.count == 0 {
		m.lowest.valid = false
	}
	m.heads.advance()
	m.chooseByTime()
}

// Seek returns the offset at which the next batch must start, and whether the merger needs that
// batch to confirm its head for a record that existed at a sample.
func (m *Merger) Seek(s Sample) (offset int64, needed bool) {
	offset = math.MaxInt64
	useful := false // continuing at m.fetched serves some lane
	for i := range m.lanes {
		l := &m.lanes[i]
		useful = useful || l.next == m.fetched
		if l.count == 0 && m.awaits(i, s) {
			offset = min(offset, l.next)
			needed = true
		}
	}
	// Skipping ahead only once the lanes here are full keeps seeks rare.
	if needed && (offset < m.fetched || !useful) {
		m.fetched = offset
	}
	return m.fetched, needed
}

// awaits reports whether the head waits for an empty lane.
func (m *Merger) awaits(index int, s Sample) bool {
	if m.head == nil {
		return true
	}
	l := &m.lanes[index]
	known := index > 0 && index <= m.writers
	return known && m.Ordered() && l.marks.From(l.next).At(s) < m.head.time
}

// Buffered returns the number and the size of the queued records.
func (m *Merger) Buffered() (count, bytes int) { return m.count, m.bytes }

// Position returns the offset before which all records are processed.
func (m *Merger) Position() int64 {
	position := int64(math.MaxInt64)
	for i := range m.lanes {
		position = min(position, m.lanes[i].position())
	}
	return position
}

// Progress returns what has been processed after Position, or nil if nothing has.
func (m *Merger) Progress() Progress {
	done := make(Progress, len(m.lanes)-1)
	for w := range done {
		done[w] = m.lanes[1+w].done
	}
	return done.Within(m.Position(), math.MaxInt64)
}
