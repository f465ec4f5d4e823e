package page

import (
	"cmp"
	"fmt"
	"slices"

	"odradek/core/base/readable"
	"odradek/core/kafka"
	"odradek/sim/story"
	"odradek/sim/trace"
)

// partition is a partition's history as history.js reads it.
type partition struct {
	// Name is unique in the run. The partitions of a recreated topic get the suffix "~2", "~3" and so
	// on.
	Name  string `json:"name"`
	Steps []step `json:"steps"`
}

// step is a story.Step or an acknowledgement. Its field names are short because a run has many
// thousands of them.
type step struct {
	At   int64          `json:"t"`
	Kind story.StepKind `json:"k"`
	// Text and Why are indexes into data.Texts.
	Text       int         `json:"x"`
	Why        int         `json:"y"`
	Assignment *assignment `json:"a,omitempty"`
	// Replica holds a replica's state, in this order: broker ID, status, leader, leader epoch, log
	// start offset, high watermark, flushed end offset and log end offset.
	Replica []int64 `json:"r,omitempty"`
	// Epochs holds pairs of an epoch and its first offset. It is omitted if the replica's epochs are
	// unchanged.
	Epochs [][2]int64 `json:"e,omitzero"`
	// Acknowledged holds the leader epoch, first offset and end offset of the records whose
	// acknowledgement reached the producer in this step.
	Acknowledged []int64 `json:"c,omitempty"`
}

type assignment struct {
	Leader   kafka.BrokerID    `json:"leader"`
	Epoch    kafka.LeaderEpoch `json:"epoch"`
	Replicas []kafka.BrokerID  `json:"replicas"`
	ISR      []kafka.BrokerID  `json:"isr"`
	ELR      []kafka.BrokerID  `json:"elr"`
}

func newPartitions(recorded *trace.Partitions, events []story.Event, texts *interned) []partition {
	acknowledged := map[string][]story.Acknowledgement{}
	for _, a := range story.Acknowledgements(events) {
		if !recorded.Full || a.At < recorded.FullAt {
			acknowledged[a.Partition] = append(acknowledged[a.Partition], a)
		}
	}
	partitions, uses := []partition{}, map[string]int{}
	for _, h := range recorded.Histories {
		name := fmt.Sprintf("%s-%d", h.Topic, h.Partition)
		steps := append(newSteps(h, texts), acknowledgementSteps(h, acknowledged[name], texts)...)
		slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(a.At, b.At) })
		name = readable.Line(name)
		if uses[name]++; uses[name] > 1 {
			name = fmt.Sprintf("%s~%d", name, uses[name])
		}
		partitions = append(partitions, partition{name, steps})
	}
	return partitions
}

func newSteps(h *trace.PartitionHistory, texts *interned) (steps []step) {
	epochs := map[kafka.BrokerID][]trace.EpochStart{}
	for _, s := range story.Steps(h) {
		next := step{At: int64(s.At), Kind: s.Kind, Text: texts.add(s.Text), Why: texts.add(s.Why)}
		if a := s.Assignment; a != nil {
			next.Assignment = &assignment{a.Leader, a.LeaderEpoch,
				notNil(a.Replicas), notNil(a.ISR), notNil(a.ELR)}
		}
		if r := s.Replica; r != nil {
			next.Replica = []int64{int64(r.Broker), int64(r.Status), int64(r.Leader),
				int64(r.LeaderEpoch), int64(r.LogStartOffset), int64(r.HighWatermark),
				int64(r.FlushedEndOffset), int64(r.LogEndOffset)}
			if !slices.Equal(epochs[r.Broker], r.Epochs) {
				epochs[r.Broker], next.Epochs = r.Epochs, [][2]int64{}
				for _, e := range r.Epochs {
					next.Epochs = append(next.Epochs, [2]int64{int64(e.Epoch), int64(e.Offset)})
				}
			}
		}
		steps = append(steps, next)
	}
	return steps
}

// notNil makes an empty list encode as [] rather than null.
func notNil(ids []kafka.BrokerID) []kafka.BrokerID { return append([]kafka.BrokerID{}, ids...) }
