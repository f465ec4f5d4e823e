package simulation

import (
	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/sim/testbed"
	"odradek/streams/internal/store"
	"odradek/streams/internal/topics"
)

// logID identifies a partition even if its topic is recreated.
type logID struct {
	gateway.TopicPartition
	id [16]byte
}

// logOf returns the log that an engine with this set of topics means by p. The set lacks the topics
// that sinks choose per record, which are never recreated.
func (r *run) logOf(set *topics.Set, p gateway.TopicPartition) logID {
	if id, known := set.IDs[p.Topic]; known {
		return logID{p, id}
	}
	return logID{p, r.bed.Topic(p.Topic).ID}
}

// logs returns the sorted partitions of the existing topics, except for the manifest's.
func (r *run) logs() (logs []logID) {
	for _, t := range r.bed.Topics() {
		for i := range t.Partitions {
			if t.Name != manifest.LogTopic(r.graph().Application) {
				logs = append(logs, logID{gateway.TopicPartition{Topic: t.Name, Partition: i}, t.ID})
			}
		}
	}
	return logs
}

// written returns the records of the committed transactions, in commit order.
func (r *run) written() map[logID][]gateway.Record {
	all := map[logID][]gateway.Record{}
	for _, c := range r.bed.Committed() {
		for p, records := range c.Records {
			l := r.logOf(c.Note.(*transaction).topics, p)
			all[l] = append(all[l], records...)
		}
	}
	return all
}

// input returns the input records of the existing topics.
func (r *run) input() testbed.Records {
	input := testbed.Records{}
	for i, in := range r.Input {
		if !r.incident.Recreate || in.To.Topic != r.incident.Topic || i >= r.incident.position {
			input[in.To] = append(input[in.To], in.Record)
		}
	}
	return input
}

// checkLogs checks that consumers see the input, the committed transactions and nothing else. The
// other checks can then rely on testbed.Commit.Records.
func (r *run) checkLogs(written map[logID][]gateway.Record) *Failure {
	input := r.input()
	for _, l := range r.logs() {
		var d *difference
		if p := l.TopicPartition; r.isChangelog(p.Topic) || r.isCompactedInput(p.Topic) {
			want := contents{}.apply(input[p]).apply(written[l])
			d = contents{}.apply(r.bed.Reread(p)).compare(want, store.NoHorizon)
		} else {
			d = compareLog(r.bed.Records(p), written[l], input[p])
		}
		if d != nil {
			return failf(ruleLog, causeLibrary, "%v differs from what was committed to it%s",
				l.TopicPartition, d.show("log", "committed"))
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
	process    string
	store      string
	changelog  logID
	checkpoint int64
	following  bool // the copy reads the changelog instead of writing it
	contents   contents
}

func (r *run) localCopies() (copies []localCopy) {
	for p := range r.alive {
		for s, partition := range p.engine.Stores {
			if !s.Spec.Global {
				changelog := gateway.TopicPartition{Topic: s.Spec.Changelog, Partition: partition}
				copies = append(copies, localCopy{p.Name, s.Spec.Name, r.logOf(p.engine.Topics(), changelog),
					s.Checkpoint().Offset, s.Following(), contentsOf(s.Committed())})
			}
		}
	}
	return copies
}

// checkCopies checks that each copy equals its changelog up to its checkpoint.
func (r *replay) checkCopies(copies []localCopy) *Failure {
	for _, c := range copies {
		records, want := r.written[c.changelog], contents{}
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
		if d := c.contents.compare(want, r.horizon(c.changelog.TopicPartition)); d != nil {
			return failf(ruleReplica, causeLibrary, "store %q on %s differs from %v at offset %d%s",
				c.store, c.process, c.changelog.TopicPartition, c.checkpoint,
				d.show("store", "changelog"))
		}
	}
	return nil
}

// horizon returns the lowest timestamp that has not expired in the store of a changelog.
func (r *replay) horizon(changelog gateway.TopicPartition) int64 {
	if t := r.owners[changelog]; t != nil {
		for _, s := range t.stores {
			if s.changelog == changelog {
				return s.Horizon()
			}
		}
	}
	return store.NoHorizon
}
