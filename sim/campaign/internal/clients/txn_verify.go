package clients

import (
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/jepsen/check/transactions"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// stableTimeout is how long an abandoned transaction may stay open: the transaction timeout plus
// the time for a broker to start.
const stableTimeout = 30 * time.Second

// verifier reads back the outcome of all transactions during a scan.
type verifier struct {
	*harness.Actor
	shared *workload
}

// checkTransactions reads the committed data and checks it against the clients' history with
// jepsen/check/transactions.
func (v *verifier) checkTransactions(t *task.Task) {
	if v.shared.transactedID == (kafka.TopicID{}) || v.Run.Cluster.FailsToStart() {
		return
	}
	h := v.shared.history()
	for partition := range int32(transactedPartitions) {
		p := v.shared.transactedPartition(partition)
		all, end, complete := v.readCommitted(t, transacted, p)
		if !complete {
			return // the failure is already reported
		}
		h.Scans = append(h.Scans, transactions.Scan{Partition: p, Stable: end, End: end,
			Records: hashed(all), Operation: check.Operation{Process: v.Process}})
	}
	for _, m := range v.shared.transactors {
		if m.unsure {
			continue
		}
		got, ok := v.awaitStable(t, transactedGroup, m.offsetPartition)
		if ok && (got != -1 || !v.Run.OffsetMayExpire(m.committed, check.Never)) {
			h.Progress = append(h.Progress, transactions.Progress{Group: transactedGroup,
				Partition: v.shared.transactedPartition(m.offsetPartition), Committed: kafka.Offset(got)})
		}
	}
	if !v.readDerived(t, h) {
		return
	}
	v.shared.checked = h
	if verdict := transactions.Run(h); verdict.Result == check.Fail {
		v.Run.World.FailWith(v.Run.FailureOf(&verdict))
	}
	for _, m := range v.shared.transactors {
		v.awaitComplete(t, m.id)
	}
}

// awaitComplete waits until the coordinator has completed a prepared transaction. A transaction
// that is stuck in a Prepare state blocks its producer, even if consumers notice nothing.
func (v *verifier) awaitComplete(t *task.Task, id string) {
	state := "unknown"
	for until := t.Now().Plus(stableTimeout); t.Now() < until; t.Sleep(harness.PollInterval) {
		conn := v.Client.TransactionCoordinator(t, id, 4)
		if conn == nil {
			continue
		}
		_, response := conn.Call(t, &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{id}})
		conn.Close()
		reply, ok := response.(*kmsg.DescribeTransactionsResponse)
		if !ok || harness.HasCode(reply, harness.IsNoCoordinator) {
			continue
		}
		if state = reply.TransactionStates[0].State; !strings.HasPrefix(state, "Prepare") {
			return
		}
	}
	v.Violation("TL-TxnCompletes", "A prepared transaction eventually completes.",
		"after %v the state of %s is %s", stableTimeout, id, state)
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
func (p *txnProducer) sampleCommitted(t *task.Task, op *chance.Stream) {
	partition := int32(op.Below(transactedPartitions))
	seenTo := &p.seenTo[partition]
	from := int64(op.Below(uint64(*seenTo) + 1))
	reader := newCommittedReader(transacted, p.shared.transactedPartition(partition), from)
	called := p.Run.Recorder.Stamp()
	got, _ := reader.read(t, p.Actor)
	*seenTo = max(*seenTo, reader.offset)
	p.shared.committedReads = append(p.shared.committedReads, committedRead(p.Run, p.Process, called,
		reader.partition, kafka.Offset(from), kafka.Offset(reader.offset), got))
}

// committedRead converts a fetch that has just completed to its form in the history.
func committedRead(r *harness.Run, process int, called int64, p kafka.TopicPartition,
	from, to kafka.Offset, got []committedRecord) transactions.Read {
	read := transactions.Read{Operation: r.Recorder.Operation(process, called), Partition: p,
		From: from, To: to, Records: hashed(got)}
	read.Return, read.Outcome = check.Event(r.Recorder.Stamp()), check.OK
	return read
}

// awaitStable retries stableOffset until no transactional commit is pending.
func (v *verifier) awaitStable(t *task.Task, group string, partition int32) (offset int64,
	ok bool) {
	for until := t.Now().Plus(stableTimeout); t.Now() < until; t.Sleep(harness.PollInterval) {
		conn := v.Client.Coordinator(t, group, 4)
		if conn == nil {
			continue
		}
		offset, ok = stableOffset(t, conn, group, partition)
		conn.Close()
		if ok {
			return offset, true
		}
	}
	v.Fail("the offset of %s in partition %d does not become stable", group, partition)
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
	reply, ok := harness.Request(t, conn, q)
	if !ok || reply.ErrorCode != 0 || len(reply.Topics) != 1 ||
		reply.Topics[0].Partitions[0].ErrorCode != 0 {
		return 0, false
	}
	return reply.Topics[0].Partitions[0].Offset, true
}

// readCommitted returns a partition's committed records and end offset. It returns false after
// reporting a failure.
func (v *verifier) readCommitted(t *task.Task, topic string, partition kafka.TopicPartition) (
	all []committedRecord, end kafka.Offset, complete bool) {
	until := t.Now().Plus(stableTimeout)
	r := newCommittedReader(topic, partition, 0)
	for end := v.endOf(t, topic, partition, until); r.offset < end; {
		before := r.offset
		got, ok := r.read(t, v.Actor)
		all = append(all, got...)
		if t.Now() > until {
			v.Fail("%s-%d: after %v an open transaction still blocks read_committed at offset %d",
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
func (v *verifier) endOf(t *task.Task, topic string, partition kafka.TopicPartition,
	until kafka.Instant) int64 {
	q := harness.ListOffsets(1, topic, int32(partition.Partition), kafka.LatestTimestamp)
	for ; t.Now() < until; t.Sleep(harness.PollInterval) {
		reply, ok := harness.Request(t, v.Client.Leader(t, partition), q)
		if ok && len(reply.Topics) == 1 && reply.Topics[0].Partitions[0].ErrorCode == 0 {
			return reply.Topics[0].Partitions[0].Offset
		}
	}
	v.Fail("%s-%d: cannot get the end offset", topic, partition.Partition)
	return 0
}

// readDerived reads the transformers' committed offsets and output. It returns false after
// reporting a failure.
func (v *verifier) readDerived(t *task.Task, h *transactions.History) bool {
	if v.shared.derivedID == (kafka.TopicID{}) {
		return true
	}
	for partition := range int32(transactedPartitions) {
		committed, ok := v.awaitStable(t, derivedGroup, partition)
		if !ok {
			return false
		}
		from := v.shared.transactedPartition(partition)
		called := v.Run.Recorder.Stamp()
		again, end, complete := v.readCommitted(t, transacted, from)
		h.Reads = append(h.Reads, committedRead(v.Run, v.Process, called, from, 0, end, again))
		to := kafka.TopicPartition{Topic: v.shared.derivedID, Partition: from.Partition}
		got, _, derivedComplete := v.readCommitted(t, derived, to)
		if !complete || !derivedComplete {
			return false
		}
		p := transactions.Progress{Group: derivedGroup, Partition: from,
			Committed: kafka.Offset(committed), Transforms: true}
		for _, one := range got {
			offset, value, _ := strings.Cut(one.value, " of ")
			at, err := strconv.ParseInt(offset, 10, 64)
			if err != nil {
				v.Fail("%s-%d contains %q, which was never written", derived, partition, one.value)
				return false
			}
			p.Derived = append(p.Derived, check.Record{Offset: kafka.Offset(at),
				Hash: check.HashOf([]byte(value))})
		}
		h.Progress = append(h.Progress, p)
	}
	return true
}
