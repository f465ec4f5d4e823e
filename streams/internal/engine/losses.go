package engine

import (
	"slices"

	"odradek/streams/internal/recovery"
)

// checkLosses fails with a retriable error until Setup has compared the losses of the group's
// offsets, and the losses and restores of the named outputs. The periodic check of the topics is
// too late for offsets that a task is about to use, and omits the topics chosen per record.
func (e *Engine) checkLosses(routed []string) error {
	if !e.layout.HasStore {
		return nil
	}
	application, d := e.config.Graph.Application, &e.deployment
	report, err := recovery.Describe(e.gateway, application, routed)
	if err != nil {
		return err
	}
	changed := len(report.Offsets.LossesOf(application)) > len(e.layout.OffsetLosses)
	for i, name := range routed {
		current, known := report.Topics[i], e.layout.Ancestry[name]
		outdated := func(t *assigned) bool { return t.facts.Outputs.IsRestored(name, current) }
		affected := len(current.Losses) > 0 || slices.ContainsFunc(e.tasks, outdated) ||
			recovery.IsOmittedAndRestored(&d.log, name, current)
		compared := current.ID == known.ID && len(current.Losses) <= len(known.Losses)
		if !affected || compared {
			continue
		}
		changed = true
		if !slices.Contains(d.routed, name) {
			d.routed = append(d.routed, name)
		}
	}
	if changed {
		return e.awaitManifest()
	}
	return nil
}

// checkRoutedLosses calls checkLosses for the topics that the running tasks have chosen, and for
// those that commits omit.
func (e *Engine) checkRoutedLosses() error {
	if !e.layout.HasStore {
		return nil
	}
	names, err := e.deployment.log.OmittedTopics()
	if err != nil {
		return err
	}
	names = append(names, e.routes.names...)
	for _, t := range e.running {
		names = append(names, t.routedOutputs()...)
	}
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	return e.checkLosses(slices.Compact(names))
}

// routedOutputs returns the recorded outputs of a task that chooses topics per record.
func (t *assigned) routedOutputs() (names []string) {
	if !t.routed {
		return nil
	}
	for _, o := range t.facts.Outputs {
		names = append(names, o.Topic)
	}
	return names
}
