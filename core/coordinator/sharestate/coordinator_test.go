package sharestate

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/coordinator/sharestate/record"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// world is a coordinator with its encoded log. Partitions 0 to 99 of every topic exist.
type world struct {
	*Coordinator
	t       rapid.TB
	log     []batch.Record
	batches int
	// reloads makes every decision compare the coordinator with a reload of its log.
	reloads bool
}

func newWorld(t rapid.TB, updatesPerSnapshot, batchBytesMax int) *world {
	return &world{t: t, reloads: true, Coordinator: New(Options{
		UpdatesPerSnapshot: func() int { return updatesPerSnapshot },
		BatchBytesMax:      func() int { return batchBytesMax },
		Exists:             func(id kafka.TopicPartition) bool { return id.Partition < 100 }})}
}

// commit logs and applies a decision, which must fit one batch.
func (w *world) commit(d coordinator.Decision) (more bool) {
	b := batch.NewBuilder()
	for _, r := range d.Records {
		key, value := r.AppendKey(nil), r.AppendValue(nil)
		b.Append(0, key, value)
		w.log = append(w.log, batch.Record{Key: key, Value: value})
		w.Apply(r)
	}
	if b.Size() > w.options.BatchBytesMax() {
		w.t.Fatalf("a batch of %d bytes exceeds max.message.bytes", b.Size())
	}
	w.batches += min(1, len(d.Records))
	w.Verify()
	if w.reloads {
		w.VerifyReload(coordinator.Moment{Wall: 1}, w.replay)
	}
	return d.More
}

func (w *world) replay(machine coordinator.Machine) {
	for _, r := range w.log {
		machine.Apply(suite.Must(machine.Parse(r.Key, r.Value)))
	}
}

// run submits operations together and returns their outcomes.
func (w *world) run(ops ...Operation) (outcomes []Outcome) {
	var requests []coordinator.Request
	for _, op := range ops {
		requests = append(requests, coordinator.Request{Body: &Request{Operation: op}})
	}
	for len(requests) > 0 {
		d, taken := w.Handle(coordinator.Moment{Wall: 1}, requests)
		w.commit(d)
		for _, a := range d.Responses {
			outcomes = append(outcomes, a.Response.(*Response).Outcome)
		}
		requests = requests[taken:]
	}
	return outcomes
}

func keyOf(p kafka.Partition) record.Key {
	id := kafka.TopicPartition{Topic: kafka.TopicID{byte(p % 2)}, Partition: p}
	return record.Key{Group: "g", Partition: id}
}

func on(p kafka.Partition, op Operation) Operation {
	op.Key = keyOf(p)
	return op
}

func initializeOp(epoch int32, start kafka.Offset) Operation {
	return on(0, Operation{API: kmsg.InitializeShareGroupState, StateEpoch: epoch, StartOffset: start})
}

func readOp(leader kafka.LeaderEpoch) Operation {
	return on(0, Operation{API: kmsg.ReadShareGroupState, LeaderEpoch: leader})
}

func writeOp(epoch int32, leader kafka.LeaderEpoch, start kafka.Offset,
	ranges ...record.Range) Operation {
	return on(0, Operation{API: kmsg.WriteShareGroupState, StateEpoch: epoch, LeaderEpoch: leader,
		StartOffset: start, Ranges: ranges})
}

func deleteOp() Operation { return on(0, Operation{API: kmsg.DeleteShareGroupState}) }

func span(first, last kafka.Offset, state int8, count int16) record.Range {
	return record.Range{First: first, Last: last, State: state, DeliveryCount: count}
}

