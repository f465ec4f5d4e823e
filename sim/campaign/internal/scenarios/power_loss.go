package scenarios

import (
	"encoding/binary"
	"fmt"

	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/fault"
)

// With flush.policy=background the guarantee is Kafka's: acknowledged records survive a process
// crash but not a power loss. So a power loss splits the history in two. Each part is checked
// separately, and the logs are compared across the split:
//
//	before   0 ......... logStart ............................ end
//	after    0 ................ logStart .......... end
//	                               the same records    lost
//
// A log may lose only a suffix, and the remaining records must be unchanged. The log start offset
// must not decrease, because that would expose deleted records. Clients then resume writing, the
// process is killed, and no newly acknowledged record may be missing.

// ResumeAfterPowerLoss runs the part of a run that follows the power loss.
func ResumeAfterPowerLoss(r *harness.Run, scan *clients.Scanner, writers *clients.Producers) {
	first := r.Recorder
	r.BeforePowerLoss = &first
	r.Recorder = first.Successor()
	scan.Scan()
	if r.World.Failure() != nil {
		return
	}
	origins := first.Origins()
	carryOver(r, &first.WithoutRetention, &r.Recorder.WithoutRetention, origins, false)
	carryOver(r, &first.WithRetention, &r.Recorder.WithRetention, origins, true)
	r.Stopping = false
	r.AddActor("recovery-idempotent", writers.NewIdempotent)
	r.AddActor("recovery-plain", writers.NewPlain)
	r.AddActor("recovery-consumer", clients.NewConsumer)
	r.World.RunFor(harness.SettleTime)
	r.Stopping = true
	r.Await("the clients finish after the power loss", harness.StepTimeout, r.AllDone)
	scan.Scan()
	r.WithFaults(func() { r.RestartAll(shape.Kill, nil) }, fault.NodeKill)
}

// carryOver compares the scans before and after the power loss, and adds the surviving records to
// second, the history of the time after it.
func carryOver(r *harness.Run, first, second *check.History, origins map[check.Hash]harness.Origin,
	retention bool) {
	last := map[kafka.TopicPartition]*check.Scan{}
	for i := range first.Scans {
		last[first.Scans[i].Partition] = &first.Scans[i]
	}
	for i := range second.Scans {
		after := &second.Scans[i]
		before := last[after.Partition]
		if before == nil {
			continue // the partition was unreadable before the power loss; another check reports that
		}
		if wrong := check.Remains(before, withoutLate(after, before, origins), retention); wrong != "" {
			r.World.Fail("check", fmt.Sprintf("%s-%d after a power loss: %s",
				r.Ledger.ByID[after.Partition.Topic].Name, after.Partition.Partition, wrong))
			return
		}
		r.Sometimes(harness.RecordsLost, after.End < before.End)
		seedHistory(r, second, after, origins)
	}
}

// withoutLate returns a copy of the later scan without the trailing batches that were appended
// since the earlier scan. Such batches come from abandoned or retried requests that arrived late.
func withoutLate(after, before *check.Scan, origins map[check.Hash]harness.Origin) *check.Scan {
	early := *after
	for len(early.Records) > 0 {
		last := early.Records[len(early.Records)-1]
		from, known := origins[last.Hash]
		if last.Offset < before.End || !known ||
			from.Batch.Outcome == check.OK && (from.Batch.Idempotent() || from.Batch.Sends == 1) {
			break
		}
		early.Records, early.End = early.Records[:len(early.Records)-1], last.Offset
	}
	return &early
}

// seedHistory initialises a partition's history after the power loss. It records the surviving
// batches as acknowledged writes. For the offsets before them, it records a placeholder batch that
// was written and then deleted.
func seedHistory(r *harness.Run, h *check.History, found *check.Scan,
	origins map[check.Hash]harness.Origin) {
	acknowledged := func(records []check.Hash, base kafka.Offset) {
		o := r.Recorder.Operation(0, 1)
		o.Return, o.Outcome = 2, check.OK
		h.Produces = append(h.Produces, check.Produce{Operation: o, Partition: found.Partition,
			Records: records, Acks: check.AcksAll, Base: base, ProducerID: kafka.NoProducerID,
			Sends: 1})
	}
	begin := found.LogStart
	index := map[*harness.Produced]int{}
	for i, record := range found.Records {
		from, known := origins[record.Hash]
		if !known {
			continue // the first history's check reports unknown records
		}
		base := record.Offset - kafka.Offset(from.Index)
		begin = min(begin, base)
		at, again := index[from.Batch]
		switch {
		case !again:
			index[from.Batch] = len(h.Produces)
			acknowledged(from.Batch.Records, base)
		case i > 0 && from.Index == 0:
			h.Produces[at].Sends++ // a batch without idempotence may be in the log twice
		}
	}
	start := firstStart(h, found)
	if found.LogStart == 0 {
		return
	}
	gone := make([]check.Hash, begin)
	for i := range gone {
		gone[i] = check.HashOf([]byte("gone"), binary.BigEndian.AppendUint64(nil, uint64(i)))
	}
	if begin > 0 {
		acknowledged(gone, 0)
	}
	if start == 0 {
		return // no DeleteRecords to record: retention deleted the records after the power loss
	}
	o := r.Recorder.Operation(0, 3)
	o.Return, o.Outcome = 4, check.OK
	h.Deletes = append(h.Deletes, check.DeleteRecords{Operation: o, Partition: found.Partition,
		Before: start, LogStart: start})
}

// firstStart returns a partition's start offset right after the power loss. Retention may have
// advanced it during the scan.
func firstStart(h *check.History, found *check.Scan) kafka.Offset {
	start := found.LogStart
	for i := range h.Lists {
		if l := &h.Lists[i]; l.Earliest && l.Partition == found.Partition {
			start = min(start, l.Offset)
		}
	}
	return start
}
