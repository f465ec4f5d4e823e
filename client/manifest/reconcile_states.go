package manifest

import (
	"fmt"
	"slices"
	"strings"
)

// compareState handles state that both topologies have.
func (r *reconciler) compareState(last, next State) {
	texts, worst := last.differences(next)
	if worst == harmless || worst == doubtful && r.declared(Keep, next.Name) {
		return
	}
	var choices []string
	condition := "if its data is still valid"
	if moved := last.movedInput(next); moved != "" {
		condition += fmt.Sprintf(", and %q is partitioned as by Java's producer", moved)
		if slices.Contains(next.Direct, moved) {
			choices = append(choices, fmt.Sprintf("to leave its keys where they are, call Repartition "+
				"on %q, also in place of a Merge", moved))
		}
	}
	if worst == doubtful {
		choices = append(choices, r.choice(condition, Keep, next.Name))
	}
	r.invalidate(next, strings.Join(texts, ", "), choices...)
}

// removeState handles state that the new topology lacks.
func (r *reconciler) removeState(s State) {
	if r.declared(s.discardAction(), s.Name) {
		r.discard(s) // instances of the last topology may use it until they have all stopped
	} else {
		r.replace(s, "the topology no longer has it", r.renameChoices(s)...)
	}
	r.Next.unbind(s.Topic)
}

// renameChoices suggests the new state that most likely continues s.
func (r *reconciler) renameChoices(s State) (choices []string) {
	var candidates []State
	for _, next := range r.Topology.States {
		if _, known := r.last.Topology.State(next.Topic); !known && next.IsStore() == s.IsStore() {
			candidates = append(candidates, next)
		}
	}
	differs := func(next State) bool { _, worst := s.differences(next); return worst != harmless }
	if similar := slices.DeleteFunc(slices.Clone(candidates), differs); len(similar) > 0 {
		candidates = similar
	}
	method := "RenameRepartition"
	if s.IsStore() {
		method = "RenameStore"
	}
	for _, next := range candidates {
		choices = append(choices, fmt.Sprintf("if %q is its new name: add %s(%q, %q) to the topology",
			next.Name, method, originalName(r.Application, s.Topic), next.Name))
	}
	return choices
}

// addState handles state that the last topology lacks.
func (r *reconciler) addState(s State) {
	_, exists := r.Topics[s.Topic]
	missed := slices.IndexFunc(s.Needs, r.hasPassed)
	switch {
	case r.adopting && (r.Unstamped || len(r.Committed) > 0 && exists && !s.IsStore()):
		// No stamp could name its topic.
	case r.hasData(s):
		if !r.declared(Keep, s.Name) {
			r.invalidate(s, fmt.Sprintf("it is new, but topic %q already has data, to which no committed "+
				"offsets belong", s.Topic), r.choice("to add to that data", Keep, s.Name))
		}
	case r.adopting && exists: // it is as old as the application, but empty
	case missed >= 0 && !r.declared(Keep, s.Name):
		r.reportMissed(s, s.Needs[missed])
	case s.IsStore() && slices.ContainsFunc(s.Origins, r.hasOffsets):
		r.warn("%s is new, so it lacks the input that was processed before this deployment", s)
	}
}

// hasPassed reports whether the application has read records of an input, or has written records to
// a changelog.
func (r *reconciler) hasPassed(topic string) bool {
	if s, ok := r.last.Topology.State(topic); ok {
		return r.hasData(s)
	}
	return r.hasOffsets(topic) && !r.Unread[topic]
}

// reportMissed handles new state that would be wrong without the earlier records of a topic.
func (r *reconciler) reportMissed(s State, topic string) {
	keep := r.choice("to accept that", Keep, s.Name)
	if table, ok := r.last.Topology.State(topic); ok {
		r.conflict(s.String(), fmt.Sprintf("it is new, so it would lack the rows that %s already "+
			"has, and give wrong results for them", table), keep)
		return
	}
	r.conflict(s.String(), fmt.Sprintf("it is new, so it would lack the rows of topic %q that the "+
		"application has already read", topic), keep,
		fmt.Sprintf("to load them, and pass them to the later steps: stop all instances and run: "+
			"odradek streams reset %s --input %s --execute", r.Application, topic))
}

// checkNeeds handles an aggregate or a copy of a table that this deployment discards.
func (r *reconciler) checkNeeds(s State) {
	for _, topic := range s.Needs {
		table, _ := r.Topology.State(topic)
		id := r.Topics[topic].ID
		if r.Next.IsDiscarded(id) && !r.last.IsDiscarded(id) && r.hasData(s) &&
			!r.declared(Keep, s.Name) {
			r.lose(s, fmt.Sprintf("it is derived from the rows of %s, which is discarded, so it would "+
				"never remove them", table), r.choice("to accept that", Keep, s.Name))
		}
	}
}

