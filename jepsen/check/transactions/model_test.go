package transactions

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/check"
)

const (
	modelPartitions = 3
	modelClients    = 4
	modelSteps      = 300
)

// model is a correct broker whose responses are sometimes lost. It records a legal history.
type model struct {
	*rand.Rand
	h     History
	now   check.Event
	names int
	// logs holds each partition's records, with nil for a transaction marker.
	logs [modelPartitions][]*modelRecord
	// open holds the history index of each client's open transaction, or -1.
	open [modelClients]int
	// epoch is the epoch of the shared transactional ID, and owner the client that holds it.
	epoch kafka.ProducerEpoch
	owner int
	// read is the consumer's position in each partition.
	read [modelPartitions]kafka.Offset
	// group holds the committed offsets of the consume-transform-produce group, and derived its
	// output.
	group   [modelPartitions]kafka.Offset
	derived [modelPartitions][]check.Record
}

type modelRecord struct {
	hash check.Hash
	// transaction is the history index of the record's transaction.
	transaction      int
	ended, committed bool
}

func at(p int) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: kafka.TopicID{1}, Partition: kafka.Partition(p)}
}

// legalHistory runs the model and returns its history.
func legalHistory(seed uint64) *History {
	m := &model{Rand: rand.New(rand.NewPCG(seed, 1)), open: [modelClients]int{-1, -1, -1, -1}}
	m.group = [modelPartitions]kafka.Offset{-1, -1, -1}
	for range modelSteps {
		switch client := m.IntN(modelClients); {
		case m.IntN(4) == 0:
			m.fetch(m.IntN(modelPartitions))
		case m.IntN(6) == 0:
			m.transform(m.IntN(modelPartitions))
		case m.open[client] < 0:
			m.beginTransaction(client)
		case m.IntN(3) > 0:
			m.produce(client, m.IntN(modelPartitions))
		default:
			m.endTransaction(client)
		}
	}
	for client := range modelClients {
		if m.open[client] >= 0 {
			m.writeMarkers(m.open[client], false)
		}
	}
	for p := range modelPartitions {
		m.scan(p)
	}
	return &m.h
}

func (m *model) tick() check.Event {
	m.now++
	return m.now
}

func (m *model) operation(process int) check.Operation {
	m.names++
	return check.Operation{ID: m.names, Process: process, Call: m.tick(), Return: check.Never}
}

// beginTransaction starts a transaction. Clients 0 and 1 share a transactional ID and fence each
// other.
func (m *model) beginTransaction(client int) {
	t := Transaction{Operation: m.operation(client), Producer: Producer{"own", 1, 0}}
	t.Producer.ID = kafka.ProducerID(client)
	if client < 2 {
		if other := m.open[1-client]; other >= 0 {
			m.writeMarkers(other, false)
		}
		if m.owner != client {
			m.owner, m.epoch = client, m.epoch+1
		}
		t.Producer = Producer{"shared", 0, m.epoch}
	}
	t.Name, t.Begun, t.Call, t.Outcome = fmt.Sprint("t", t.ID), m.tick(), check.Never, check.Failed
	m.open[client] = len(m.h.Transactions)
	m.h.Transactions = append(m.h.Transactions, t)
}

// produce produces a record. A fenced client's record is not appended.
func (m *model) produce(client, p int) {
	number := m.open[client]
	t := &m.h.Transactions[number]
	m.names++
	record := Record{at(p), hash(fmt.Sprint(m.names))}
	t.Records = append(t.Records, record)
	if client > 1 || m.owner == client {
		m.logs[p] = append(m.logs[p], &modelRecord{hash: record.Hash, transaction: number})
	}
}

// endTransaction commits or aborts a client's transaction. Sometimes the response is lost.
func (m *model) endTransaction(client int) {
	number := m.open[client]
	t := &m.h.Transactions[number]
	m.open[client] = -1
	if m.IntN(4) == 0 {
		m.writeMarkers(number, false)
		return
	}
	fenced := client < 2 && m.owner != client
	t.Call, t.Outcome = m.tick(), check.OK
	if fenced {
		t.Outcome = check.Failed
	} else if lost := m.IntN(4) == 0; lost {
		t.Outcome = check.Unknown
		m.writeMarkers(number, m.IntN(2) == 0)
		return
	} else {
		m.writeMarkers(number, true)
	}
	t.Return = m.tick()
}

