package jepsen

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"odradek/jepsen/history"
)

// The history.edn of Jepsen's and Maelstrom's Kafka workloads is converted to events in three
// steps: edn_syntax.go parses EDN as Clojure prints it, edn_entries.go extracts Jepsen's
// operations, and this file maps them to events. docs/lab/histories.md lists the differences from
// Jepsen. Maelstrom calls a run valid even if no poll has returned a record. That never passes
// here.

// ednSizeMax limits the entries plus the records of a history, all of which are held in memory.
const ednSizeMax = 30_000_000

// detectEDN reports whether a file that begins with prefix is EDN rather than JSON Lines.
func detectEDN(prefix []byte) bool {
	const opening = `^\x{FEFF}?[\s,]*([\[(][\s,]*)?(;|#_|[\])]|(#[\w./-]+\s*)?\{[\s,]*:)`
	return regexp.MustCompile(opening).Match(prefix)
}

// readEDN calls visit for each event of a Jepsen history, and stops at the first error. An
// operation becomes one send for each record, and one poll for each key that returned records.
// Polls are checked at read_committed, and nemesis entries become faults.
func readEDN(in io.Reader, visit func(history.Event) error) error {
	c := ednConverter{
		visit:       visit,
		inFlight:    map[string]*ednEntry{},
		doubtful:    map[keyedValue]bool{},
		positions:   map[string]map[string]int64{},
		completions: map[*ednEntry][]history.Event{},
		faults:      map[string][]int64{},
	}
	p := ednParser{in: bufio.NewReaderSize(in, 64<<10), line: 1}
	err := p.each(c.add)
	isTruncated := errors.Is(err, io.ErrUnexpectedEOF)
	if err != nil && !isTruncated {
		return &history.LineError{Line: p.line, Err: err}
	}
	c.findDoubtful()
	c.findPolled()
	c.emit(&ednEntry{line: 1},
		history.Event{Type: history.Topic, Rules: history.Rules{Consumed: true}})
	for i := 0; i < len(c.entries) && c.err == nil; i++ {
		c.convert(c.entries[i])
		c.entries[i] = nil
	}
	if isTruncated {
		c.incomplete(&ednEntry{line: p.line}, "the file ends within an entry")
	}
	return c.err
}

type keyedValue struct{ key, value string }

type ednConverter struct {
	visit func(history.Event) error
	err   error

	entries  []*ednEntry
	size     int
	inFlight map[string]*ednEntry
	// nemesis is the nemesis entry that awaits its completion.
	nemesis *ednEntry
	// subscribes is set if any consumer is in a group, where a rebalance may move its position.
	subscribes bool
	// doubtful holds the sends of :info operations, and whether a poll returned them.
	doubtful map[keyedValue]bool

	// positions holds the next offset of each process for each key, where it is known.
	positions   map[string]map[string]int64
	completions map[*ednEntry][]history.Event
	// faults holds the IDs of the active faults, by the :f that ends them.
	faults map[string][]int64
	lastID int64
}

// add parses an entry and pairs it with its invocation.
func (c *ednConverter) add(f ednForm, line int) error {
	e, err := parseEntry(f, line)
	if err != nil {
		return err
	}
	c.size++
	for _, s := range e.steps {
		c.size += len(s.records)
	}
	c.subscribes = c.subscribes || e.f == "subscribe"
	switch call := c.inFlight[e.process]; {
	case c.size > ednSizeMax:
		return fmt.Errorf("the history exceeds %d entries and records", ednSizeMax)
	case e.isNemesis() && c.nemesis != nil && c.nemesis.f == e.f:
		c.nemesis.other = e
		c.nemesis = nil
		return nil
	case e.isNemesis():
		c.nemesis = e
	case e.kind == history.Invoke && call != nil:
		return fmt.Errorf("process %.40s has not completed its operation of line %d",
			e.process, call.line)
	case e.kind == history.Invoke:
		c.inFlight[e.process] = e
	case call == nil:
		return fmt.Errorf("process %.40s completes an operation that it did not invoke", e.process)
	default:
		delete(c.inFlight, e.process)
		err = call.complete(e)
	}
	c.entries = append(c.entries, e)
	return err
}

