package simulation

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/task"
)

const (
	// Rule C-ExactlyOnce: The topics have each source record once and in order. A change of offsets
	// applies exactly where the source stopped.
	ruleExactlyOnce = "C-ExactlyOnce"
	// Rule C-Fencing: No source task commits after a task with a later configuration.
	ruleFencing = "C-Fencing"
	// Rule C-Acknowledged: A record that is reported to the source as committed is in the log, at the
	// reported offset.
	ruleAcknowledged = "C-Acknowledged"
	// Rule C-NoLoss: Each valid record reaches the target, and each bad one the dead-letter topic.
	// After a restore, the records that only the target has are reported.
	ruleNoLoss = "C-NoLoss"
	// Rule C-SinkOnce: No aborted record reaches a sink, and the exactly-once protocols write no
	// duplicate.
	ruleSinkOnce = "C-SinkOnce"
	// Rule C-Halt: Once a status shows a halt, no worker continues that task or topic until a restart.
	// No other topic halts.
	ruleHalt = "C-Halt"
	// Rule C-Operator: No valid request of the operator is rejected.
	ruleOperator = "C-Operator"
	// Rule C-Progress: Without faults, the connectors catch up, statuses show running tasks and active
	// topics, and workers stop, each within a minute. Healthy parts catch up while others fail, and a
	// gap, deleted input or a recreated topic halts its topic until the operator acts.
	ruleProgress = "C-Progress"
)

// errNotYet makes the testbed run a client function again.
var errNotYet = errors.New("not yet")

// expected returns the items that a shard must have in its topic, given the operator's seeks.
func (o *origin) expected(shard int) (items []item) {
	next := item{shard: shard}
	for _, s := range append(slices.Clip(o.seeks[shard]), seek{from: o.end}) {
		for ; next.position < s.from; next.position++ {
			if !next.unencodable() {
				items = append(items, next)
			}
		}
		next.position = s.to
	}
	return items
}

// checkSource checks that the topics hold a prefix of each shard's expected items, and returns the
// other items.
func (r *run) checkSource() (missing []item) {
	var remaining [shardCount][]item
	for shard := range remaining {
		remaining[shard] = r.origin.expected(shard)
	}
	for _, p := range dataPartitions() {
		for _, record := range r.bed.Records(p) {
			got := parseItem(record.Key)
			want := remaining[got.shard]
			if len(want) == 0 || got != want[0] || got.partition() != p {
				r.fail(ruleExactlyOnce, "%v has item %v at offset %d, but %v is next; seeks: %+v",
					p, got, record.Offset, want[:min(len(want), 1)], r.origin.seeks[got.shard])
				return nil
			}
			remaining[got.shard] = want[1:]
		}
	}
	return slices.Concat(remaining[:]...)
}

// checkFencing checks that no source task commits after a task with a newer configuration has
// committed.
func (r *run) checkFencing() {
	latest := 0
	for _, c := range r.bed.Committed() {
		for _, p := range dataPartitions() {
			for _, record := range c.Records[p] {
				revision, _ := strconv.Atoi(header(record, "revision"))
				if latest = max(latest, revision); revision < latest {
					r.fail(ruleFencing, "%s committed with revision %d at %v, after revision %d",
						c.Process.Name, revision, c.At, latest)
				}
			}
		}
	}
}

func (r *run) checkAcknowledged() {
	logged := map[acknowledgement]bool{}
	for _, p := range dataPartitions() {
		for _, record := range r.bed.Records(p) {
			logged[acknowledgement{parseItem(record.Key), record.Offset}] = true
		}
	}
	for _, a := range r.origin.acknowledged {
		if skipped := a.unencodable() && a.target == connect.NoOffset; !skipped && !logged[a] {
			r.fail(ruleAcknowledged, "item %v was reported at offset %d of %v, but is not there",
				a.item, a.target, a.partition())
		}
	}
}

func (r *run) checkSink() {
	dead := map[string]bool{}
	for _, l := range r.bed.Records(gateway.TopicPartition{Topic: deadLetterTopic}) {
		const prefix = "__connect.errors."
		dead[fmt.Sprintf("item %s (%s-%s offset %s)", l.Key, header(l, prefix+"topic"),
			header(l, prefix+"partition"), header(l, prefix+"offset"))] = true
	}
	for _, p := range r.sinkPartitions() {
		for _, record := range r.records(p) {
			i := parseItem(record.Key)
			at := position{connect.TopicPartition(p), record.Offset, i}
			name := fmt.Sprintf("item %v (%v offset %d)", i, p, record.Offset)
			copies, bad := r.target.copies[at], i.undecodable() || i.unwritable()
			if bad != dead[name] || bad != (copies == 0) {
				r.fail(ruleNoLoss, "%s: bad %t, dead letter %t, %d copies", name, bad, dead[name], copies)
			} else if copies > 1 && r.target.kind != appending {
				r.fail(ruleSinkOnce, "the target has %d copies of %s", copies, name)
			}
			delete(r.target.copies, at)
			delete(dead, name)
		}
	}
	// The sink may have missed records of the deleted incarnations, but not have repeated them.
	maps.DeleteFunc(r.target.copies, func(p position, copies int) bool {
		return p.Topic == changingTopic && (copies <= 1 || r.target.kind == appending)
	})
	if extra := len(r.target.copies) + len(dead); extra > 0 {
		r.fail(ruleSinkOnce, "the target has %d uncommitted or repeated records: %v", extra,
			r.target.copies)
	}
}

func (r *run) sinkPartitions() []gateway.TopicPartition {
	return append(dataPartitions(), r.changing.All()...)
}

func (r *run) records(p gateway.TopicPartition) []gateway.Record {
	if p.Topic == changingTopic {
		return r.changed[p]
	}
	return r.bed.Records(p)
}

// awaitNoLag waits until the last record of each partition is committed. It also waits for the last
// valid one to reach the target, since the offset may predate a restore or a recreated topic.
func (r *run) awaitNoLag(problem string, partitions []gateway.TopicPartition) {
	r.awaitOperator(problem, func(o *operator) error {
		committed, err := o.gateway.FetchOffsets(task.Group(sinkName), partitions)
		if slices.ContainsFunc(committed, r.lags) {
			return errNotYet
		}
		return err
	})
}

func (r *run) lags(o gateway.Offset) bool {
	for _, record := range slices.Backward(r.records(o.TopicPartition)) {
		if i := parseItem(record.Key); o.Offset <= record.Offset {
			return true
		} else if !i.undecodable() && !i.unwritable() {
			return r.target.copies[position{connect.TopicPartition(o.TopicPartition), record.Offset, i}] == 0
		}
	}
	return false
}

func checkStatuses(o *operator) error {
	notRunning := func(t control.Task) bool { return t.State != control.Running }
	for _, name := range []string{sourceName, sinkName} {
		c, err := o.store.Get(name)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(c.Tasks, notRunning) ||
			!slices.Contains(c.Topics, topicName(0)) || !slices.Contains(c.Topics, topicName(1)) {
			return errNotYet
		}
	}
	return nil
}

func header(r gateway.Record, key string) string {
	for _, h := range r.Headers {
		if h.Key == key {
			return string(h.Value)
		}
	}
	return ""
}
