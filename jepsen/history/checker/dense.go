package checker

import (
	"slices"

	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/jepsen/history"
)

// denseAttemptsMax limits the attempts of a send for package check, which enumerates them.
const denseAttemptsMax = 1000

// crossCheckClaimsMax limits the partitions on which package check runs although it can only
// confirm the other checks. It doubles their memory.
const crossCheckClaimsMax = 200_000

// checkDense checks a log whose offsets have no gaps. Package check then proves more, for example
// that some send accounts for each offset that was deleted unread.
func (a *analysis) checkDense() {
	// Even a transaction whose sends all failed may write a marker.
	isTransactional := func(send *operation) bool { return send.txn != nil }
	if !a.rules.Dense || slices.ContainsFunc(a.sends, isTransactional) {
		return
	}
	a.checkGaps()
	a.checkLength()
	if len(a.examples) > 0 || len(a.doubts) > 0 || a.records.Tail > 0 || !a.suitsCheck() {
		return
	}
	isFullyScanned := a.finalScan.start == 0 && !a.rules.Compacted
	if isFullyScanned && !a.lenient && len(a.claims) > crossCheckClaimsMax {
		return
	}
	verdict := check.Run(a.toCheck())
	for _, violation := range verdict.Violations {
		var proof evidence
		for _, op := range slices.Concat(a.sends, a.reads, a.deletes) {
			if slices.Contains(violation.Operations, int(a.lines[op.call])) {
				proof.context = append(proof.context, op)
			}
		}
		if len(proof.context) == 0 {
			proof.context = []*operation{a.finalScan}
		}
		a.report(violation.Check, proof, "%s (operations are numbered by line)", violation.Came)
	}
	a.doubts = append(a.doubts, verdict.Open...)
}

func (a *analysis) checkGaps() {
	if a.rules.Compacted {
		return
	}
	for i := range a.claims {
		c := &a.claims[i]
		if !c.isAppend() && c.to-c.from > int64(len(c.op.records)) {
			a.report(OffsetGap, about().with(c.op), "%s returned only %s for the offsets %d to %d",
				c.op, plural(len(c.op.records), "record"), c.from, c.to-1)
		}
	}
}

// checkLength finds a gap that no read spans, if the log is longer than all sends together.
func (a *analysis) checkLength() {
	// A deletion allows any number of copies; see mayExpireProducer.
	mayHaveOthers := a.rules.Foreign || len(a.gaps) > 0 || a.deletableBy(never) > a.first
	if mayHaveOthers || len(a.examples) > 0 {
		return
	}
	end := a.first
	for _, send := range a.sends {
		if send.outcome != failed {
			end += int64(send.attempts) * int64(len(send.records))
		}
	}
	if beyond := a.between(end, unbounded); len(beyond) > 0 {
		a.report(OffsetGap, about(beyond[0]),
			"%s, but all sends together fill only the offsets below %d", beyond[0], end)
	}
}

// suitsCheck reports whether the partition meets the requirements of package check.
func (a *analysis) suitsCheck() bool {
	if a.rules.Foreign || a.first > 0 || a.finalScan == nil {
		return false
	}
	overlapsScan := func(op *operation) bool {
		return op.call > a.finalScan.call || (op.outcome == succeeded && op.ret > a.finalScan.call)
	}
	seen := map[symbol]bool{}
	for _, send := range a.sends {
		if overlapsScan(send) || send.attempts > denseAttemptsMax {
			return false
		}
		for _, r := range send.records {
			if seen[r.value] {
				return false
			}
			seen[r.value] = true
		}
	}
	return !slices.ContainsFunc(a.reads, func(read *operation) bool {
		switch {
		case reachOf(read) > a.finalScan.end:
			return true
		case read.f == history.Scan:
			return read.offset != noOffset || read.start == noOffset || read.end == noOffset
		case read.f == history.Poll:
			return read.offset == noOffset || read.end == noOffset
		}
		return false
	})
}

func (a *analysis) toCheck() *check.History {
	partition := kafka.TopicPartition{Partition: kafka.Partition(a.index)}
	h := &check.History{
		Names:    map[kafka.TopicID]string{partition.Topic: a.topic.name},
		Produces: make([]check.Produce, 0, len(a.sends)),
		Fetches:  make([]check.Fetch, 0, len(a.reads)),
		Rules: check.Rules{
			StaleFetch: a.rules.Stale, Elections: a.rules.Stale,
			Retention: a.rules.Retention, Compacted: a.rules.Compacted,
		},
	}
	for _, send := range a.sends {
		h.Produces = append(h.Produces, a.toProduce(send, partition))
	}
	for _, read := range a.reads {
		a.addRead(h, read, partition)
	}
	for _, op := range a.deletes {
		deletion := check.DeleteRecords{
			Operation: a.toOperation(op), Partition: partition,
			Before: kafka.Offset(op.offset), LogStart: kafka.Offset(op.start),
		}
		if op.start == noOffset {
			deletion.Outcome = check.Unknown
		}
		h.Deletes = append(h.Deletes, deletion)
	}
	return h
}

func (a *analysis) toOperation(op *operation) check.Operation {
	outcomes := [...]check.Outcome{unknown: check.Unknown, succeeded: check.OK, failed: check.Failed}
	return check.Operation{
		ID: int(a.lines[op.call]), Process: int(op.process),
		Call: check.Event(op.call), Return: check.Event(op.ret), Outcome: outcomes[op.outcome],
	}
}

func (a *analysis) toProduce(send *operation, partition kafka.TopicPartition) check.Produce {
	produce := check.Produce{
		Operation: a.toOperation(send), Partition: partition, Acks: int16(send.acks),
		Base: kafka.Offset(send.offset), ProducerID: kafka.NoProducerID, Sends: int(send.attempts),
	}
	if send.producer != 0 {
		produce.ProducerID = kafka.ProducerID(send.producer)
	}
	if send.sequence >= 0 {
		// Package check would order the batches by their calls, so each gets a producer of its own.
		produce.ProducerID += kafka.ProducerID(send.call) << 32
	}
	for _, r := range send.records {
		produce.Records = append(produce.Records, check.Hash(r.value))
		if a.rules.Compacted {
			produce.Keys = append(produce.Keys, check.Hash(r.key))
			produce.Tombstones = append(produce.Tombstones, r.isTombstone())
		}
	}
	return produce
}

func (a *analysis) addRead(h *check.History, read *operation, partition kafka.TopicPartition) {
	op := a.toOperation(read)
	start, end := kafka.Offset(read.start), kafka.Offset(read.end)
	records := make([]check.Record, len(read.records))
	for i, r := range read.records {
		records[i] = check.Record{Offset: kafka.Offset(r.offset), Hash: check.Hash(r.value)}
	}
	switch read.f {
	case history.Scan:
		h.Scans = append(h.Scans, check.Scan{
			Operation: op, Partition: partition, LogStart: start, End: end, Records: records,
		})
	case history.Poll:
		// A poll, unlike a fetch, continues at the log start offset if its position was deleted.
		from := kafka.Offset(read.offset)
		if len(records) > 0 {
			from = kafka.Offset(a.readClaim(read).from)
		}
		h.Fetches = append(h.Fetches, check.Fetch{
			Operation: op, Partition: partition, Offset: from,
			LogStart: start, HighWatermark: end, Records: records,
		})
	default:
		for i, offset := range []kafka.Offset{start, end} {
			if offset != kafka.NoOffset {
				h.Lists = append(h.Lists, check.ListOffsets{
					Operation: op, Partition: partition, Earliest: i == 0, Offset: offset,
				})
			}
		}
	}
}
