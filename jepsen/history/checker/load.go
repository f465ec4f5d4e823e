package checker

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"odradek/jepsen/history"
)

// sizeMax limits the events plus the records of a history, and so the memory to a few GiB.
const sizeMax = 50_000_000

var supported = []history.Func{
	history.Send, history.Poll, history.Scan, history.Offsets,
	history.DeleteRecords, history.DeleteTopic, history.Commit, history.Abort,
}

// loader builds a recording from events.
type loader struct {
	*recording
	size       int
	symbols    map[string]symbol
	inFlight   map[operationName]*invocation
	byName     map[partitionName]*partition
	txns       map[string]*transaction
	batches    map[batchName]*operation
	openFaults map[int64][]int
	// topicIDs holds the IDs that each topic name had.
	topicIDs    map[string][]string
	rules       map[topicName]history.Rules
	firsts      map[partitionName]int64
	deletions   map[topicName][]*operation
	unsupported []*operation
}

type operationName struct {
	process string
	id      int64
}

type invocation struct {
	event history.Event
	op    *operation
}

type batchName struct {
	partition *partition
	producer  symbol
	sequence  int64
}

func newLoader() *loader {
	return &loader{
		recording:  &recording{lines: []int32{0}, times: []time.Duration{0}, texts: []string{""}},
		symbols:    map[string]symbol{},
		inFlight:   map[operationName]*invocation{},
		byName:     map[partitionName]*partition{},
		txns:       map[string]*transaction{},
		batches:    map[batchName]*operation{},
		openFaults: map[int64][]int{},
		topicIDs:   map[string][]string{},
		rules:      map[topicName]history.Rules{},
		firsts:     map[partitionName]int64{},
		deletions:  map[topicName][]*operation{},
	}
}

func (l *loader) add(e *history.Event) error {
	l.size += 1 + len(e.Values) + len(e.Records)
	if l.size > sizeMax {
		return fmt.Errorf("the history exceeds %d events and records; split it by topic", sizeMax)
	}
	if e.Type != history.Topic && e.Rules != (history.Rules{}) {
		return errors.New(`rules such as "stale" belong in an event of type "topic"`)
	}
	now := moment(len(l.lines))
	l.lines = append(l.lines, int32(e.Line))
	l.times = append(l.times, e.Time)
	switch e.Type {
	case history.Invoke:
		return l.invoke(e, now)
	case history.OK, history.Fail, history.Info:
		return l.complete(e, now)
	case history.Fault:
		l.lastFault = now
		l.openFaults[e.ID] = append(l.openFaults[e.ID], len(l.faults))
		l.faults = append(l.faults, fault{e.Process, cmp.Or(e.Text, string(e.F), "fault"), now, now})
	case history.Heal:
		l.heal(e, now)
	case history.Topic:
		name := topicName{e.Topic, e.TopicID}
		l.rules[name] = unite(l.rules[name], e.Rules)
		if e.Start != nil {
			l.firsts[partitionName{name, e.Partition}] = *e.Start
		}
	case history.Incomplete:
		l.gaps = append(l.gaps, fmt.Sprintf("line %d: the history is incomplete: %.300s", e.Line, e.Text))
	case history.Header:
		l.source = e.Text
	case history.Footer:
	default:
		return fmt.Errorf(`"type" must be invoke, ok, fail, info, fault, heal, topic, incomplete, `+
			"header or footer, not %.40q", e.Type)
	}
	return nil
}

func (l *loader) heal(e *history.Event, now moment) {
	open := l.openFaults[e.ID]
	if len(open) == 0 {
		l.faults = append(l.faults, fault{e.Process, cmp.Or(e.Text, "heal"), now, now})
		return
	}
	l.faults[open[len(open)-1]].to = now
	l.openFaults[e.ID] = open[:len(open)-1]
}

func (l *loader) invoke(e *history.Event, now moment) error {
	if e.Process == "" || e.F == "" {
		return errors.New(`an invocation needs "process" and "f"`)
	}
	name := operationName{e.Process, e.ID}
	if earlier := l.inFlight[name]; earlier != nil {
		return fmt.Errorf(`process %.40q has not completed its operation of line %d; add an "info" `+
			`event, or give each operation its own "id"`, e.Process, earlier.event.Line)
	}
	op := &operation{
		f: e.F, call: now, ret: never, process: l.intern(e.Process), txn: l.transaction(e.Txn),
		offset: offsetOf(e.Offset), start: noOffset, end: noOffset, stable: noOffset,
		readCommitted: e.Isolation == history.ReadCommitted,
	}
	l.inFlight[name] = &invocation{*e, op}
	l.operations++
	l.unknown++
	i := slices.Index(supported, e.F)
	if i < 0 {
		l.unsupported = append(l.unsupported, op)
		return nil
	}
	op.f = supported[i] // do not retain the line
	if err := validate(e, op.f); err != nil {
		return err
	}
	return l.file(e, op)
}

