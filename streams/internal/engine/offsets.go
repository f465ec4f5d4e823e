package engine

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/changelog"
)

// errSuperseded means that a later version of a task's subtopology has run the task.
const errSuperseded gateway.PermanentError = "a later version of the topology has run the task"

// fetchOffsets sets a task's start positions, after checking that they belong to this topology and
// these topics.
func (e *Engine) fetchOffsets(t *assigned) (err error) {
	d := &e.deployment
	if d.unchecked {
		if err := e.probe(); err != nil {
			return err
		}
	}
	if d.stale {
		return e.awaitManifest()
	}
	inputs := e.layout.inputs(t.index)
	if t.offsets, err = e.gateway.FetchOffsets(e.config.Graph.Application, inputs); err != nil {
		return err
	}
	stamps := make([]manifest.Stamp, len(inputs))
	t.unstamped = false
	for i := range t.offsets {
		t.offsets[i].Metadata, stamps[i] = manifest.CutStamp(t.offsets[i].Metadata)
		if err := e.checkStamp(t, &t.offsets[i], stamps[i]); err != nil {
			return err
		}
	}
	t.loadOrder(stamps)
	e.loadClosing(t, stamps)
	e.loadTableInputs(t, stamps)
	ours := func(o gateway.Offset) bool { return manifest.IsOurs(o.Metadata) }
	exists := func(o gateway.Offset) bool { return o.Offset != gateway.NoOffset }
	t.rewound = !slices.ContainsFunc(t.offsets, ours) && slices.ContainsFunc(t.offsets, exists)
	if err := changelog.LoadEnds(t.stores, stamps, d.manifest.Discarded); err != nil {
		return err
	}
	if err := e.loadFacts(t, stamps); err != nil {
		return err
	}
	if err := e.checkLosses(t.routedOutputs()); err != nil {
		return err
	}
	starts, err := e.gateway.ListOffsets(gateway.LogStartOffset, inputs)
	if err != nil {
		return err
	}
	for i, position := range t.offsets {
		committed := exists(position)
		if !committed {
			offset, ok := d.manifest.Start(inputs[i], e.layout.IDs[position.Topic])
			if !ok {
				return e.awaitManifest() // the comparison reports the lost offset
			}
			position.Offset = offset
		}
		if err := e.checkInput(position, committed, starts[i]); err != nil {
			return err
		}
		if position.Offset < starts[i] {
			t.unstamped = true // downstream tasks wait for the new position
		}
		t.offsets[i].Offset = max(position.Offset, starts[i])
	}
	return e.checkRejected(t)
}

// checkStamp checks one committed offset of a task. It removes an offset in a topic that has been
// recreated since: the manifest has accepted the new topic, or a pattern reads it.
func (e *Engine) checkStamp(t *assigned, offset *gateway.Offset, stamp manifest.Stamp) error {
	sub, id := e.layout.Version.Subtopologies[t.sub.ID], e.layout.IDs[offset.Topic]
	deployment, otherHash := stamp.Deployment(e.deployment.log.ID, sub.Hash)
	if deployment > e.layout.Version.Revision {
		return e.awaitManifest()
	} else if otherHash && sub.Outdated {
		return errSuperseded
	}
	found, recreated := stamp.Input(id)
	if !found || recreated || otherHash || deployment < 0 {
		t.unstamped = true
	}
	if recreated {
		// Make sure that it is the offset that is outdated, and not the layout.
		if err := e.probe(); err != nil {
			return err
		} else if e.deployment.stale {
			return e.awaitManifest()
		}
		offset.Offset = gateway.NoOffset
	}
	return nil
}

// awaitManifest makes the engine compare the manifest again, and returns a retriable error.
func (e *Engine) awaitManifest() error {
	e.deployment.stale, e.deployment.checkAt = true, time.Time{}
	return errors.New("the application's manifest or topics have changed")
}

// checkRejected fails if a broker has rejected a task's position, and that is past the end of the
// partition.
func (e *Engine) checkRejected(t *assigned) error {
	if t.rejected == nil {
		return nil
	}
	partition := t.rejected.TopicPartition
	i := slices.IndexFunc(t.offsets,
		func(o gateway.Offset) bool { return o.TopicPartition == partition })
	if i >= 0 && t.offsets[i].Offset == t.rejected.Offset {
		ends, err := e.gateway.ListOffsets(gateway.HighWatermark, []gateway.TopicPartition{partition})
		if err != nil {
			return err
		} else if t.rejected.Offset > ends[0] {
			return fmt.Errorf("%w: %s ends at %d, before the committed offset %d; reset the offsets "+
				"of group %q", gateway.ErrOffsetOutOfRange, partition, ends[0], t.rejected.Offset,
				e.config.Graph.Application)
		}
	}
	t.rejected = nil
	return nil
}

// stampOffsets is called when a task starts. Unless its offsets exist and name the current topics
// and subtopology, it makes the task commit even if no input arrives.
func (e *Engine) stampOffsets(t *assigned) {
	if d := &e.deployment; t.unstamped {
		t.runner.Touch()
		if at := e.gateway.Now().Add(settleDelayMin); !d.manifest.Settled() && at.Before(d.checkAt) {
			d.settleDelay, d.checkAt = settleDelayMin, at
		}
	}
	hasState := func(s *changelog.Store) bool { return !s.Empty() }
	if t.rewound && slices.ContainsFunc(t.stores, hasState) {
		e.logger.warnLimited("a task's offsets were reset but its state was not, so it adds the input "+
			"to that state; to start from scratch, run odradek streams reset", "task", t.id.String())
	}
}

// offsetsOf returns the offsets to commit for a task. The argument ends is the result of
// Producer.Flush.
func (e *Engine) offsetsOf(t *assigned, ends []gateway.Offset) []gateway.Offset {
	version := &e.layout.Version
	stamp := changelog.StampEnds(t.stores, ends).
		WithDeployment(e.deployment.log.ID, version.Revision, version.Subtopologies[t.sub.ID].Hash)
	offsets := t.runner.Offsets()
	e.advanceFacts(t, ends)
	for i, o := range offsets {
		own := stamp.WithInput(e.layout.IDs[o.Topic], o.Offset)
		own = t.stampOrder(t.runner.Inputs()[i], &offsets[i], own)
		own = e.stampClosing(t, t.runner.Inputs()[i], own)
		own = e.stampCaughtUp(t, o, own)
		if i == 0 {
			offsets[i].Metadata = t.facts.Stamp(offsets[i].Metadata, own)
		} else {
			offsets[i].Metadata += own.String()
		}
	}
	return offsets
}