// findDoubtful sets the keys of c.doubtful. It leaves out a value that another operation may have
// sent, because a poll of it proves nothing about either.
func (c *ednConverter) findDoubtful() {
	senders := map[keyedValue]*ednEntry{}
	for _, e := range c.entries {
		for _, s := range e.steps {
			if s.isSend && e.kind == history.Info {
				senders[s.sent()] = e
				c.doubtful[s.sent()] = false
			}
		}
	}
	for _, e := range c.entries {
		isOutcome := e.other == nil // a completion, or an invocation without one
		for _, s := range e.steps {
			if s.isSend && isOutcome && e.kind != history.Fail && senders[s.sent()] != e {
				delete(c.doubtful, s.sent())
			}
		}
	}
}

func (c *ednConverter) findPolled() {
	for _, e := range c.entries {
		for _, s := range e.steps {
			for _, record := range s.records {
				name := keyedValue{s.key, record.Value}
				if _, isDoubtful := c.doubtful[name]; isDoubtful && !s.isSend {
					c.doubtful[name] = true
				}
			}
		}
	}
}

func (c *ednConverter) emit(at *ednEntry, event history.Event) {
	if c.err != nil {
		return
	}
	event.Line = at.line
	event.Time = at.time
	if !at.isNemesis() {
		event.Process = at.process
	}
	c.err = c.visit(event)
}

func (c *ednConverter) incomplete(at *ednEntry, reason string) {
	c.emit(at, history.Event{Type: history.Incomplete, Text: reason})
}

func (c *ednConverter) convert(e *ednEntry) {
	if e.isNemesis() {
		c.convertFault(e)
		return
	}
	if e.kind != history.Invoke {
		for _, event := range c.completions[e] {
			c.emit(e, event)
		}
		delete(c.completions, e)
		return
	}
	if e.other == nil {
		c.incomplete(e, "the operation has no completion, but Jepsen records one for each")
		e.other = &ednEntry{kind: history.Info, steps: e.sends()}
	}
	switch {
	case e.f == "send" || e.f == "poll" || e.f == "txn":
		c.convertSteps(e, e.other)
	case e.other.kind == history.Fail, e.f == "debug-topic-partitions":
	case e.f == "assign":
		c.assign(e)
	case e.f == "subscribe" || e.f == "crash":
		delete(c.positions, e.process)
	default:
		c.incomplete(e, fmt.Sprintf("the operation :%.40s is not supported", e.f))
	}
}

// assign keeps the positions of the keys that stay assigned.
func (c *ednConverter) assign(call *ednEntry) {
	positions := map[string]int64{}
	for _, key := range call.keys {
		position, known := c.positions[call.process][key]
		if call.rewinds {
			position = 0
			known = call.other.kind == history.OK
		}
		if known {
			positions[key] = position
		}
	}
	c.positions[call.process] = positions
}