// file adds an operation to its transaction, topic or partition.
func (l *loader) file(e *history.Event, op *operation) error {
	switch op.f {
	case history.Commit, history.Abort:
		op.txn.endings = append(op.txn.endings, op)
		return nil
	case history.DeleteTopic:
		l.deletions[topicOf(e)] = append(l.deletions[topicOf(e)], op)
		return l.noteTopic(topicOf(e))
	}
	name := partitionName{topicOf(e), e.Partition}
	p := l.byName[name]
	if p == nil {
		if err := l.noteTopic(name.topic); err != nil {
			return err
		}
		p = &partition{partitionName: name, retries: map[*operation]*operation{}}
		l.byName[name] = p
		l.partitions = append(l.partitions, p)
	}
	switch op.f {
	case history.Send:
		if op.txn != nil && op.txn.ended != never {
			return fmt.Errorf(`transaction %.40q ended on line %d; give each transaction its own "txn"`,
				e.Txn, l.lines[op.txn.ended])
		}
		l.addSend(e, op, p)
	case history.DeleteRecords:
		p.deletes = append(p.deletes, op)
	default:
		p.reads = append(p.reads, op)
	}
	return nil
}

func (l *loader) noteTopic(topic topicName) error {
	ids := l.topicIDs[topic.name]
	if len(ids) > 0 && (ids[0] == "") != (topic.id == "") {
		return fmt.Errorf(`give "topic_id" in all operations on topic %.40q, or in none`, topic.name)
	}
	if len(ids) == 0 || ids[0] != topic.id {
		l.topicIDs[topic.name] = append(ids, topic.id)
	}
	return nil
}

func (l *loader) addSend(e *history.Event, op *operation, p *partition) {
	op.records = make([]record, len(e.Values))
	for i, value := range e.Values {
		op.records[i].value = l.intern(value)
		if len(e.Keys) > 0 {
			op.records[i].key = l.intern(e.Keys[i])
		}
		if len(e.Tombstones) > 0 && e.Tombstones[i] {
			op.records[i].offset = tombstoneOffset
		}
	}
	switch e.Acks {
	case history.AcksLeader:
		op.acks = 1
	case history.AcksNone:
		op.acks = 0
	default:
		op.acks = -1
	}
	if e.Producer != "" {
		op.producer = l.intern(e.Producer)
	}
	op.allowAttempts(e.Attempts)
	op.sequence = int32(offsetOf(e.Sequence))
	p.sends = append(p.sends, op)
	if e.Sequence == nil {
		return
	}
	name := batchName{p, op.producer, *e.Sequence}
	first := l.batches[name]
	if first != nil && first.outcome != failed && slices.Equal(first.records, op.records) {
		p.retries[op] = first
	} else {
		l.batches[name] = op
	}
}

func (op *operation) allowAttempts(attempts int) {
	switch {
	case op.producer != 0:
		op.attempts = 1
	case attempts == history.ManyAttempts:
		op.attempts = math.MaxInt32
	default:
		op.attempts = max(op.attempts, int32(attempts), 1)
	}
}

func (l *loader) complete(e *history.Event, now moment) error {
	name := operationName{e.Process, e.ID}
	call := l.inFlight[name]
	if call == nil {
		return fmt.Errorf(`%q completes nothing: no "invoke" with process %.40q and id %d is in flight`,
			e.Type, e.Process, e.ID)
	}
	delete(l.inFlight, name)
	op := call.op
	if slices.Contains(supported, op.f) {
		if err := validate(e, op.f); err != nil {
			return err
		}
		if field := differingField(&call.event, e); field != "" {
			return fmt.Errorf("%q differs from the invocation on line %d", field, call.event.Line)
		}
	}
	op.ret = now
	op.allowAttempts(e.Attempts)
	switch {
	case e.Type == history.Fail:
		op.outcome = failed
		l.unknown--
	case e.Type == history.OK && call.event.Acks != history.AcksNone:
		op.outcome = succeeded
		l.unknown--
		l.setResults(e, op)
	}
	return nil
}

