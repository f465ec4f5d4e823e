package engine

import (
	"fmt"

	"odradek/internal/gateway"
	"odradek/streams/internal/replica"
)

// fetchOffsets sets a task's start positions. An input without an offset starts at its beginning.
func (e *Engine) fetchOffsets(t *assigned) (err error) {
	inputs := e.layout.inputs(t.index)
	if t.offsets, err = e.gateway.FetchOffsets(e.config.Graph.Application, inputs); err != nil {
		return err
	}
	if err := replica.LoadEnds(t.stores, t.offsets); err != nil {
		return err
	}
	starts, err := e.gateway.ListOffsets(gateway.LogStartOffset, inputs)
	if err != nil {
		return err
	}
	for i, committed := range t.offsets {
		if committed.Offset != gateway.NoOffset && committed.Offset < starts[i] {
			e.logger.Warn("input was deleted before it was processed; raise the topic's retention",
				"partition", inputs[i].String(), "from", committed.Offset, "to", starts[i])
		}
		t.offsets[i].Offset = max(committed.Offset, starts[i])
	}
	if t.rejected == nil {
		return nil
	}
	ends, err := e.gateway.ListOffsets(gateway.HighWatermark, inputs)
	if err != nil {
		return err
	}
	for i, committed := range t.offsets {
		if committed.Offset > ends[i] && committed.Offset == t.rejected.Offset &&
			inputs[i] == t.rejected.TopicPartition {
			return fmt.Errorf("%w: %s ends at %d, before the committed offset %d; reset the offsets "+
				"of group %q", gateway.ErrOffsetOutOfRange, inputs[i], ends[i], committed.Offset,
				e.config.Graph.Application)
		}
	}
	t.rejected = nil
	return nil
}

// offsetsOf returns the offsets to commit for a task. The argument ends is the result of
// Producer.Flush.
func (e *Engine) offsetsOf(t *assigned, ends []gateway.Offset) []gateway.Offset {
	offsets, suffix := t.runner.Offsets(), replica.EncodeEnds(t.stores, ends)
	for i := range offsets {
		offsets[i].Metadata += suffix
	}
	return offsets
}

// checkStamps is called when a task starts.
func (e *Engine) checkStamps(*assigned) {}

// errSuperseded means that a later version of a task's subtopology has run the task.
const errSuperseded gateway.PermanentError = "a later version of the topology has run the task"
