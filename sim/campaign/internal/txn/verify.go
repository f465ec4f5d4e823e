package txn

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/jepsen/check/transactions"
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// stableTimeout is how long an abandoned transaction may stay open: its timeout plus a startup.
const stableTimeout = 30 * time.Second

// verifier reads back the outcome of all transactions during a scan.
type verifier struct {
	*harness.Actor
	shared *workload
}

// checkTransactions reads the committed data and checks it against the clients' history with
// jepsen/check/transactions.
func (s *verifier) checkTransactions(t *task.Task) {
	if s.shared.transactedID == (kafka.TopicID{}) || s.Run.Cluster.RefusesToStart() {
		return
	}
	h := &transactions.History{Rules: transactions.Rules{Loses: s.Run.Cluster.LossAllowed()},
		Reads: slices.Clone(s.shared.committedReads),
		Names: map[kafka.TopicID]string{s.shared.transactedID: transacted, s.shared.derivedID: derived}}
	for _, one := range s.shared.attempts {
		h.Transactions = append(h.Transactions, one.Transaction)
	}
	for partition := range int32(transactedPartitions) {
		p := s.shared.transactedPartition(partition)
		all, end, fine := s.readCommitted(t, transacted, p)
		if !fine {
			return // the failure is already reported
		}
		h.Scans = append(h.Scans, transactions.Scan{Partition: p, Stable: end, End: end,
			Records: hashed(all)})
	}
	for _, m := range s.shared.transactors {
		if m.unsure {
			continue
		}
		got, ok := s.awaitStable(t, transactedGroup, m.place)
		if ok && (got != -1 || !s.Run.Shape.OffsetsExpire()) {
			h.Progress = append(h.Progress, transactions.Progress{Group: transactedGroup,
				Partition: s.shared.transactedPartition(m.place), Committed: kafka.Offset(got)})
		}
	}
	if !s.readDerived(t, h) {
		return
	}
	if verdict := transactions.Run(h); verdict.Result == check.Fail {
		s.Run.World.FailWith(s.Run.FailureOf(&verdict))
	}
	for _, m := range s.shared.transactors {
		s.awaitComplete(t, m.id)
	}
}

// awaitComplete waits until the coordinator has completed a prepared transaction. Consumers might
// not notice a stuck one, but it blocks the producer.
func (s *verifier) awaitComplete(t *task.Task, id string) {
	state := "unknown"
	for until := t.Now().Plus(stableTimeout); t.Now() < until; t.Sleep(harness.PollInterval) {
		conn := s.Client.TransactionCoordinator(t, id, 4)
		if conn == nil {
			continue
		}
		_, response := conn.Call(t, &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{id}})
		conn.Close()
		reply, ok := response.(*kmsg.DescribeTransactionsResponse)
		if !ok || rpc.HasCode(reply, rpc.IsNoCoordinator) {
			continue
		}
		if state = reply.TransactionStates[0].State; !strings.HasPrefix(state, "Prepare") {
			return
		}
	}
	came := fmt.Sprintf("after %v the state of %s is %s", stableTimeout, id, state)
	s.Run.World.FailWith(&sim.Failure{Who: s.Name, Reason: "TL-TxnCompletes: " + came, Came: came,
		Rule: "TL-TxnCompletes", Expected: "A prepared transaction eventually completes."})
}

// hashed converts records to their form in the history.
func hashed(all []committedRecord) []check.Record {
	var records []check.Record
	for _, one := range all {
		records = append(records, check.Record{Offset: kafka.Offset(one.offset),
			Hash: check.HashOf([]byte(one.value))})
	}
	return records
}

// sampleCommitted makes a read_committed fetch while transactions are open.
func (m *txnProducer) sampleCommitted(t *task.Task, op *chance.Stream) {
	partition := int32(op.Below(transactedPartitions))
	seenTo := &m.seenTo[partition]
	from := int64(op.Below(uint64(*seenTo) + 1))
	r := newCommittedReader(transacted, m.shared.transactedPartition(partition), from)
	called := m.Run.Recorder.Stamp()
	got, _ := r.read(t, m.Actor)
	*seenTo = max(*seenTo, r.offset)
	m.shared.committedReads = append(m.shared.committedReads, committedRead(m.Run, m.Process, called,
		r.partition, kafka.Offset(from), kafka.Offset(r.offset), got))
}

// committedRead converts a fetch that has just completed to its form in the history.
func committedRead(r *harness.Run, process int, called int64, p kafka.TopicPartition,
	from, to kafka.Offset, got []committedRecord) transactions.Read {
	read := transactions.Read{Operation: r.Recorder.Operation(process, called), Partition: p,
		From: from, To: to, Records: hashed(got)}
	read.Return, read.Outcome = check.Event(r.Recorder.Stamp()), check.OK
	return read
}

