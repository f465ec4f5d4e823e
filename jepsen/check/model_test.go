package check

import (
	"math/rand/v2"
	"slices"

	"odradek/core/kafka"
	"pgregory.net/rapid"
)

// chooser makes the model's random choices. rapidChooser lets the rapid library shrink a failing
// case; seeded is faster.
type chooser interface {
	choose(n int) int // 0 <= x < n
}

type seeded struct{ *rand.Rand }

func newSeeded(seed uint64) seeded { return seeded{rand.New(rand.NewPCG(seed, 1))} }

func (s seeded) choose(n int) int { return s.IntN(n) }

type rapidChooser struct{ t *rapid.T }

func (d rapidChooser) choose(n int) int { return rapid.IntRange(0, n-1).Draw(d.t, "choice") }

// model is a correct partition whose clients use an unreliable network. It records a legal history.
type model struct {
	chooser
	h         History
	now       Event
	log       []entry
	highs     []int // all high watermarks so far, the current one last
	starts    []int // all log start offsets so far, the current one last
	inFlight  []*flight
	abandoned []*flight // requests that the client stopped waiting for, but that may still take effect
	lastHigh  map[int]int
	newest    map[kafka.ProducerID]Event
	settings  settings
}

// settings configure a model run.
type settings struct {
	operations int
	processes  int
	kinds      []string // produce, fetch, end, start or delete
	staleFetch bool
	plain      bool // acks=all without idempotence, sent once
	noCrashes  bool
	// compacted gives records keys and enables compaction. For tombstonesStay, see Rules.
	compacted, tombstonesStay bool
}

// entry is a record in the model's log.
type entry struct {
	hash    Hash
	produce int // index in h.Produces
	index   int // index in the batch
	// dropped is set if compaction removed the record.
	dropped bool
}

// flight is an operation in flight.
type flight struct {
	kind     string
	index    int // index in the history's slice for this kind
	process  int
	sends    int // attempts that have not arrived yet
	base     int // offset at which the batch was last appended, or -1
	rejected bool
	done     bool // the read or deletion has taken effect
}

func defaultSettings() settings {
	return settings{operations: 30, processes: 4,
		kinds: []string{"produce", "produce", "produce", "fetch", "fetch", "end", "start", "delete"}}
}

func (m *model) high() int  { return m.highs[len(m.highs)-1] }
func (m *model) start() int { return m.starts[len(m.starts)-1] }

// legalHistory runs the model and returns its history.
func legalHistory(c chooser, s settings) *History {
	m := &model{chooser: c, settings: s, highs: []int{0}, starts: []int{0}, lastHigh: map[int]int{},
		newest: map[kafka.ProducerID]Event{}}
	m.h.Rules = Rules{StaleFetch: s.staleFetch, Compacted: s.compacted,
		TombstonesStay: s.tombstonesStay}
	for started := 0; started < s.operations; {
		switch m.choose(8) {
		case 0, 1, 2:
			if m.begin() {
				started++
			}
		case 3, 4, 5:
			m.advance()
		case 6:
			m.commit()
		case 7:
			m.injectFault()
			m.compact()
		}
	}
	for range 3 * len(m.inFlight) {
		m.advance()
		m.commit()
	}
	m.commit()
	m.scan()
	return &m.h
}

func (m *model) tick() Event {
	m.now++
	return m.now
}

