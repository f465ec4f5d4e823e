package campaign

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/jepsen/check/transactions"
	"odradek/sim"
	"odradek/sim/chance"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// stablePatience is how long a transaction may stay open that nobody ends: its time, and that of a
// start.
const stablePatience = 30 * time.Second

// judgeTransactions reads what is committed, and holds it against what clients with transactions
// were told. The promises are those of jepsen/check/transactions.
func (s *scanner) judgeTransactions(t *task.Task) {
	if s.run.transactedID == (kafka.TopicID{}) || s.run.cluster.refused() {
		return
	}
	h := &transactions.History{Rules: transactions.Rules{Loses: s.run.cluster.lossExcused()},
		Reads: slices.Clone(s.run.committedReads),
		Names: map[kafka.TopicID]string{s.run.transactedID: transacted, s.run.derivedID: derived}}
	for _, one := range s.run.attempts {
		h.Transactions = append(h.Transactions, one.Transaction)
	}
	for partition := range int32(transactedPartitions) {
		p := s.run.transactedPartition(partition)
		all, end, fine := s.readCommitted(t, transacted, p)
		if !fine {
			return // the complaint is made
		}
		h.Scans = append(h.Scans, transactions.Scan{Partition: p, Stable: end, End: end,
			Records: hashed(all)})
	}
	for _, m := range s.run.transactors {
		if m.unsure {
			continue
		}
		got, ok := s.awaitStable(t, transactedGroup, m.place)
		if ok && (got != -1 || !s.run.shape.offsetsExpire()) {
			h.Progress = append(h.Progress, transactions.Progress{Group: transactedGroup,
				Partition: s.run.transactedPartition(m.place), Committed: kafka.Offset(got)})
		}
	}
	if !s.readDerived(t, h) {
		return
	}
	if verdict := transactions.Run(h); verdict.Result == check.Fail {
		s.run.world.FailWith(s.run.failureOf(&verdict))
	}
	for _, m := range s.run.transactors {
		s.awaitComplete(t, m.id)
	}
}

// awaitComplete waits until the coordinator has completed what is decided of a transactional id.
// Readers need not notice if it never does, but the producer cannot go on.
func (s *scanner) awaitComplete(t *task.Task, id string) {
	state := "not told"
	for until := t.Now().Plus(stablePatience); t.Now() < until; t.Sleep(scanPoll) {
		conn := s.client.TransactionCoordinator(t, id, 4)
		if conn == nil {
			continue
		}
		_, response := conn.Call(t, &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{id}})
		conn.Close()
		answer, ok := response.(*kmsg.DescribeTransactionsResponse)
		if !ok || hasCode(valueOf(answer), isNoCoordinator) {
			continue
		}
		if state = answer.TransactionStates[0].State; !strings.HasPrefix(state, "Prepare") {
			return
		}
	}
	came := fmt.Sprintf("after %v the state of %s is %s", stablePatience, id, state)
	s.run.world.FailWith(&sim.Failure{Who: s.name, Reason: "TL-TxnCompletes: " + came, Came: came,
		Rule: "TL-TxnCompletes", Expected: "A transaction that is decided becomes complete."})
}

// hashed are records as the checks know them.
func hashed(all []committedRecord) []check.Record {
	var records []check.Record
	for _, one := range all {
		records = append(records, check.Record{Offset: kafka.Offset(one.offset),
			Hash: check.HashOf([]byte(one.value))})
	}
	return records
}

// look reads what is committed from somewhere on, while transactions are open.
func (m *transactor) look(t *task.Task, op *chance.Stream) {
	partition := int32(op.Below(transactedPartitions))
	seenTo := &m.seenTo[partition]
	from := int64(op.Below(uint64(*seenTo) + 1))
	r := newCommittedReader(transacted, m.run.transactedPartition(partition), from)
	called := m.run.record.stamp()
	got, _ := r.read(t, m.actor)
	*seenTo = max(*seenTo, r.offset)
	m.run.committedReads = append(m.run.committedReads, m.run.committedRead(m.process, called,
		r.partition, kafka.Offset(from), kafka.Offset(r.offset), got))
}

