package raft

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
)

// entry is a record in a test log.
type entry struct {
	Epoch kafka.LeaderEpoch
	Value string
}

// memoryLog is an in-memory log with a flushed prefix. Records before start are only in the
// snapshot.
type memoryLog struct {
	entries         []entry
	flushed         int
	start, snapshot int
}

func (l *memoryLog) Start() kafka.Offset { return kafka.Offset(l.start) }
func (l *memoryLog) End() kafka.Offset   { return kafka.Offset(len(l.entries)) }
func (l *memoryLog) Snapshot() Position  { return l.at(l.snapshot) }
func (l *memoryLog) Durable() Position   { return l.at(l.flushed) }

func (l *memoryLog) at(end int) Position {
	if end == 0 {
		return Position{}
	}
	return Position{l.entries[end-1].Epoch, kafka.Offset(end)}
}

func (l *memoryLog) EndOf(epoch kafka.LeaderEpoch) (kafka.LeaderEpoch, kafka.Offset) {
	for i := len(l.entries); i > l.start; i-- {
		if e := l.entries[i-1].Epoch; e <= epoch {
			return e, kafka.Offset(i)
		}
	}
	return kafka.NoLeaderEpoch, kafka.NoOffset
}

// machine is a node with its disk.
type machine struct {
	world *world
	self  Voter
	node  *Node // nil while it is down
	log   memoryLog
	// saved is the state on disk. saving holds the pending state writes, and held[i] the messages that
	// wait for saving[i].
	saved  State
	saving []State
	held   [][]Effect
	loss   Loss
	random counter
	wake   kafka.Instant
	// ahead is the offset of the machine's clock from the world's.
	ahead time.Duration
	// events is the event queue. The first one is being processed.
	events []Event
	// incoming holds the records of the response that is being processed.
	incoming []entry
	// role is the last role, epoch and leader added to the trace.
	role string
	// granted is the last vote that the machine has sent, for checkSent.
	granted State
}

// counter is a seeded Random.
type counter struct{ state uint64 }

func (c *counter) Uint64() uint64 {
	c.state = c.state*6364136223846793005 + 1442695040888963407
	return c.state >> 11
}

func (c *counter) Fork(string) env.Random { return &counter{c.Uint64()} }

// packet is a message in flight: a request, or a response if the response field is set.
type packet struct {
	from, to kafka.BrokerID
	request  Request
	tag      int
	response *Response
	records  []entry
	// abandoned is set if the requester has timed out or crashed. The request may still arrive.
	abandoned bool
}

func (p *packet) requester() kafka.BrokerID {
	if p.response != nil {
		return p.to
	}
	return p.from
}

// world simulates machines and the network between them. The test chooses every action.
type world struct {
	now      kafka.Instant
	machines []*machine
	// founders is the initial voter set.
	founders []Voter
	// late holds the packets that a fault has taken out of inFlight for later delivery.
	inFlight, late []*packet
	// pending holds, by tag, the delivered requests that await a response.
	pending     map[int]*packet
	tags        int
	partitioned map[[2]kafka.BrokerID]bool
	// onlySender, if not 0, is the only node whose requests are delivered.
	onlySender kafka.BrokerID
	// corrupted is the node that has lost state, or 0.
	corrupted kafka.BrokerID
	// shrunk is set once a removal may have left fewer than three voters.
	shrunk bool
	// fetchRecordsMax is the maximum number of records in a response.
	fetchRecordsMax int
	// leaders and committed are the history against which the invariants are checked.
	leaders   map[kafka.LeaderEpoch]kafka.BrokerID
	committed []entry
	violation string
	trace     []string
	// quiet disables the trace.
	quiet bool
	// transcript adds the messages to the trace. It is nil except in scripts.
	transcript *transcript
}

var testTiming = Timing{Election: time.Second, Fetch: 2 * time.Second, Backoff: time.Second,
	Retry: 20 * time.Millisecond}

func newWorld(voters, observers int, seed uint64) *world {
	w := &world{fetchRecordsMax: 100, pending: map[int]*packet{},
		partitioned: map[[2]kafka.BrokerID]bool{},
		leaders:     map[kafka.LeaderEpoch]kafka.BrokerID{}}
	for i := range voters + observers {
		w.machines = append(w.machines, &machine{world: w, self: Voter{ID: kafka.BrokerID(i + 1)},
			saved: StateOfNew(), random: counter{seed + uint64(i)*977}})
	}
	for _, m := range w.machines[:voters] {
		w.founders = append(w.founders, m.self)
	}
	for _, m := range w.machines {
		m.start()
	}
	w.trace = nil // omit the initial role changes: every node starts unattached
	return w
}