// begin starts an operation on a random process. It returns false if the process is busy.
func (m *model) begin() bool {
	process := m.choose(m.settings.processes)
	for _, f := range m.inFlight {
		if f.process == process {
			return false
		}
	}
	f := &flight{kind: m.settings.kinds[m.choose(len(m.settings.kinds))], process: process, base: -1}
	operation := Operation{ID: int(m.now) + 1, Process: process, Call: m.tick(), Return: Never}
	switch f.kind {
	case "produce":
		m.beginProduce(f, operation)
	case "fetch":
		f.index = len(m.h.Fetches)
		m.h.Fetches = append(m.h.Fetches, Fetch{Operation: operation})
	case "end", "start":
		f.index = len(m.h.Lists)
		m.h.Lists = append(m.h.Lists, ListOffsets{Operation: operation, Earliest: f.kind == "start"})
	case "delete":
		f.index = len(m.h.Deletes)
		m.h.Deletes = append(m.h.Deletes, DeleteRecords{Operation: operation,
			Before: kafka.Offset(m.choose(m.high()+2) - 1)})
	}
	m.inFlight = append(m.inFlight, f)
	return true
}

func (m *model) beginProduce(f *flight, operation Operation) {
	p := Produce{Operation: operation, Acks: AcksAll, Base: kafka.NoOffset, Sends: 1,
		ProducerID: kafka.NoProducerID}
	for i := range 1 + m.choose(3) {
		p.Records = append(p.Records, Hash(100*operation.ID+i))
		m.giveKey(&p)
	}
	if !m.settings.plain {
		p.Acks = []int16{AcksAll, AcksAll, AcksAll, AcksLeader, AcksNone}[m.choose(5)]
		p.Sends = 1 + m.choose(2)
		if p.Acks == AcksAll && m.choose(2) == 0 {
			p.ProducerID = kafka.ProducerID(f.process)
			m.newest[p.ProducerID] = p.Call
		}
	}
	f.index, f.sends = len(m.h.Produces), p.Sends
	m.h.Produces = append(m.h.Produces, p)
}

// advance lets an operation take effect or return.
func (m *model) advance() {
	if len(m.inFlight) == 0 {
		return
	}
	i := m.choose(len(m.inFlight))
	f := m.inFlight[i]
	finished := false
	switch f.kind {
	case "produce":
		finished = m.advanceProduce(f)
	case "fetch":
		finished = m.advanceFetch(f)
	case "end", "start":
		finished = m.advanceList(f)
	case "delete":
		finished = m.advanceDelete(f)
	}
	if finished {
		m.inFlight = slices.Delete(m.inFlight, i, i+1)
	}
}

func (m *model) advanceProduce(f *flight) (finished bool) {
	p := &m.h.Produces[f.index]
	respond := func(outcome Outcome) bool {
		p.Return, p.Outcome = m.tick(), outcome
		if outcome != Failed && f.sends > 0 {
			m.abandoned = append(m.abandoned, f)
		}
		return true
	}
	committed := f.base >= 0 && f.base+len(p.Records) <= m.high()
	switch choice := m.choose(8); {
	case choice < 4 && f.sends > 0 && !f.rejected:
		m.arrive(f)
	case f.base < 0 && f.sends == p.Sends && choice == 4:
		return respond(Failed) // every attempt was rejected
	case choice == 5:
		return respond(Unknown)
	case p.Acks == AcksNone:
		return respond(OK)
	case p.Acks == AcksLeader && f.base >= 0, committed:
		p.Base = kafka.Offset(f.base)
		return respond(OK)
	}
	return false
}

// arrive delivers one attempt of a produce. It appends the batch unless idempotence prevents that.
func (m *model) arrive(f *flight) {
	p := &m.h.Produces[f.index]
	f.sends--
	if p.Idempotent() {
		for at, e := range m.log {
			if e.produce == f.index {
				f.base = at
				return
			}
			if other := &m.h.Produces[e.produce]; other.ProducerID == p.ProducerID &&
				other.Call > p.Call {
				return // a later batch of this producer is in the log, so the sequence number is rejected
			}
		}
		if m.newest[p.ProducerID] > p.Call {
			return
		}
	}
	f.base = len(m.log)
	for i, hash := range p.Records {
		m.log = append(m.log, entry{hash: hash, produce: f.index, index: i})
	}
}