func (l *loader) setResults(e *history.Event, op *operation) {
	switch op.f {
	case history.Send:
		op.offset = offsetOf(e.Offset)
	case history.Commit, history.Abort:
		op.txn.ended = min(op.txn.ended, op.ret)
	default:
		op.start = offsetOf(e.Start)
		op.end = offsetOf(e.End)
		op.stable = offsetOf(e.Stable)
		op.records = make([]record, len(e.Records))
		for i, r := range e.Records {
			op.records[i] = record{offset: r.Offset, value: l.intern(r.Value)}
		}
	}
}

func (l *loader) transaction(name string) *transaction {
	if name == "" {
		return nil
	}
	txn := l.txns[name]
	if txn == nil {
		txn = &transaction{name: strings.Clone(name), ended: never}
		l.txns[txn.name] = txn
		l.transactions = append(l.transactions, txn)
	}
	return txn
}

// finish applies the declarations, and drops the operations that prove nothing.
func (l *loader) finish() *recording {
	hasFailed := func(op *operation) bool { return op.outcome == failed }
	unsupported := slices.DeleteFunc(l.unsupported, hasFailed)
	if len(unsupported) > 0 {
		op := unsupported[0]
		l.gaps = append(l.gaps, fmt.Sprintf("line %d: the operation %.40q is not one of %v (%s in all)",
			l.lines[op.call], op.f, supported, plural(len(unsupported), "such operation")))
	}
	isWhole := len(l.gaps) == 0
	if !isWhole {
		for _, call := range l.inFlight {
			call.op.allowAttempts(history.ManyAttempts) // the missing completion may have said so
		}
	}
	for _, p := range l.partitions {
		p.title = fmt.Sprintf("%.250s-%d", p.topic.name, p.index)
		if len(l.topicIDs[p.topic.name]) > 1 {
			p.title += fmt.Sprintf(" (topic ID %.40s)", p.topic.id)
		}
		p.rules.Foreign = len(unsupported) > 0 // they may have written anything
		for _, scope := range []topicName{{}, {name: p.topic.name}, {id: p.topic.id}, p.topic} {
			p.rules = unite(p.rules, l.rules[scope])
			p.first = max(p.first, l.firsts[partitionName{scope, p.index}])
		}
		p.rules.Consumed = p.rules.Consumed && isWhole
		p.reads = slices.DeleteFunc(p.reads, func(op *operation) bool { return op.outcome != succeeded })
		p.deletes = slices.DeleteFunc(p.deletes, hasFailed)
		for _, op := range slices.Backward(l.deletions[p.topic]) {
			if op.outcome != failed {
				p.deletion = op
			}
		}
		p.mergeRetries()
	}
	for _, txn := range l.transactions {
		txn.decide()
	}
	return l.recording
}

// mergeRetries turns the attempts of an idempotent batch into one operation. A retry remains only
// if it was acknowledged at another offset, which makes it a duplicate.
func (p *partition) mergeRetries() {
	p.sends = slices.DeleteFunc(p.sends, func(retry *operation) bool {
		first := p.retries[retry]
		switch {
		case first == nil:
			return false
		case first.outcome == succeeded && retry.outcome == succeeded:
			if first.offset != retry.offset && min(first.offset, retry.offset) != noOffset {
				return false
			}
			first.offset = max(first.offset, retry.offset)
			first.ret = min(first.ret, retry.ret)
		case first.outcome != succeeded && retry.outcome != failed:
			first.outcome = retry.outcome
			first.offset = retry.offset
			first.ret = retry.ret
		}
		delete(p.retries, retry)
		return true
	})
}

func topicOf(e *history.Event) topicName {
	return topicName{cmp.Or(e.Topic, "log"), e.TopicID}
}

func offsetOf(offset *int64) int64 {
	if offset == nil || *offset < 0 {
		return noOffset
	}
	return *offset
}

func unite(a, b history.Rules) history.Rules {
	return history.Rules{
		Compacted: a.Compacted || b.Compacted,
		Retention: a.Retention || b.Retention,
		Stale:     a.Stale || b.Stale,
		Foreign:   a.Foreign || b.Foreign,
		WeakAcks:  a.WeakAcks || b.WeakAcks,
		Lossy:     a.Lossy || b.Lossy,
		Dense:     a.Dense || b.Dense,
		Consumed:  a.Consumed || b.Consumed,
	}
}
