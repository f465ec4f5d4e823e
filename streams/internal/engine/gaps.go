package engine

import (
	"fmt"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
)

// checkInput fails if a task would skip deleted records to continue at logStartOffset. The task's
// position is its committed offset, or else its start position in the manifest.
//
// Tasks commit past transaction markers, so deleting those after the last record leaves no gap.
func (e *Engine) checkInput(position gateway.Offset, committed bool, logStartOffset int64) error {
	p := position.TopicPartition
	if logStartOffset <= max(position.Offset, 0) || e.isAccepted(p, position.Offset) {
		return nil
	}
	if _, repartition := e.deployment.manifest.Topology.State(p.Topic); repartition {
		// Tasks delete what they have committed, so an offset that a restore has set back can precede
		// the start. Package recovery reports whether that has lost anything.
		restored := len(e.layout.Ancestry[p.Topic].Ancestors) > 0 || len(e.layout.OffsetLosses) > 0
		if !committed || restored {
			return nil
		}
	} else if position.Offset <= 0 && e.config.Graph.FillsTable(p.Topic) {
		return e.checkTable(p, logStartOffset)
	} else if position.Offset == manifest.Beginning {
		return nil
	}
	application := e.config.Graph.Application
	return &manifest.ConflictError{Application: application, Conflicts: []manifest.Conflict{{
		Subject: fmt.Sprintf("input %q", p.Topic),
		Difference: fmt.Sprintf("retention or DeleteRecords has removed the offsets %d to %d of %s "+
			"before they were processed", position.Offset, logStartOffset-1, p),
		Choices: []string{"to keep the state and continue without them: " + e.acceptance()},
	}}}
}

// checkGlobal fails if a global table that is loaded from logStartOffset would lack rows.
func (e *Engine) checkGlobal(p gateway.TopicPartition, logStartOffset int64) error {
	if e.isAccepted(p, 0) {
		return nil
	}
	return e.checkTable(p, logStartOffset)
}

// checkTable handles a table that must be built from a partition whose start is gone.
func (e *Engine) checkTable(p gateway.TopicPartition, logStartOffset int64) error {
	compacted, err := manifest.IsCompacted(e.gateway, p.Topic)
	if compacted || err != nil {
		return err
	}
	return fmt.Errorf("%w of application %q: a table must be built from topic %q, but retention or "+
		"DeleteRecords has removed the offsets below %d of %s, so it may lack rows"+
		"\n    to get all rows: produce them again, and then keep them with: "+
		"odradek configs alter topic %s cleanup.policy=compact"+
		"\n    to continue with the rows that remain: %s", manifest.ErrIncompatible,
		e.config.Graph.Application, p.Topic, logStartOffset, p, p.Topic, e.acceptance())
}

func (e *Engine) isAccepted(p gateway.TopicPartition, offset int64) bool {
	gap := manifest.Gap{Topic: e.layout.IDs[p.Topic], Partition: p.Partition, Offset: offset}
	return slices.Contains(e.deployment.manifest.Gaps, gap)
}

func (e *Engine) acceptance() string {
	return "stop all instances and run: odradek streams reset " + e.config.Graph.Application +
		" --accept-loss --execute"
}