func (w *world) machine(id kafka.BrokerID) *machine { return w.machines[id-1] }

func (w *world) tracef(format string, args ...any) {
	if w.quiet {
		return
	}
	w.trace = append(w.trace, w.transcript.timestamp()+fmt.Sprintf(format, args...))
}

func (w *world) fail(format string, args ...any) {
	if w.violation == "" {
		w.violation = fmt.Sprintf(format, args...)
	}
}

// start boots a machine from its disk.
func (m *machine) start() {
	var sets []VoterSet
	for i, e := range m.log.entries {
		if voters := votersOf(e); voters != nil {
			sets = append(sets, VoterSet{kafka.Offset(i), voters})
		}
	}
	m.node = New(m.now(), Config{Self: m.self, Voters: m.world.founders, Sets: sets,
		Timing: testTiming, Log: &m.log, Random: &m.random, State: m.saved, Loss: m.loss})
	m.step(nil)
}

func (m *machine) now() kafka.Instant { return m.world.now.Plus(m.ahead) }

// skipToTimer advances a node's clock to its next timer.
func (m *machine) skipToTimer() {
	if m.node != nil && m.wake != kafka.Never {
		m.ahead += max(0, m.wake.Since(m.now()))
		m.step(nil)
	}
}

// crash stops a machine and discards its unflushed state.
func (m *machine) crash() {
	if m.node != nil && len(m.saving) == 0 {
		m.loss = m.node.Loss
	}
	for _, state := range m.saving {
		if state.Leader == m.self.ID && state.Epoch > m.saved.Epoch {
			delete(m.world.leaders, state.Epoch) // a sole voter's election has left no trace yet
		}
	}
	m.node, m.saving, m.held, m.events, m.role = nil, nil, nil, nil, ""
	m.log.entries = m.log.entries[:m.log.flushed]
	w := m.world
	w.inFlight = slices.DeleteFunc(w.inFlight, func(p *packet) bool {
		return p.response != nil && p.to == m.self.ID
	})
	for _, p := range slices.Concat(w.inFlight, w.late, slices.Collect(maps.Values(w.pending))) {
		p.abandoned = p.abandoned || p.requester() == m.self.ID
	}
	for tag := range w.tags + 1 { // iterate in tag order, not map order, to stay deterministic
		if p := w.pending[tag]; p != nil && p.to == m.self.ID {
			delete(w.pending, tag)
			w.drop(p)
		}
	}
}

// step delivers an event to the node and performs the effects.
func (m *machine) step(event Event) {
	m.events = append(m.events, event)
	if len(m.events) > 1 {
		return // step was called from an effect; the outer call will process the event
	}
	for ; len(m.events) > 0 && m.node != nil; m.events = m.events[1:] {
		m.execute(m.node.Step(m.now(), m.events[0]))
		if !m.world.quiet {
			m.noteRole()
		}
	}
	m.events = nil
	if m.node != nil {
		m.wake = m.node.Wake()
	}
}

// execute performs effects in order. A message waits for the last Save before it.
func (m *machine) execute(effects []Effect) {
	for _, effect := range effects {
		switch e := effect.(type) {
		case *Save:
			m.saving, m.held = append(m.saving, e.State), append(m.held, nil)
		case *Send, *Reply:
			if n := len(m.held); n > 0 {
				m.held[n-1] = append(m.held[n-1], effect)
			} else {
				m.send(effect)
			}
		case *Truncate:
			m.truncate(int(e.To))
		case *Store:
			m.store(e.Response)
		case *Install:
			m.install(int(e.Snapshot.End))
		case *Lead:
			m.lead(e.Epoch)
		case *AppendVoters:
			m.checkVoterChange(m.node.State().Epoch)
			m.append(votersText(e.Voters))
		case *Commit:
			m.commit(int(e.HighWatermark))
		}
	}
}

