package simulation

import (
	"context"
	"fmt"
	"maps"

	"odradek/connect"
	"odradek/connect/internal/extension"
)

// awareness is how much a sink knows of restores.
type awareness int

const (
	translating awareness = iota // stores offsets with its rows, and sets HandlesRestores
	stateless                    // uses only the group's offsets
	comparing                    // stores offsets, and starts over if the topic ID differs
	awarenesses
)

// offsetRow is the offset that rowSink stores for a partition.
type offsetRow struct {
	topicID [16]byte
	next    int64
	witness string
}

func (r *sinkRestores) plugin(o *owner) connect.Plugin {
	open := func(_ context.Context, t *connect.Task) (connect.Sink, error) {
		s := &appendingSink{owner: o, task: t, restoresAtOpen: r.restores}
		if r.awareness == stateless {
			return struct{ connect.Sink }{s}, nil // without Resume
		}
		return &rowSink{appendingSink: s, scenario: r, topicIDs: map[string][16]byte{}}, nil
	}
	return connect.Plugin{Name: sinkName, OpenSink: open, HandlesRestores: r.awareness == translating}
}

// rowSink writes its records together with a compare-and-set of their offsetRow.
type rowSink struct {
	*appendingSink
	scenario  *sinkRestores
	expected  map[connect.TopicPartition]offsetRow
	topicIDs  map[string][16]byte
	witnesses extension.WorkerEvidence
}

func (s *rowSink) UseWorker(w extension.WorkerEvidence) { s.witnesses = w }

func (s *rowSink) StoredWitness(p connect.TopicPartition) string { return s.expected[p].witness }

func (s *rowSink) Resume(_ context.Context, offsets []connect.SinkOffset) error {
	s.expected = maps.Clone(s.scenario.rows)
	for i, o := range offsets {
		s.topicIDs[o.Topic] = o.TopicID
		row := s.expected[o.TopicPartition]
		switch {
		case s.scenario.awareness == translating:
			offsets[i].Offset, _ = s.task.TranslateOffset(o, row.topicID, row.next)
		case row.topicID == o.TopicID:
			offsets[i].Offset = row.next
		default:
			offsets[i].Offset = connect.NoOffset
		}
	}
	return nil
}

func (s *rowSink) Flush(context.Context) error {
	return s.request(func() error {
		rows := s.scenario.rows
		for _, p := range s.buffer {
			if rows[p.TopicPartition] != s.expected[p.TopicPartition] {
				return fmt.Errorf("another task has written %v", p.TopicPartition)
			}
		}
		for _, p := range s.buffer {
			next := p.offset + 1
			row := offsetRow{s.topicIDs[p.Topic], next, s.witnesses.Witness(p.TopicPartition, next)}
			rows[p.TopicPartition] = row
			s.expected[p.TopicPartition] = row
		}
		s.target.add(s.buffer, 1)
		s.buffer = nil
		return nil
	})
}
