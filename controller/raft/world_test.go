package raft

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
)

// entry is a record of a log of the tests.
type entry struct {
	Epoch kafka.LeaderEpoch
	Value string
}

// memoryLog is a log whose first records are on disk. Of those before start only the snapshot is
// left.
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
	// saved is what is on disk, saving what is on its way there; what must wait for it is held.
	saved  State
	saving []State
	held   [][]Effect
	loss   Loss
	random counter
	wake   kafka.Instant
	// ahead is how far its clock is ahead of the world's.
	ahead time.Duration
	// events have not been told yet, but for the first.
	events []Event
	// incoming are the records of the answer that is being taken in.
	incoming []entry
	// role is the last role, epoch and leader added to the story.
	role string
}

// counter is a Random that the seed of a test decides.
type counter struct{ state uint64 }

func (c *counter) Uint64() uint64 {
	c.state = c.state*6364136223846793005 + 1442695040888963407
	return c.state >> 11
}

func (c *counter) Fork(string) env.Random { return &counter{c.Uint64()} }

// packet is a message under way: a request, or with answer set the answer to one.
type packet struct {
	from, to kafka.BrokerID
	request  Request
	tag      int
	answer   *Answer
	records  []entry
}

// world is some machines, and the messages between them. Everything that happens is an action that
// somebody picks.
type world struct {
	now      kafka.Instant
	machines []*machine
	flight   []*packet
	// asked are the requests that were delivered and have no answer, by tag.
	asked map[int]*packet
	tags  int
	cut   map[[2]kafka.BrokerID]bool
	// speaker, if it is not 0, is the only one whose requests arrive.
	speaker kafka.BrokerID
	// static rules out changes of the voters.
	static bool
	// most is how many records an answer has at most.
	most int
	// leaders and committed are what the invariants are checked against.
	leaders   map[kafka.LeaderEpoch]kafka.BrokerID
	committed []entry
	broken    string
	story     []string
	// transcript adds the messages to the story. It is nil except in scripts.
	transcript *transcript
}

var testTiming = Timing{Election: time.Second, Fetch: 2 * time.Second, Backoff: time.Second,
	Retry: 20 * time.Millisecond}

func newWorld(voters, observers int, seed uint64) *world {
	w := &world{most: 100, asked: map[int]*packet{}, cut: map[[2]kafka.BrokerID]bool{},
		leaders: map[kafka.LeaderEpoch]kafka.BrokerID{}}
	for i := range voters + observers {
		w.machines = append(w.machines, &machine{world: w, self: Voter{ID: kafka.BrokerID(i + 1)},
			saved: StateOfNew(), random: counter{seed + uint64(i)*977}})
	}
	for _, m := range w.machines {
		m.start(voters)
	}
	w.story = nil // every node starts unattached
	return w
}

func (w *world) machine(id kafka.BrokerID) *machine { return w.machines[id-1] }

func (w *world) tell(format string, args ...any) {
	w.story = append(w.story, w.transcript.timestamp()+fmt.Sprintf(format, args...))
}

func (w *world) fail(format string, args ...any) {
	if w.broken == "" {
		w.broken = fmt.Sprintf(format, args...)
	}
}

// start boots a machine with what is on its disk.
func (m *machine) start(voters int) {
	var all []Voter
	for _, other := range m.world.machines[:voters] {
		all = append(all, other.self)
	}
	var sets []VoterSet
	for i, e := range m.log.entries {
		if voters := votersOf(e); voters != nil {
			sets = append(sets, VoterSet{kafka.Offset(i), voters})
		}
	}
	m.node = New(m.now(), Config{Self: m.self, Voters: all, Sets: sets, Timing: testTiming,
		Log: &m.log, Random: &m.random, State: m.saved, Loss: m.loss})
	m.step(nil)
}

func (m *machine) now() kafka.Instant { return m.world.now.Plus(m.ahead) }

// skip has a node's clock go ahead to when it has something to do.
func (m *machine) skip() {
	if m.node != nil && m.wake != kafka.Never {
		m.ahead += max(0, m.wake.Since(m.now()))
		m.step(nil)
	}
}

// crash takes everything that is not on disk.
func (m *machine) crash() {
	if m.node != nil && len(m.saving) == 0 {
		m.loss = m.node.Loss
	}
	m.node, m.saving, m.held, m.events, m.role = nil, nil, nil, nil, ""
	m.log.entries = m.log.entries[:m.log.flushed]
	w := m.world
	w.flight = slices.DeleteFunc(w.flight, func(p *packet) bool {
		return p.answer != nil && p.to == m.self.ID
	})
	for tag := range w.tags + 1 { // in order, so that a seed replays
		if p := w.asked[tag]; p != nil && p.to == m.self.ID {
			delete(w.asked, tag)
			w.lose(p)
		}
	}
}

// step gives a node an event, and does what it wants.
func (m *machine) step(event Event) {
	m.events = append(m.events, event)
	if len(m.events) > 1 {
		return // it comes from an effect, and has its turn behind that
	}
	for ; len(m.events) > 0 && m.node != nil; m.events = m.events[1:] {
		m.carryOut(m.node.Step(m.now(), m.events[0]))
		m.noteRole()
	}
	m.events = nil
	if m.node != nil {
		m.wake = m.node.Wake()
	}
}

// carryOut does effects in order. What is sent waits for the last Save before it.
func (m *machine) carryOut(effects []Effect) {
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
			m.store(e.Answer)
		case *Install:
			m.install(&m.world.machine(e.Leader).log, int(e.Snapshot.End))
		case *Lead:
			m.lead(e.Epoch)
		case *AppendVoters:
			m.append(votersText(e.Voters))
		case *Commit:
			m.commit(int(e.HighWatermark))
		}
	}
}