// completeWrite completes one disk operation, a state save or a log flush, and reports whether
// there was one.
func (m *machine) completeWrite() bool {
	if m.node == nil {
		return false
	}
	if len(m.saving) > 0 {
		held := m.held[0]
		m.saved, m.saving, m.held = m.saving[0], m.saving[1:], m.held[1:]
		for _, effect := range held {
			m.send(effect)
		}
		return true
	}
	if m.log.flushed < len(m.log.entries) {
		m.log.flushed = len(m.log.entries)
		m.step(Flushed{})
		return true
	}
	return false
}

// takeSnapshot replaces the committed records with a snapshot.
func (m *machine) takeSnapshot() {
	if m.node != nil && int(m.node.HighWatermark()) > m.log.snapshot {
		m.log.snapshot = min(int(m.node.HighWatermark()), m.log.flushed)
		m.log.start = m.log.snapshot
	}
}

// install installs the leader's snapshot and its voter set.
func (m *machine) install(end int) {
	m.world.tracef("%d installs the snapshot that ends at offset %d", m.self.ID, end)
	m.log = memoryLog{slices.Clone(m.world.committed[:end]), end, end, end}
	if !m.isStatic() || len(m.node.Sets) > 0 {
		voters, _ := m.loggedVoters()
		m.step(&VotersAppended{kafka.Offset(end - 1), voters})
	}
	m.step(Flushed{})
}

func (m *machine) truncate(to int) {
	m.world.tracef("%d truncates its log to offset %d", m.self.ID, to)
	if to < len(m.log.entries) {
		m.log.entries = slices.Clone(m.log.entries[:to])
	}
	m.log.flushed = min(m.log.flushed, to)
	m.step(Flushed{})
}

func (m *machine) send(effect Effect) {
	w := m.world
	switch e := effect.(type) {
	case *Send:
		if q, ok := e.Request.(*Vote); ok {
			q.Static = m.isStatic()
		}
		w.tags++
		w.inFlight = append(w.inFlight,
			&packet{from: m.self.ID, to: e.To, request: e.Request, tag: w.tags})
	case *Reply:
		request := w.pending[e.Tag]
		delete(w.pending, e.Tag)
		if request == nil { // only the reply to a voter change has no request packet
			w.tracef("%d responds to the voter change: %v", m.self.ID, e.Response.Code)
			return
		}
		reply := &packet{from: m.self.ID, to: request.from, request: request.request, tag: e.Tag,
			response: e.Response, abandoned: request.abandoned}
		if q, ok := request.request.(*Fetch); ok && e.Response.Code == kafka.None &&
			e.Response.Diverging == nil {
			from := min(int(q.Last.End), len(m.log.entries))
			reply.records = slices.Clone(m.log.entries[from:min(from+w.fetchRecordsMax, len(m.log.entries))])
		}
		w.inFlight = append(w.inFlight, reply)
	}
	m.checkSent(w.inFlight[len(w.inFlight)-1])
}

// deliver delivers a packet.
func (w *world) deliver(p *packet) {
	w.inFlight = without(w.inFlight, p)
	to := w.machine(p.to)
	switch {
	case w.partitioned[[2]kafka.BrokerID{p.from, p.to}] || to.node == nil ||
		p.response == nil && w.onlySender != 0 && w.onlySender != p.from:
		w.transcript.add(p, false)
		w.drop(p)
	case p.response == nil:
		w.transcript.add(p, true)
		w.pending[p.tag] = p
		to.step(&RequestReceived{Request: p.request, Tag: p.tag})
	case p.abandoned:
		w.transcript.add(p, false)
	default:
		w.transcript.add(p, true)
		response := *p.response
		response.Batches = nil
		if q, ok := p.request.(*Fetch); ok {
			for i, r := range p.records {
				response.Batches = append(response.Batches,
					Position{r.Epoch, q.Last.End + kafka.Offset(i+1)})
			}
			to.incoming = p.records
		}
		to.step(&ResponseReceived{From: p.from, Request: p.request, Response: &response})
	}
}

// drop drops a packet and fails the request at its sender.
func (w *world) drop(p *packet) {
	w.inFlight = without(w.inFlight, p)
	if p.abandoned {
		return
	}
	if p.response == nil {
		w.machine(p.from).step(&Failed{To: p.to, Request: p.request,
			Refused: w.machine(p.to).node == nil})
	} else {
		w.machine(p.to).step(&Failed{To: p.from, Request: p.request,
			Refused: w.machine(p.from).node == nil})
	}
}