// committedRead is what a client was given of a partition, now.
func (r *Run) committedRead(process int, called int64, p kafka.TopicPartition,
	from, to kafka.Offset, got []committedRecord) transactions.Read {
	read := transactions.Read{Operation: r.record.operation(process, called), Partition: p,
		From: from, To: to, Records: hashed(got)}
	read.Return, read.Outcome = check.Event(r.record.stamp()), check.OK
	return read
}

// awaitStable is stableOffset once no transaction is open any more.
func (s *scanner) awaitStable(t *task.Task, group string, partition int32) (offset int64, ok bool) {
	for until := t.Now().Plus(stablePatience); t.Now() < until; t.Sleep(scanPoll) {
		conn := s.client.Coordinator(t, group, 4)
		if conn == nil {
			continue
		}
		offset, ok = stableOffset(t, conn, group, partition)
		conn.Close()
		if ok {
			return offset, true
		}
	}
	s.complain("the offset of %s in partition %d does not become stable", group, partition)
	return 0, false
}

// stableOffset asks what a group has committed in a partition of transacted, -1 if nothing. There
// is no answer while another offset is in an open transaction.
func stableOffset(t *task.Task, conn *client.Conn, group string, partition int32) (offset int64,
	ok bool) {
	q := kmsg.NewPtrOffsetFetchRequest()
	q.SetVersion(7)
	q.Group, q.RequireStable = group, true
	q.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: transacted, Partitions: []int32{partition}}}
	_, response := conn.Call(t, q)
	answer, ok := response.(*kmsg.OffsetFetchResponse)
	if !ok || answer.ErrorCode != 0 || len(answer.Topics) != 1 ||
		answer.Topics[0].Partitions[0].ErrorCode != 0 {
		return 0, false
	}
	return answer.Topics[0].Partitions[0].Offset, true
}

// readCommitted reads all committed records of a partition, and tells where it ends. It returns
// false if there is something to complain of.
func (s *scanner) readCommitted(t *task.Task, topic string, partition kafka.TopicPartition) (
	all []committedRecord, end kafka.Offset, fine bool) {
	until := t.Now().Plus(stablePatience)
	r := newCommittedReader(topic, partition, 0)
	for end := s.endOf(t, topic, partition, until); r.offset < end; {
		before := r.offset
		got, ok := r.read(t, s.actor)
		all = append(all, got...)
		if t.Now() > until {
			s.complain("%s-%d: after %v nobody can read what is committed from offset %d on: a "+
				"transaction stays open", topic, partition.Partition, stablePatience, r.offset)
			return all, 0, false
		}
		if !ok || r.offset == before {
			t.Sleep(scanPoll)
		}
	}
	return all, kafka.Offset(r.offset), true
}

// endOf is where a partition ends for who reads all records.
func (s *scanner) endOf(t *task.Task, topic string, partition kafka.TopicPartition,
	until kafka.Instant) int64 {
	q := kmsg.NewPtrListOffsetsRequest()
	q.SetVersion(1)
	q.ReplicaID = -1
	one := kmsg.NewListOffsetsRequestTopicPartition()
	one.Partition, one.Timestamp = int32(partition.Partition), int64(kafka.LatestTimestamp)
	q.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: topic,
		Partitions: []kmsg.ListOffsetsRequestTopicPartition{one}}}
	for ; t.Now() < until; t.Sleep(scanPoll) {
		_, response := s.callLeader(t, partition, q)
		answer, ok := response.(*kmsg.ListOffsetsResponse)
		if ok && len(answer.Topics) == 1 && answer.Topics[0].Partitions[0].ErrorCode == 0 {
			return answer.Topics[0].Partitions[0].Offset
		}
	}
	s.complain("%s-%d: nobody says where it ends", topic, partition.Partition)
	return 0
}