// awaitStable is stableOffset once no transaction is open any more.
func (s *verifier) awaitStable(t *task.Task, group string, partition int32) (offset int64,
	ok bool) {
	for until := t.Now().Plus(stableTimeout); t.Now() < until; t.Sleep(harness.PollInterval) {
		conn := s.Client.Coordinator(t, group, 4)
		if conn == nil {
			continue
		}
		offset, ok = stableOffset(t, conn, group, partition)
		conn.Close()
		if ok {
			return offset, true
		}
	}
	s.Fail("the offset of %s in partition %d does not become stable", group, partition)
	return 0, false
}

// stableOffset fetches a group's committed offset, or -1 if there is none. It fails while a
// transactional commit is pending.
func stableOffset(t *task.Task, conn *client.Conn, group string, partition int32) (offset int64,
	ok bool) {
	q := kmsg.NewPtrOffsetFetchRequest()
	q.SetVersion(7)
	q.Group, q.RequireStable = group, true
	q.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: transacted, Partitions: []int32{partition}}}
	_, response := conn.Call(t, q)
	reply, ok := response.(*kmsg.OffsetFetchResponse)
	if !ok || reply.ErrorCode != 0 || len(reply.Topics) != 1 ||
		reply.Topics[0].Partitions[0].ErrorCode != 0 {
		return 0, false
	}
	return reply.Topics[0].Partitions[0].Offset, true
}

// readCommitted returns a partition's committed records and end offset. It returns false after
// reporting a failure.
func (s *verifier) readCommitted(t *task.Task, topic string, partition kafka.TopicPartition) (
	all []committedRecord, end kafka.Offset, fine bool) {
	until := t.Now().Plus(stableTimeout)
	r := newCommittedReader(topic, partition, 0)
	for end := s.endOf(t, topic, partition, until); r.offset < end; {
		before := r.offset
		got, ok := r.read(t, s.Actor)
		all = append(all, got...)
		if t.Now() > until {
			s.Fail("%s-%d: after %v an open transaction still blocks read_committed at offset %d",
				topic, partition.Partition, stableTimeout, r.offset)
			return all, 0, false
		}
		if !ok || r.offset == before {
			t.Sleep(harness.PollInterval)
		}
	}
	return all, kafka.Offset(r.offset), true
}

// endOf returns a partition's read_uncommitted end offset.
func (s *verifier) endOf(t *task.Task, topic string, partition kafka.TopicPartition,
	until kafka.Instant) int64 {
	q := kmsg.NewPtrListOffsetsRequest()
	q.SetVersion(1)
	q.ReplicaID = -1
	one := kmsg.NewListOffsetsRequestTopicPartition()
	one.Partition, one.Timestamp = int32(partition.Partition), int64(kafka.LatestTimestamp)
	q.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: topic,
		Partitions: []kmsg.ListOffsetsRequestTopicPartition{one}}}
	for ; t.Now() < until; t.Sleep(harness.PollInterval) {
		_, response := s.CallLeader(t, partition, q)
		reply, ok := response.(*kmsg.ListOffsetsResponse)
		if ok && len(reply.Topics) == 1 && reply.Topics[0].Partitions[0].ErrorCode == 0 {
			return reply.Topics[0].Partitions[0].Offset
		}
	}
	s.Fail("%s-%d: cannot get the end offset", topic, partition.Partition)
	return 0
}

// readDerived reads the transformers' committed offsets and output. It returns false after
// reporting a failure.
func (s *verifier) readDerived(t *task.Task, h *transactions.History) bool {
	if s.shared.derivedID == (kafka.TopicID{}) {
		return true
	}
	for partition := range int32(transactedPartitions) {
		place, ok := s.awaitStable(t, derivedGroup, partition)
		if !ok {
			return false
		}
		from := s.shared.transactedPartition(partition)
		called := s.Run.Recorder.Stamp()
		again, end, fine := s.readCommitted(t, transacted, from)
		h.Reads = append(h.Reads, committedRead(s.Run, s.Process, called, from, 0, end, again))
		to := kafka.TopicPartition{Topic: s.shared.derivedID, Partition: from.Partition}
		got, _, finer := s.readCommitted(t, derived, to)
		if !fine || !finer {
			return false
		}
		p := transactions.Progress{Group: derivedGroup, Partition: from, Committed: kafka.Offset(place),
			Transforms: true}
		for _, one := range got {
			offset, value, _ := strings.Cut(one.value, " of ")
			at, err := strconv.ParseInt(offset, 10, 64)
			if err != nil {
				s.Fail("%s-%d contains %q, which was never written", derived, partition, one.value)
				return false
			}
			p.Derived = append(p.Derived, check.Record{Offset: kafka.Offset(at),
				Hash: check.HashOf([]byte(value))})
		}
		h.Progress = append(h.Progress, p)
	}
	return true
}
