package simulation

import (
	"odradek/internal/gateway"
	"odradek/sim/testbed"
	"odradek/streams/internal/engine"
)

// written returns the records of the committed transactions, in commit order.
func (r *run) written() testbed.Records {
	all := testbed.Records{}
	for _, c := range r.bed.Committed() {
		for p, records := range c.Records {
			all[p] = append(all[p], records...)
		}
	}
	return all
}

// checkLogs checks that consumers see the input, the committed transactions and nothing else. The
// other checks can then rely on testbed.Commit.Records.
func (r *run) checkLogs(written testbed.Records) *Failure {
	input := testbed.Records{}
	for _, in := range r.Input {
		input[in.To] = append(input[in.To], in.Record)
	}
	for _, p := range r.partitions {
		var d *difference
		if r.isChangelog(p.Topic) {
			d = contents{}.apply(r.bed.Reread(p)).compare(contents{}.apply(written[p]), noHorizon)
		} else {
			d = compareLog(r.bed.Records(p), written[p], input[p])
		}
		if d != nil {
			return failf(ruleLog, causeLibrary, "%v differs from what was committed to it%s",
				p, d.show("log", "committed"))
		}
	}
	return nil
}

// compareLog checks that each record of written is in log at its offset, and that the remaining
// records of log equal input.
func compareLog(log, written, input []gateway.Record) *difference {
	unclaimed := map[int64][]gateway.Record{}
	for i, r := range log {
		unclaimed[r.Offset] = log[i : i+1]
	}
	for i, r := range written {
		if d := compare(unclaimed[r.Offset], written[i:i+1]); d != nil {
			return d
		}
		delete(unclaimed, r.Offset)
	}
	var rest []gateway.Record
	for _, r := range log {
		rest = append(rest, unclaimed[r.Offset]...)
	}
	return compare(rest, input)
}

// localCopy is one instance's active or standby copy of a store.
type localCopy struct {
	process, store string
	partition      int32
	checkpoint     int64
	following      bool // the copy reads the changelog instead of writing it
	contents       contents
}

func (r *run) localCopies() (copies []localCopy) {
	for p := range r.alive {
		for s, partition := range p.engine.Stores {
			if !s.Spec.Global {
				copies = append(copies, localCopy{p.Name, s.Spec.Name, partition,
					s.Checkpoint().Offset, s.Following(), contentsOf(s.Committed())})
			}
		}
	}
	return copies
}

// checkCopies checks that each copy equals its changelog up to its checkpoint.
func (r *replay) checkCopies(copies []localCopy, written testbed.Records) *Failure {
	for _, c := range copies {
		spec, sub := r.graph.Store(c.store)
		t := r.tasks[engine.TaskID{Subtopology: sub.ID, Partition: c.partition}]
		records, want := written[t.changelog(spec)], contents{}
		for i, record := range records {
			if record.Offset < c.checkpoint {
				want.apply(records[i : i+1])
			} else if c.following {
				// This key was written again after the checkpoint, so compaction may have removed its earlier
				// records before the copy read them. Exclude it from the comparison.
				delete(want, string(record.Key))
				delete(c.contents, string(record.Key))
			}
		}
		if d := c.contents.compare(want, t.horizon(spec)); d != nil {
			return failf(ruleReplica, causeLibrary, "store %q on %s differs from %v at offset %d%s",
				c.store, c.process, t.changelog(spec), c.checkpoint, d.show("store", "changelog"))
		}
	}
	return nil
}