func (m *machine) store(a *Response) {
	for _, e := range m.incoming[:len(a.Batches)] {
		m.log.entries = append(slices.Clone(m.log.entries), e)
		if voters := votersOf(e); voters != nil {
			m.step(&VotersAppended{m.log.End() - 1, voters})
		}
	}
}

// votersText encodes a voter set as a record, and votersOf decodes it.
func votersText(voters []Voter) string {
	text := "voters"
	for _, v := range voters {
		text += fmt.Sprint(":", v.ID)
	}
	return text
}

func votersOf(e entry) []Voter {
	var voters []Voter
	if names, ok := strings.CutPrefix(e.Value, "voters:"); ok {
		for name := range strings.SplitSeq(names, ":") {
			id, _ := strconv.Atoi(name) // cannot fail: votersText wrote the number
			voters = append(voters, Voter{ID: kafka.BrokerID(id)})
		}
	}
	return voters
}

func (m *machine) lead(epoch kafka.LeaderEpoch) {
	w := m.world
	if other, led := w.leaders[epoch]; led && other != m.self.ID {
		w.fail("R-ElectionSafety: %d and %d lead epoch %d", other, m.self.ID, epoch)
	}
	w.leaders[epoch] = m.self.ID
	// A delayed vote can elect a node whose epoch has already been superseded.
	superseded := slices.ContainsFunc(w.committed, func(e entry) bool { return e.Epoch > epoch })
	for i, e := range w.committed {
		if !superseded && (i >= len(m.log.entries) || m.log.entries[i] != e) {
			w.fail("R-LeaderCompleteness: %d leads epoch %d without the committed record %d", m.self.ID,
				epoch, i)
			break
		}
	}
	m.propose("LeaderChange")
}

// propose appends a record if the node is the leader, and reports whether it did.
func (m *machine) propose(value string) bool {
	if m.node == nil || m.node.Role() != Leader {
		return false
	}
	m.append(value)
	return true
}

// append appends a record as the leader.
func (m *machine) append(value string) {
	e := entry{m.node.State().Epoch, value}
	m.log.entries = append(slices.Clone(m.log.entries), e)
	if voters := votersOf(e); voters != nil {
		m.step(&VotersAppended{m.log.End() - 1, voters})
	}
	m.step(Appended{e.Epoch})
}

func (m *machine) commit(to int) {
	w := m.world
	if to > len(m.log.entries) {
		w.fail("the high watermark %d of %d is beyond its log", to, m.self.ID)
		return
	}
	for i, e := range m.log.entries[:to] {
		if i < len(w.committed) && w.committed[i] != e {
			w.fail("R-StateMachineSafety: at %d there was %v, and %d has %v", i, w.committed[i],
				m.self.ID, e)
			return
		}
	}
	if to > len(w.committed) {
		w.tracef("%d advances the high watermark to %d", m.self.ID, to)
		w.committed = slices.Clone(m.log.entries[:to])
	}
}

// advance advances time to the next timer of any node, or to limit.
func (w *world) advance(limit kafka.Instant) {
	next := limit
	for _, m := range w.machines {
		if m.node != nil && m.wake != kafka.Never {
			next = min(next, m.wake.Plus(-m.ahead))
		}
	}
	w.now = max(w.now, next)
	for _, m := range w.machines {
		if m.node != nil && m.wake <= m.now() {
			m.step(nil)
		}
	}
}

// settle runs the simulation for a duration, without delays or reordering.
func (w *world) settle(duration time.Duration) {
	for until := w.now.Plus(duration); w.now < until && w.violation == ""; {
		w.runOnce(until)
	}
}

// runOnce performs the next pending action, or advances time if there is none.
func (w *world) runOnce(limit kafka.Instant) {
	for _, m := range w.machines {
		if m.completeWrite() {
			return
		}
	}
	if len(w.inFlight) > 0 {
		w.deliver(w.inFlight[0])
	} else {
		w.advance(limit)
	}
}

// String returns the machines' states and the trace so far.
func (w *world) String() string {
	var b strings.Builder
	for _, m := range w.machines {
		if m.node == nil {
			fmt.Fprintf(&b, "%d down\n", m.self.ID)
			continue
		}
		s := m.node.State()
		fmt.Fprintf(&b, "%d %v epoch=%d leader=%d end=%d hw=%d\n", m.self.ID, m.node.Role(), s.Epoch,
			s.Leader, m.log.End(), m.node.HighWatermark())
	}
	return b.String() + strings.Join(w.trace, "\n")
}