func TestSharePartitionLifecycle(t *testing.T) {
	const available, accepted = record.Available, record.Acknowledged
	overwrite := initializeOp(3, 1)
	overwrite.Overwrite = true
	w := newWorld(t, 500, 240) // with this batch limit, a snapshot holds at most four ranges
	for _, step := range []struct {
		name string
		op   Operation
		// want is the error code, or NONE. If the operation writes a record, the record's type and the
		// new start offset and ranges follow.
		want string
	}{
		{"early read", readOp(0), "INVALID_REQUEST"},
		{"early write", writeOp(2, 0, 0), "INVALID_REQUEST"},
		{"unknown partition", on(100, initializeOp(2, 0)), "UNKNOWN_TOPIC_OR_PARTITION"},
		{"negative partition", on(-1, initializeOp(2, 0)), "INVALID_REQUEST"},
		{"initialize", initializeOp(2, -1), "NONE snapshot -1 []"},
		{"new leader", readOp(5), "NONE update -1 []"},
		{"repeated read", readOp(5), "NONE"},
		{"release", writeOp(2, 5, 10, span(10, 19, available, 1)), "NONE update 10 [{10 19 0 1}]"},
		{"accept", writeOp(2, 5, 12, span(15, 19, accepted, 2)),
			"NONE update 12 [{12 14 0 1} {15 19 2 2}]"},
		{"delayed release", writeOp(2, 5, 10, span(10, 19, available, 1)),
			"NONE update 12 [{12 14 0 1} {15 19 2 2}]"},
		{"delayed release with a higher count", writeOp(2, 5, 10, span(15, 15, available, 3)),
			"NONE snapshot 12 [{12 14 0 1} {15 19 2 2}]"},
		{"delayed initialize", initializeOp(2, -1), "NONE"},
		{"old leader's read", readOp(4), "FENCED_LEADER_EPOCH"},
		{"old leader's write", writeOp(2, 4, 30), "FENCED_LEADER_EPOCH"},
		{"empty range", writeOp(2, 5, 30, span(41, 40, accepted, 1)), "INVALID_REQUEST"},
		{"acquired state", writeOp(2, 5, 30, span(40, 40, 1, 1)), "INVALID_REQUEST"},
		{"too many ranges", writeOp(2, 5, 12, span(13, 13, accepted, 2), span(30, 30, accepted, 1)),
			"MESSAGE_TOO_LARGE"},
		{"negative state epoch", writeOp(-1, 5, 20), "INVALID_REQUEST"},
		{"negative leader epoch", writeOp(2, -1, 20), "INVALID_REQUEST"},
		{"read without an epoch", readOp(-1), "INVALID_REQUEST"},
		{"initialize without an epoch", initializeOp(-1, 0), "INVALID_REQUEST"},
		{"advance", writeOp(2, 5, 20), "NONE update 20 []"},
		{"reset", initializeOp(3, 4), "NONE snapshot 4 []"},
		{"write from before the reset", writeOp(2, 5, 30), "FENCED_STATE_EPOCH"},
		{"write for a deleted group", writeOp(9, 5, 30), "FENCED_STATE_EPOCH"},
		{"old initialize", initializeOp(2, 0), "FENCED_STATE_EPOCH"},
		{"reset within an epoch", overwrite, "NONE snapshot 1 []"},
		{"delete", deleteOp(), "NONE snapshot 0 []"},
		{"repeated delete", deleteOp(), "NONE"},
		{"late write", writeOp(3, 5, 30), "INVALID_REQUEST"},
	} {
		before := len(w.log)
		got := w.run(step.op)[0].Code.String()
		for _, r := range w.log[before:] {
			var state record.State
			if p, ok := w.partitions.Get(step.op.Key); ok {
				state = p.State
			}
			kind := []string{"snapshot", "update"}[r.Key[1]]
			got += fmt.Sprintf(" %s %d %v", kind, state.StartOffset, state.Ranges)
		}
		if got != step.want {
			t.Errorf("%s: got %s, want %s", step.name, got, step.want)
		}
	}
}

func TestIndependentOperationsShareABatch(t *testing.T) {
	var initializations, writes []Operation
	for p := range kafka.Partition(100) {
		initializations = append(initializations, on(p, initializeOp(1, 0)))
		writes = append(writes, on(p, writeOp(1, 0, 5)))
	}
	w := newWorld(t, 500, 1<<20)
	if w.run(append(initializations, writes...)...); w.batches != 2 || len(w.log) != 200 {
		t.Errorf("got %d records in %d batches, want 200 in 2", len(w.log), w.batches)
	}
}
