package transactions

import (
	"math"

	"odradek/core/coordinator"
	"odradek/core/kafka"
)

// This file is a model of one transactional ID, after KIP-98, KIP-360 and KIP-890. It has no states
// and no records: it remembers which requests it has granted, and recognizes their retries.

type producer = coordinator.Producer

func noProducer() producer { return producer{ID: -1, Epoch: -1} }

const (
	partitionCount = 2
	// fencingEpoch is never given to a producer.
	fencingEpoch = math.MaxInt16
)

// modelTransaction is the latest transaction of an ID.
type modelTransaction struct {
	// number counts the transactions, and survives the expiry of the ID.
	number     int
	partitions [partitionCount]bool
	deadline   kafka.Timestamp
	// At most one of open, ending and ended is set.
	open, ending, ended bool
	commits             bool
	// writer is the producer of the records, and heir that of the next transaction.
	writer, heir producer
	// bumps is set if the end follows transaction version 2.
	bumps bool
}

type modelID struct {
	exists bool
	owner  producer
	// bumpedBy has requested the current epoch. retired is the producer ID that owner has replaced.
	bumpedBy  producer
	retired   kafka.ProducerID
	timeoutMs int32
	changed   kafka.Timestamp
	modelTransaction
}

// model can be copied by assignment.
type model struct {
	ids   [2]modelID
	level int16
	now   kafka.Timestamp
	// nextID is the next producer ID, unless starved is set.
	nextID  kafka.ProducerID
	starved bool
}

// result is the essence of a response.
type result struct {
	Code     kafka.ErrorCode
	Producer producer
}

func bare(code kafka.ErrorCode) result { return result{code, noProducer()} }

// successor returns the identity that follows p.
func (m *model) successor(p producer) (_ producer, ok bool) {
	if p.ID >= 0 && p.Epoch < fencingEpoch-1 {
		return producer{ID: p.ID, Epoch: p.Epoch + 1}, true
	}
	if m.starved {
		return p, false
	}
	m.nextID++
	return producer{ID: m.nextID - 1}, true
}

func (m *model) initialize(id *modelID, from producer, timeoutMs int32) result {
	if timeoutMs > timeoutMaxMs {
		return bare(kafka.ErrInvalidTransactionTimeout)
	}
	if !id.exists {
		id.owner = noProducer()
		from = noProducer()
	}
	isNew := from == noProducer()
	justRetired := from.ID == id.retired && from.Epoch >= fencingEpoch-1
	switch {
	case id.ending:
		return bare(kafka.ErrConcurrentTransactions)
	case !isNew && from.ID != id.owner.ID && !justRetired:
		return bare(kafka.ErrProducerFenced)
	case id.open:
		m.evict(id)
		return bare(kafka.ErrConcurrentTransactions)
	case isNew || from == id.owner:
		next, ok := m.successor(id.owner)
		if !ok {
			return bare(kafka.ErrCoordinatorLoadInProgress)
		}
		if next.ID != id.owner.ID {
			id.retired = id.owner.ID
		}
		id.owner = next
		id.bumpedBy = from
	case from != id.bumpedBy:
		return bare(kafka.ErrProducerFenced)
	}
	id.exists = true
	id.ended = false
	id.timeoutMs = timeoutMs
	id.changed = m.now
	return result{Producer: id.owner}
}

// evict aborts the open transaction and fences its producer.
func (m *model) evict(id *modelID) {
	id.owner.Epoch++
	id.bumpedBy = noProducer()
	id.decide(false, id.owner)
	id.bumps = m.level >= 2
}

func (id *modelID) decide(commit bool, heir producer) {
	id.open, id.ending = false, true
	id.commits = commit
	id.heir = heir
}

func (m *model) begin(id *modelID) {
	if !id.open {
		id.modelTransaction = modelTransaction{number: id.number + 1, open: true, writer: id.owner,
			deadline: m.now + kafka.Timestamp(id.timeoutMs)}
	}
}

// admit returns the error for a producer that may not act now. A request that may carry the heir's
// identity has to wait before it is checked.
func (id *modelID) admit(from producer, mayBeHeir bool) kafka.ErrorCode {
	switch {
	case id.ending && mayBeHeir:
		return kafka.ErrConcurrentTransactions
	case !id.exists || from.ID != id.owner.ID:
		return kafka.ErrInvalidProducerIDMapping
	case from != id.owner || from.Epoch == fencingEpoch:
		return kafka.ErrProducerFenced
	case id.ending:
		return kafka.ErrConcurrentTransactions
	}
	return kafka.None
}

func (m *model) add(id *modelID, from producer, partition int, verifyOnly bool) result {
	if code := id.admit(from, !verifyOnly); code != kafka.None {
		return bare(code)
	}
	if verifyOnly && !(id.open && id.partitions[partition]) {
		return bare(kafka.ErrTransactionAbortable)
	}
	m.begin(id)
	id.partitions[partition] = true
	return bare(kafka.None)
}

func (m *model) end(id *modelID, from producer, commit bool) result {
	code := id.admit(from, false)
	switch {
	case code != kafka.None:
	case id.open:
		id.decide(commit, from)
	case !id.ended || id.commits != commit:
		code = kafka.ErrInvalidTxnState
	}
	return bare(code)
}

func (m *model) endAndBump(id *modelID, from producer, commit bool) result {
	if id.ended && id.bumps && from == id.writer && id.heir.Epoch != fencingEpoch {
		if commit != id.commits {
			return bare(kafka.ErrInvalidTxnState)
		}
		return result{Producer: id.heir}
	}
	if code := id.admit(from, true); code != kafka.None {
		return bare(code)
	}
	if commit && !id.open {
		return bare(kafka.ErrInvalidTxnState)
	}
	heir, ok := m.successor(from)
	if !ok {
		return bare(kafka.ErrCoordinatorLoadInProgress)
	}
	m.begin(id)
	id.decide(commit, heir)
	id.bumps = true
	id.bumpedBy = from
	id.owner.Epoch++
	return result{Producer: heir}
}

func (m *model) complete(id *modelID) {
	id.ending, id.ended = false, true
	id.retired = id.owner.ID
	id.owner = id.heir
	id.changed = m.now
}

func (m *model) timeOut() {
	for i := range m.ids {
		if id := &m.ids[i]; id.open && id.deadline <= m.now {
			m.evict(id)
		}
	}
}

func (m *model) expire() {
	for i := range m.ids {
		if id := &m.ids[i]; !id.open && !id.ending && m.now-id.changed >= expirationMs {
			id.exists = false
			id.ended = false
		}
	}
}

// failOver drops what the record format of transaction version 0 cannot hold.
func (m *model) failOver() {
	for i := 0; m.level == 0 && i < len(m.ids); i++ {
		m.ids[i].bumpedBy = noProducer()
		m.ids[i].retired = kafka.NoProducerID
	}
}

// state returns the state that DescribeTransactions reports.
func (id *modelID) state() string {
	outcome := "Abort"
	if id.commits {
		outcome = "Commit"
	}
	switch {
	case !id.exists:
		return ""
	case id.open:
		return "Ongoing"
	case id.ending:
		return "Prepare" + outcome
	case id.ended:
		return "Complete" + outcome
	}
	return "Empty"
}