// bindState checks the topic of the instance's state against its binding, or binds it.
func (r *reconciler) bindState(s State) {
	t, exists := r.Topics[s.Topic]
	b, _ := r.Next.Binding(s.Topic)
	need := r.Needs[s.Topic]
	if _, known := r.Next.Topology.State(s.Topic); !known {
		if !exists {
			r.Err = fmt.Errorf("%w: a later deployment has discarded %s; run that version, or stop all "+
				"instances to roll back with it empty", ErrIncompatible, s)
		}
		return
	}
	switch discarded := r.Next.IsDiscarded(t.ID); {
	case !exists:
		// Once the caller has created the topic, its ID shows whether it had been deleted.
	case discarded && b.ID != ID{}:
		r.Stale = s.Topic
	case discarded:
	case b.ID == ID{} && t.Partitions != need.Partitions:
		r.lose(s, fmt.Sprintf("topic %q has %d partitions, but the topology needs %d%s",
			s.Topic, t.Partitions, need.Partitions, movedKeys(s)))
	case b.ID == ID{}:
		if b = (Binding{Topic: s.Topic, ID: t.ID}).grown(need.Keyed); s.IsStore() {
			b.Starts = nil
		}
		r.Next.bind(b)
	case b.ID != t.ID:
		r.lose(s, fmt.Sprintf("topic %q was deleted, so its data is lost", s.Topic))
	case b.Partitions != need.Keyed:
		r.replace(s, fmt.Sprintf("its keys are spread over %d partitions, but would now be spread "+
			"over %d%s", b.Partitions, need.Keyed, movedKeys(s)))
	case !s.IsStore() && t.Partitions != b.Partitions:
		r.replace(s, fmt.Sprintf("topic %q now has %d partitions, but the topology needs %d",
			s.Topic, t.Partitions, b.Partitions))
	}
	if b, _ := r.Next.Binding(s.Topic); exists && b.ID == t.ID && !s.IsStore() {
		if r.started {
			b.Starts = nil
		}
		if lost := r.settle(b); lost != "" && r.hasData(s) {
			r.lose(s, lost)
		} else if lost != "" { // no record is left that could be processed twice
			r.settle(Binding{Topic: s.Topic, ID: t.ID}.grown(b.Partitions))
		}
	}
}

// movedKeys returns the advice for a store whose inputs have new partitions. Without it, the
// records of a key would be processed by two tasks, even after a reset.
func movedKeys(s State) string {
	if len(s.Direct) == 0 {
		return ""
	}
	return fmt.Sprintf("; the old and new records of a key in %q are in different partitions, so "+
		"with any choice below, also add a Repartition step before the store", s.Direct)
}

// invalidate handles a difference that makes the data of s unusable, and reports whether s is
// empty. Then there is no conflict, provided that no instance is about to write to it.
func (r *reconciler) invalidate(s State, difference string, choices ...string) (empty bool) {
	if r.Deploys && !r.hasData(s) {
		r.Exclusive = fmt.Sprintf("%s: %s", s, difference)
		if len(choices) > 0 {
			r.Exclusive += " (" + strings.Join(choices, "; ") + ")"
			r.avoidable = append(r.avoidable, Conflict{s.String(), difference,
				append(choices, "otherwise, since it is empty: stop all instances before you deploy")})
		}
		return true
	}
	if !s.IsStore() {
		choices = append(choices, "to process its records first: run the previous version without "+
			"new input until it has no lag, and stop it")
	}
	r.lose(s, difference, choices...)
	return false
}

// replace is invalidate for a difference that also makes the topic itself unusable.
func (r *reconciler) replace(s State, difference string, choices ...string) {
	if r.invalidate(s, difference, choices...) {
		r.Next.Discard(r.topic(s.Topic))
	}
}

// lose handles a difference that requires the user's consent to continue without the data of s.
func (r *reconciler) lose(s State, difference string, choices ...string) {
	if !r.declared(s.discardAction(), s.Name) {
		choices = append(choices, r.choice("to continue without its data", s.discardAction(), s.Name))
		if last, recorded := r.last.Topology.State(s.Topic); recorded && s.IsStore() && !r.adopting {
			choices = append(choices, fmt.Sprintf("to do the same without a change of code: stop all "+
				"instances and run: odradek streams reset %s --store %s --execute", r.Application, last.Name))
		}
		r.conflict(s.String(), difference, choices...)
		return
	}
	r.Exclusive = fmt.Sprintf("%s is discarded", s)
	r.discard(s)
}

func (r *reconciler) discard(s State) {
	r.warn("discarding the data of %s, as the topology declares", s)
	r.Next.Discard(r.topic(s.Topic))
}

func (r *reconciler) hasData(s State) bool {
	t, exists := r.Topics[s.Topic]
	return exists && !r.Next.IsDiscarded(t.ID) && r.HasData(s.Topic)
}

func (s State) discardAction() Action {
	if s.IsStore() {
		return DiscardStore
	}
	return DiscardRepartition
}
