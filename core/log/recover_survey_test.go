package log

import (
	"slices"
	"testing"

	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/segment"
	"odradek/core/order"
)

// Shard 0 drops a log at startup, and another shard later creates one for the same partition.
func TestRecreatedLogSurvivesAnyOrderOfTheJournals(t *testing.T) {
	const dropped, recreated = 1, 2
	state := func(incarnation uint64, sequence journal.Sequence) journal.Entry {
		s := logstate.State{Topic: "t", Incarnation: incarnation, Segments: []segment.State{{}}}
		return journal.Entry{Kind: journal.State, Sequence: sequence, Data: s.Encode(nil)}
	}
	for at := 1; at <= 3; at++ {
		entries := []journal.Entry{state(dropped, 0), state(dropped, 1),
			{Kind: journal.Delete, Sequence: 2, Base: dropped}}
		logs := order.NewMap[kafka.TopicPartition, *RecoveredLog](kafka.TopicPartition.Compare)
		r := &recovery{logs: logs}
		for _, e := range slices.Insert(entries, at, state(recreated, 1)) {
			if err := r.survey(e); err != nil {
				t.Fatal(err)
			}
		}
		if _, l, _ := logs.First(); l.deleted || l.state.Incarnation != recreated {
			t.Errorf("position %d: incarnation %d, deleted %v", at, l.state.Incarnation, l.deleted)
		}
	}
}