// convertSteps emits the invocations of an operation's steps, and saves their completions. Jepsen
// does not time the steps, so each spans the whole operation, as does the commit.
func (c *ednConverter) convertSteps(call, result *ednEntry) {
	isSend := func(s ednStep) bool { return s.isSend }
	steps := result.steps
	txn := ""
	if len(steps) > 1 && slices.ContainsFunc(steps, isSend) {
		c.lastID++
		txn = "t" + strconv.FormatInt(c.lastID, 10)
	}
	tookEffect := result.kind == history.Info && slices.ContainsFunc(steps, func(s ednStep) bool {
		return s.isSend && c.doubtful[s.sent()]
	})
	moved := map[string]int64{}
	for _, s := range steps {
		invocation := eventFor(s.key)
		invocation.Txn = txn
		completion := history.Event{Type: history.OK}
		if s.isSend {
			invocation.F = history.Send
			invocation.Values = []string{s.records[0].Value}
			invocation.Producer = txn
			completion = c.sendResult(s, result.kind, tookEffect)
		} else {
			// What a poll returned must be right, even if its transaction then fails.
			invocation.F = history.Poll
			invocation.Isolation = history.ReadCommitted
			invocation.Offset = c.position(call, s.key, moved)
			completion.Records = s.records
			moved[s.key] = s.records[len(s.records)-1].Offset + 1
		}
		c.begin(call, invocation, completion)
	}
	if txn != "" {
		c.begin(call, history.Event{F: history.Commit, Txn: txn}, history.Event{Type: result.kind})
	}
	switch {
	case result.kind != history.OK: // the workload's client seeks back
	case c.positions[call.process] == nil:
		c.positions[call.process] = moved
	default:
		maps.Copy(c.positions[call.process], moved)
	}
	for _, key := range result.keys {
		delete(c.positions[call.process], key)
	}
}

// sendResult trusts the offset in an :info operation only if some of its records were polled.
// The others must then exist too, so they count as acknowledged even without an offset. If one
// without an offset is never read, the history is undecided.
func (c *ednConverter) sendResult(s ednStep, kind history.Type, tookEffect bool) history.Event {
	offset := s.records[0].Offset
	if offset >= 0 && (kind == history.OK || tookEffect) {
		return history.Event{Type: history.OK, Offset: &offset}
	}
	if tookEffect && !c.doubtful[s.sent()] {
		kind = history.OK
	}
	return history.Event{Type: kind}
}

// position returns the offset at which a poll must continue, or nil. A poll continues where its
// process stopped, subject to :assign, :crash and :rebalance-log. If the history has a :subscribe,
// that holds only within an operation.
func (c *ednConverter) position(call *ednEntry, key string, moved map[string]int64) *int64 {
	position, known := moved[key]
	if !known && !c.subscribes {
		position, known = c.positions[call.process][key]
	}
	if !known || slices.Contains(call.other.keys, key) {
		return nil
	}
	return &position
}

func (c *ednConverter) begin(call *ednEntry, invocation, completion history.Event) {
	invocation.Type = history.Invoke
	invocation.ID = int64(len(c.completions[call.other]))
	completion.ID = invocation.ID
	c.emit(call, invocation)
	c.completions[call.other] = append(c.completions[call.other], completion)
}

// eventFor maps the key 7 to the partition key-7, and any other key to a topic of its own.
func eventFor(key string) history.Event {
	index, err := strconv.ParseInt(key, 10, 32)
	if err == nil && index >= 0 && strconv.FormatInt(index, 10) == key {
		return history.Event{Topic: "key", Partition: int32(index)}
	}
	return history.Event{Topic: "key-" + key}
}

func (c *ednConverter) convertFault(e *ednEntry) {
	if active := c.faults[e.f]; len(active) > 0 {
		for _, id := range active {
			c.emit(e, history.Event{Type: history.Heal, ID: id})
		}
		delete(c.faults, e.f)
		return
	}
	text := e.text
	if e.other != nil && e.other.text != "" {
		text = e.other.text
	}
	c.lastID++
	text = strings.TrimSpace(e.f + " " + text)
	c.emit(e, history.Event{Type: history.Fault, ID: c.lastID, Text: text})
	if remedy := remedyOf(e.f); remedy != "" {
		c.faults[remedy] = append(c.faults[remedy], c.lastID)
	}
}

// remedyOf returns the :f that ends a fault of Jepsen's standard nemeses, or "".
func remedyOf(f string) string {
	if rest, starts := strings.CutPrefix(f, "start"); starts {
		return "stop" + rest
	}
	return map[string]string{"kill": "start", "pause": "resume"}[f]
}