// writeMarkers completes a transaction on the broker and writes a marker to each of its partitions.
func (m *model) writeMarkers(number int, commit bool) {
	for p := range m.logs {
		wrote := false
		for _, r := range m.logs[p] {
			if r != nil && r.transaction == number && !r.ended {
				r.ended, r.committed, wrote = true, commit, true
			}
		}
		if wrote {
			m.logs[p] = append(m.logs[p], nil)
		}
	}
}

// stable returns a partition's committed records from offset from up to the last stable offset. It
// returns the last stable offset as to.
func (m *model) stable(p int, from kafka.Offset) (all []check.Record, to kafka.Offset) {
	for to = from; int(to) < len(m.logs[p]); to++ {
		r := m.logs[p][to]
		if r != nil && !r.ended {
			break
		}
		if r != nil && r.committed {
			all = append(all, check.Record{Offset: to, Hash: r.hash})
		}
	}
	return all, to
}

func (m *model) fetch(p int) {
	r := Read{Operation: m.operation(9), Partition: at(p), From: m.read[p]}
	r.Records, r.To = m.stable(p, r.From)
	m.read[p], r.Return, r.Outcome = r.To, m.tick(), check.OK
	m.h.Reads = append(m.h.Reads, r)
}

// transform runs one consume-transform-produce transaction, which may fail.
func (m *model) transform(p int) {
	got, to := m.stable(p, max(0, m.group[p]))
	t := Transaction{Operation: m.operation(10), Name: "a transform",
		Offsets: []Offset{{"g", at(p), to}}}
	t.Return, t.Outcome = m.tick(), check.Failed
	if m.IntN(3) > 0 {
		t.Outcome, m.group[p] = check.OK, to
		m.derived[p] = append(m.derived[p], got...)
	}
	m.h.Transactions = append(m.h.Transactions, t)
}

func (m *model) scan(p int) {
	s := Scan{Operation: m.operation(11), Partition: at(p), End: kafka.Offset(len(m.logs[p]))}
	s.Records, s.Stable = m.stable(p, 0)
	m.h.Scans = append(m.h.Scans, s)
	m.h.Progress = append(m.h.Progress, Progress{"g", at(p), m.group[p], true, m.derived[p]})
}

// Histories of a correct broker pass every check.
func TestLegalHistoriesPass(t *testing.T) {
	for seed := range suite.Size[uint64](100, 1000) {
		if verdict := Run(legalHistory(seed)); verdict.Result != check.Pass {
			t.Fatalf("seed %d: %v", seed, verdict)
		}
	}
}

// Removing, changing or duplicating a scanned record of an acknowledged transaction is a violation.
func TestMutatedHistoriesFail(t *testing.T) {
	for what, mutate := range map[string]func(s *Scan, at int){
		"a record is lost":    func(s *Scan, at int) { s.Records = slices.Delete(s.Records, at, at+1) },
		"a record is changed": func(s *Scan, at int) { s.Records[at].Hash++ },
		"a record is duplicated": func(s *Scan, at int) {
			s.Records = append(s.Records, check.Record{Offset: s.End, Hash: s.Records[at].Hash})
		},
	} {
		t.Run(what, func(t *testing.T) {
			for seed := range suite.Size[uint64](50, 500) {
				h := legalHistory(seed)
				s := &h.Scans[seed%modelPartitions]
				v := newView(h)
				at := slices.IndexFunc(s.Records, func(r check.Record) bool {
					return v.writers[Record{s.Partition, r.Hash}].Outcome == check.OK
				})
				if at < 0 {
					continue
				}
				mutate(s, at)
				if verdict := Run(h); verdict.Result != check.Fail {
					t.Fatalf("seed %d: %v", seed, verdict)
				}
			}
		})
	}
}