// disk finishes what the disk does: saves one state, or flushes the log.
func (m *machine) disk() bool {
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

// takeSnapshot replaces what is committed by a snapshot.
func (m *machine) takeSnapshot() {
	if m.node != nil && int(m.node.HighWatermark()) > m.log.snapshot {
		m.log.snapshot = min(int(m.node.HighWatermark()), m.log.flushed)
		m.log.start = m.log.snapshot
	}
}

// install takes over the leader's snapshot, with the voters that it has.
func (m *machine) install(from *memoryLog, end int) {
	m.world.tell("%d installs the snapshot that ends at offset %d", m.self.ID, end)
	m.log = memoryLog{slices.Clone(from.entries[:end]), end, end, end}
	for i := end - 1; i >= 0; i-- {
		if voters := votersOf(m.log.entries[i]); voters != nil {
			m.step(&VotersAppended{kafka.Offset(i), voters})
			break
		}
	}
	m.step(Flushed{})
}

func (m *machine) truncate(to int) {
	m.world.tell("%d truncates its log to offset %d", m.self.ID, to)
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
		w.tags++
		w.flight = append(w.flight, &packet{from: m.self.ID, to: e.To, request: e.Request, tag: w.tags})
	case *Reply:
		asked := w.asked[e.Tag]
		delete(w.asked, e.Tag)
		if asked == nil { // a change of voters
			w.tell("%d responds to the voter change: %v", m.self.ID, e.Answer.Code)
			return
		}
		back := &packet{from: m.self.ID, to: asked.from, request: asked.request, tag: e.Tag,
			answer: e.Answer}
		if q, ok := asked.request.(*Fetch); ok && e.Answer.Code == kafka.None &&
			e.Answer.Diverging == nil {
			from := min(int(q.Last.End), len(m.log.entries))
			back.records = slices.Clone(m.log.entries[from:min(from+w.most, len(m.log.entries))])
		}
		w.flight = append(w.flight, back)
	}
}

// deliver hands over a packet.
func (w *world) deliver(p *packet) {
	w.flight = slices.DeleteFunc(w.flight, func(other *packet) bool { return other == p })
	to := w.machine(p.to)
	switch {
	case w.cut[[2]kafka.BrokerID{p.from, p.to}] || to.node == nil ||
		p.answer == nil && w.speaker != 0 && w.speaker != p.from:
		w.transcript.add(p, false)
		w.lose(p)
	case p.answer == nil:
		w.transcript.add(p, true)
		w.asked[p.tag] = p
		to.step(&Asked{Request: p.request, Tag: p.tag})
	default:
		w.transcript.add(p, true)
		answer := *p.answer
		answer.Batches = nil
		if q, ok := p.request.(*Fetch); ok {
			for i, r := range p.records {
				answer.Batches = append(answer.Batches,
					Position{r.Epoch, q.Last.End + kafka.Offset(i+1)})
			}
			to.incoming = p.records
		}
		to.step(&Answered{From: p.from, Request: p.request, Answer: &answer})
	}
}

// lose has a packet vanish: whoever has asked learns that there is no answer.
func (w *world) lose(p *packet) {
	w.flight = slices.DeleteFunc(w.flight, func(other *packet) bool { return other == p })
	if p.answer == nil {
		w.machine(p.from).step(&Failed{To: p.to, Request: p.request,
			Refused: w.machine(p.to).node == nil})
	} else {
		w.machine(p.to).step(&Failed{To: p.from, Request: p.request,
			Refused: w.machine(p.from).node == nil})
	}
}

func (m *machine) store(a *Answer) {
	for _, e := range m.incoming[:len(a.Batches)] {
		m.log.entries = append(slices.Clone(m.log.entries), e)
		if voters := votersOf(e); voters != nil {
			m.step(&VotersAppended{m.log.End() - 1, voters})
		}
	}
}

// votersText and votersOf write a set of voters as a record, and read it.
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
		for _, name := range strings.Split(names, ":") {
			var v Voter
			_, _ = fmt.Sscan(name, &v.ID) // votersText wrote it
			voters = append(voters, v)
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
	for i, e := range w.committed {
		if i >= len(m.log.entries) || m.log.entries[i] != e {
			w.fail("R-LeaderCompleteness: %d leads epoch %d without the committed record %d", m.self.ID,
				epoch, i)
			break
		}
	}
	m.propose("LeaderChange")
}

// propose appends a record if the machine leads.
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
		w.tell("%d advances the high watermark to %d", m.self.ID, to)
		w.committed = slices.Clone(m.log.entries[:to])
	}
}

// pass lets time go on to the next moment at which a node has something to do, or to the limit.
func (w *world) pass(limit kafka.Instant) {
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

// settle lets everything happen at once, in order, for a time.
func (w *world) settle(lasts time.Duration) {
	for until := w.now.Plus(lasts); w.now < until && w.broken == ""; {
		w.once(until)
	}
}

// once has the next thing happen, or time pass if there is none.
func (w *world) once(limit kafka.Instant) {
	for _, m := range w.machines {
		if m.disk() {
			return
		}
	}
	if len(w.flight) > 0 {
		w.deliver(w.flight[0])
	} else {
		w.pass(limit)
	}
}

// String tells the machines and the story so far.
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
	return b.String() + strings.Join(w.story, "\n")
}