func (m *model) advanceFetch(f *flight) bool {
	fetch := &m.h.Fetches[f.index]
	if f.done {
		fetch.Return = m.tick()
		return true
	}
	f.done = true
	high, start := m.high(), m.start()
	if m.settings.staleFetch {
		high = m.highs[m.choose(len(m.highs))]
		start = m.starts[m.choose(len(m.starts))]
		if high < m.lastHigh[f.process] || start > high {
			f.done = false
			return false
		}
	}
	m.lastHigh[f.process] = max(high, m.lastHigh[f.process])
	fetch.Outcome = OK
	fetch.Offset = kafka.Offset(start + m.choose(high-start+1))
	fetch.HighWatermark, fetch.LogStart = kafka.Offset(high), kafka.Offset(start)
	at := int(fetch.Offset)
	if at < high && m.choose(2) == 0 {
		at -= m.log[at].index // return the whole batch, as a broker does
	}
	wanted := m.choose(8)
	for ; at < high && (wanted > 0 || m.log[at].index > 0); at++ {
		if m.log[at].dropped {
			continue
		}
		fetch.Records = append(fetch.Records, Record{kafka.Offset(at), m.log[at].hash})
		wanted--
	}
	return false
}

func (m *model) advanceList(f *flight) bool {
	list := &m.h.Lists[f.index]
	if f.done {
		list.Return, list.Outcome = m.tick(), OK
		return true
	}
	f.done = true
	list.Offset = kafka.Offset(m.high())
	if list.Earliest {
		list.Offset = kafka.Offset(m.start())
	} else {
		m.lastHigh[f.process] = max(m.high(), m.lastHigh[f.process])
	}
	return false
}

func (m *model) advanceDelete(f *flight) bool {
	d := &m.h.Deletes[f.index]
	switch {
	case !f.done && m.choose(3) == 0:
		d.Return = m.tick()
		m.abandoned = append(m.abandoned, f)
		return true
	case !f.done:
		m.delete(f)
		return false
	}
	d.Return, d.Outcome = m.tick(), OK
	return true
}

func (m *model) delete(f *flight) {
	d := &m.h.Deletes[f.index]
	f.done = true
	before := int(d.Before)
	if before < 0 {
		before = m.high()
	}
	m.starts = append(m.starts, max(m.start(), before))
	d.LogStart = kafka.Offset(m.start())
}

func (m *model) commit() {
	if m.high() < len(m.log) {
		m.highs = append(m.highs, len(m.log))
	}
}

// injectFault delivers an abandoned request late, or simulates a crash that loses uncommitted
// records.
func (m *model) injectFault() {
	if len(m.abandoned) > 0 && m.choose(2) == 0 {
		f := m.abandoned[m.choose(len(m.abandoned))]
		switch {
		case f.kind == "produce" && f.sends > 0:
			m.arrive(f)
		case f.kind == "delete" && !f.done:
			m.delete(f)
		}
		return
	}
	if m.settings.noCrashes || m.choose(3) > 0 {
		return
	}
	keep := m.high() + m.choose(len(m.log)-m.high()+1)
	for keep < len(m.log) && keep > m.high() && m.log[keep].index > 0 {
		keep--
	}
	m.log = m.log[:keep]
	for _, f := range m.inFlight {
		if f.kind == "produce" && f.base >= keep {
			f.base = -1
			f.rejected = f.sends == 0
		}
	}
}

func (m *model) scan() {
	s := Scan{Operation: Operation{ID: 9999, Process: 99, Call: m.tick(), Outcome: OK},
		LogStart: kafka.Offset(m.start()), End: kafka.Offset(m.high())}
	for at := m.start(); at < m.high(); at++ {
		if !m.log[at].dropped {
			s.Records = append(s.Records, Record{kafka.Offset(at), m.log[at].hash})
		}
	}
	m.scanBatches(&s)
	s.Return = m.tick()
	m.h.Scans = append(m.h.Scans, s)
}
