package engine

import (
	"fmt"

	"odradek/client/gateway"
	"odradek/client/manifest"
)

// shareSightings records the misplaced keys of stores for queries, and the keys of inputs that must
// be co-partitioned. It fails if one of the latter has reached two tasks, also on different
// instances. It runs before each commit, and between transactions for the stored rows of a task
// without input.
func (e *Engine) shareSightings() error {
	var all []manifest.Sighting
	for _, t := range e.running {
		pending, err := t.runner.Sightings()
		if err != nil {
			return err
		}
		all = append(all, pending...)
		for _, s := range t.strays {
			all = append(all, s.Pending()...)
		}
	}
	if len(all) == 0 {
		return nil
	}
	if err := e.recordSightings(all); err != nil {
		return fmt.Errorf("record the partitions of keys: %w", err)
	}
	for _, t := range e.running {
		for _, s := range t.strays {
			s.Recorded()
		}
		if err := t.runner.CompareKeys(); err != nil {
			return err
		}
	}
	return nil
}

// recordSightings also works after a stop, since the last commit depends on it.
func (e *Engine) recordSightings(all []manifest.Sighting) error {
	log := &e.deployment.log
	stoppable := log.Gateway
	defer func() { log.Gateway = stoppable }()
	return stoppable.IgnoreStop(func(g gateway.Gateway) error {
		log.Gateway = g
		return log.RecordSightings(all)
	})
}

// watchStrays looks for misplaced keys in the stores that can be queried.
func (e *Engine) watchStrays(t *assigned) {
	t.strays = nil
	for _, s := range t.stores {
		if s.Spec.Schema == nil {
			continue
		}
		if strays := e.layout.locator(s.Spec).Strays(s.Store, t.id.Partition); strays != nil {
			t.strays = append(t.strays, strays)
		}
	}
}
