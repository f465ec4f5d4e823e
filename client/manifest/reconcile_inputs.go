package manifest

import (
	"fmt"
	"slices"

	"odradek/client/gateway"
)

// bindInputs checks the instance's inputs against their bindings, and binds the new ones. A binding
// outlives its input, as the offsets do, in case a later topology reads the topic again.
func (r *reconciler) bindInputs() {
	for _, topic := range r.Topology.Inputs {
		r.bindInput(topic, topic)
	}
	for _, pattern := range r.Topology.Patterns {
		r.bindMatches(pattern)
	}
}

// bindMatches handles the topics of a pattern. Only those that match when the pattern is deployed
// have a start position. Any other, including one that was recreated, starts at its beginning.
func (r *reconciler) bindMatches(pattern string) {
	first := r.Deploys && !slices.Contains(r.last.Topology.Patterns, pattern)
	for _, topic := range r.Matched[pattern] {
		t := r.Topics[topic]
		if b, bound := r.Next.Binding(topic); !bound && !first || b.Matched && b.ID != t.ID {
			r.Next.bind(Binding{Topic: topic, ID: t.ID, Matched: true}.grown(t.Partitions))
		}
		r.bindInput(pattern, topic)
	}
	// Forget deleted topics, so that the manifest stays small. A topic may be missing from just one
	// broker's metadata, so keep the start positions that could not be restored.
	matches, err := CompilePattern(r.Application, pattern)
	r.Next.Topics = slices.DeleteFunc(r.Next.Topics, func(b Binding) bool {
		_, exists := r.Topics[b.Topic]
		return b.Matched && !exists && err == nil && matches(b.Topic) &&
			!slices.ContainsFunc(b.Starts, func(s Start) bool { return s.Offset > 0 })
	})
}

// bindInput handles a topic that source, its name or a pattern, selects.
func (r *reconciler) bindInput(source, topic string) {
	t, subject := r.Topics[topic], fmt.Sprintf("input %q", topic)
	b, bound := r.Next.Binding(topic)
	if _, recorded := r.last.Binding(topic); r.started && recorded {
		b.Starts = nil
	}
	var difference string
	switch {
	case !bound:
		b = Binding{Topic: topic, ID: t.ID}.grown(t.Partitions)
		if r.hasOffsets(topic) {
			b = b.rewound()
		} else if !r.wasMatched(topic) {
			offsets := r.StartOffsets(source, topic)
			for p := range min(len(offsets), len(b.Starts)) {
				b.Starts[p].Offset = offsets[p]
			}
		}
	case b.ID != t.ID:
		difference = fmt.Sprintf("it was deleted and created again (topic ID %s -> %s)", b.ID, ID(t.ID))
	case t.Partitions < b.Partitions:
		r.Stale = topic
	}
	b.Matched = source != topic
	if difference == "" {
		difference = r.settle(b.grown(t.Partitions))
	}
	if difference == "" {
		return
	} else if r.declared(DiscardOffsets, topic) {
		r.warn("%s is read from its beginning, as the topology declares: %s", subject, difference)
		r.Next.Rewind(t)
		return
	}
	r.conflict(subject, difference,
		fmt.Sprintf("to keep the state and read it from its beginning: stop all instances and run: "+
			"odradek streams reset %s --input %s --execute", r.Application, topic),
		r.choice("to do the same from the code", DiscardOffsets, topic))
}

// settle binds a topic that tasks read, without the start positions that committed offsets have
// replaced. If a partition has neither, settle describes the loss.
func (r *reconciler) settle(b Binding) (lost string) {
	starts := b.Starts
	b.Starts = nil
	for p := range b.Partitions {
		partition := gateway.TopicPartition{Topic: b.Topic, Partition: p}
		pending := len(starts) > 0 && starts[0].Partition == p
		switch {
		case r.Committed[partition]:
		case pending:
			b.Starts = append(b.Starts, starts[0])
		case lost == "":
			lost = fmt.Sprintf("the committed offset of %s has expired or was deleted, so records would "+
				"be processed twice; if you know the position, set it with odradek groups reset-offsets",
				partition)
		}
		if pending {
			starts = starts[1:]
		}
	}
	r.Next.bind(b)
	return lost
}

// wasMatched reports whether a pattern of the last topology selects a topic. That topology would
// have read it from its beginning, so it is not a new input.
func (r *reconciler) wasMatched(topic string) bool {
	return slices.ContainsFunc(r.last.Topology.Patterns, func(pattern string) bool {
		matches, err := CompilePattern(r.Application, pattern)
		return err == nil && matches(topic)
	})
}

// sharesMatch reports whether a pattern of either topology selects a topic that the other reads.
func (r *reconciler) sharesMatch() bool {
	topics := slices.Clone(r.Topology.Inputs)
	for _, pattern := range r.Topology.Patterns {
		topics = append(topics, r.Matched[pattern]...)
	}
	return slices.ContainsFunc(topics, r.wasMatched) || overlap(topics, r.last.Topology.Inputs)
}

func (r *reconciler) hasOffsets(topic string) bool {
	for p := range r.Topics[topic].Partitions {
		if r.Committed[gateway.TopicPartition{Topic: topic, Partition: p}] {
			return true
		}
	}
	return false
}

// topic describes a topic that need not exist.
func (r *reconciler) topic(name string) gateway.Topic {
	t := r.Topics[name]
	t.Name = name
	return t
}
