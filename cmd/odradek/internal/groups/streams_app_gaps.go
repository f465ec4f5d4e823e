package groups

import (
	"fmt"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
)

// planGaps returns the steps that let the application continue without its deleted input.
func (a *streamsApp) planGaps() (steps []appResetStep, err error) {
	next := a.Manifest.Clone()
	next.Gaps = nil
	for _, name := range a.readTopics() {
		t := a.topic(name)
		starts, err := a.logStarts(name)
		if err != nil {
			return nil, err
		}
		// Retention will reach the other partitions of a global table too.
		global := slices.Contains(next.Topology.Globals, name) && slices.ContainsFunc(starts, isPositive)
		if global {
			steps = append(steps, appResetStep{acceptAction, name,
				"from now on, its global table may lack the rows that retention has removed", nil})
		}
		for i, p := range t.All() {
			if global {
				next.Gaps = append(next.Gaps, manifest.Gap{Topic: t.ID, Partition: p.Partition})
			}
			position, known := a.position(p)
			if !known {
				continue
			}
			loss, err := a.describeLoss(p, position, starts[i])
			if err != nil {
				return nil, err
			}
			if loss == "" {
				continue
			}
			next.Gaps = append(next.Gaps,
				manifest.Gap{Topic: t.ID, Partition: p.Partition, Offset: position})
			steps = append(steps, appResetStep{acceptAction, p.String(), loss, nil})
		}
	}
	if len(steps) == 0 || !a.Recorded {
		return nil, fmt.Errorf("application %q has no deleted input to accept; start it, and it "+
			"either continues or names the loss", a.ID)
	}
	return append(steps, a.updateManifest(next, "instances continue with the remaining input")), nil
}

// describeLoss returns what a task can miss if it continues at position, or "".
func (a *streamsApp) describeLoss(p gateway.TopicPartition, position, start int64) (string, error) {
	if from := max(position, 0); start > from {
		return fmt.Sprintf("the deleted records from offset %d on are skipped", from), nil
	}
	i, found := slices.BinarySearchFunc(a.offsets, p, gateway.Offset.Compare)
	if !found {
		return "", nil
	}
	if _, stamp := manifest.CutStamp(a.offsets[i].Metadata); stamp.CaughtUp(position) < 0 {
		return "", nil // it fills no table
	}
	ends, err := a.gateway.ListOffsets(gateway.LastStableOffset, []gateway.TopicPartition{p})
	if err != nil || ends[0] <= position {
		return "", err
	}
	expiredEnd, err := a.gateway.ExpiredEnd(p)
	if err != nil || expiredEnd <= position {
		return "", err
	}
	return fmt.Sprintf("if tombstones from offset %d on have expired, its table keeps their rows",
		position), nil
}

// readTopics returns the topics of the application's tasks and global tables.
func (a *streamsApp) readTopics() []string {
	t := &a.Manifest.Topology
	names := slices.Concat(t.Inputs, t.Globals)
	for _, b := range a.Manifest.Topics {
		if s, internal := t.State(b.Topic); b.Matched || (internal && !s.IsStore()) {
			names = append(names, b.Topic)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// position returns the offset at which a task continues. It is unknown if the offset has expired,
// or if no task reads the partition.
func (a *streamsApp) position(p gateway.TopicPartition) (offset int64, known bool) {
	if i, found := slices.BinarySearchFunc(a.offsets, p, gateway.Offset.Compare); found {
		return a.offsets[i].Offset, true
	}
	if _, bound := a.Manifest.Binding(p.Topic); !bound {
		return 0, false
	}
	return a.Manifest.Start(p, a.topic(p.Topic).ID)
}

// objectToLostRows returns an objection for each table among the changelogs to delete whose rows
// its inputs no longer have.
func (a *streamsApp) objectToLostRows(deleted []string) (objections []string, err error) {
	t := &a.Manifest.Topology
	for _, s := range t.States {
		if s.Format.Writer != manifest.TableWriter || !slices.Contains(deleted, s.Topic) {
			continue
		}
		ends, err := a.gateway.ListOffsets(gateway.HighWatermark, a.topic(s.Topic).All())
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(ends, isPositive) {
			continue
		}
		for _, topic := range s.Origins {
			if slices.Contains(t.Outputs, topic) {
				continue // reprocessing writes its rows again
			}
			lost, err := a.hasLostRows(topic)
			if err != nil {
				return nil, err
			}
			if lost {
				objections = append(objections, fmt.Sprintf("%s may have the only copy of the rows that "+
					"retention has removed from topic %q; produce them again, and then run `odradek "+
					"configs alter topic %s cleanup.policy=compact`", s, topic, topic))
			}
		}
	}
	return objections, nil
}

func (a *streamsApp) hasLostRows(topic string) (bool, error) {
	starts, err := a.logStarts(topic)
	if err != nil || !slices.ContainsFunc(starts, isPositive) {
		return false, err
	}
	compacted, err := manifest.IsCompacted(a.gateway, topic)
	return !compacted, err
}

func (a *streamsApp) logStarts(topic string) ([]int64, error) {
	return a.gateway.ListOffsets(gateway.LogStartOffset, a.topic(topic).All())
}

func isPositive(offset int64) bool { return offset > 0 }
