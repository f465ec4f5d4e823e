package task

import (
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
)

// Witness compares the keys that reach an operator with those of the other tasks.
type Witness interface {
	// Pending returns the keys that have not been compared yet.
	Pending() []manifest.Sighting
	// Compare fails if another task has a pending key.
	Compare() error
}

type witness struct {
	Witness
	op *Operator
}

// AddWitness has the operator's keys compared before each commit.
func (o *Operator) AddWitness(w Witness) {
	o.task.witnesses = append(o.task.witnesses, witness{w, o})
}

// Sighted returns the partitions in which a list has a key; see Config.Sighted.
func (o *Operator) Sighted(list, key uint64) []int32 {
	if sighted := o.task.config.Sighted; sighted != nil {
		return sighted(list, key)
	}
	return nil
}

// Stores returns the stores of the operator's node.
func (o *Operator) Stores() []*graph.Store { return o.node.Stores }

// Sightings returns the keys to record before CompareKeys.
func (t *Task) Sightings() (all []manifest.Sighting, err error) {
	if len(t.witnesses) == 0 {
		return nil, nil
	}
	err = t.try(func() {
		for _, w := range t.witnesses {
			all = append(all, w.Pending()...)
		}
	})
	return all, err
}

// CompareKeys fails if a key has reached another task too. The task must then not commit.
func (t *Task) CompareKeys() error {
	for _, w := range t.witnesses {
		if err := w.Compare(); err != nil {
			return w.op.locate(err)
		}
	}
	return nil
}

// ShareKeys records the Sightings in memory and calls CompareKeys. It serves a runner that has all
// tasks, and whose Config.Sighted reads all.
func (t *Task) ShareKeys(all *manifest.Sightings) error {
	pending, err := t.Sightings()
	if err != nil {
		return err
	}
	for _, s := range pending {
		all.Add(s)
	}
	return t.CompareKeys()
}
