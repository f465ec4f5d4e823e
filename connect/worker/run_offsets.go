package worker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/pipeline"
)

// RunOffsets reads and changes the offsets of a connector that RunConnector runs. A sink's offsets
// have the form of the REST API, with the keys kafka_topic, kafka_partition and kafka_offset.
type RunOffsets struct {
	// Config and Settings are those of RunConnector. If the connector has run before, Settings needs
	// only "name", except for changes that the plugin must check or apply.
	Config   Config
	Settings map[string]string
}

// Read returns the offsets from which the next run would continue.
func (r RunOffsets) Read(ctx context.Context) ([]connect.SourceOffset, error) {
	target, err := r.find(ctx)
	if err != nil {
		return nil, err
	}
	defer target.cluster.close()
	return target.read(ctx)
}

// Alter changes some offsets, and deletes those whose Offset is nil. It ends a run in progress.
func (r RunOffsets) Alter(ctx context.Context, offsets []connect.SourceOffset) error {
	if len(offsets) == 0 {
		return errors.New("the request has no offsets")
	}
	var changes []control.Offset
	for _, offset := range offsets {
		changes = append(changes, control.Offset(offset))
	}
	return r.change(ctx, changes)
}

// Reset deletes all offsets. It ends a run in progress.
func (r RunOffsets) Reset(ctx context.Context) error { return r.change(ctx, nil) }

func (r RunOffsets) change(ctx context.Context, changes []control.Offset) error {
	t, err := r.find(ctx)
	if err != nil {
		return err
	}
	defer t.cluster.close()
	if err := t.check(ctx, changes); err != nil {
		return err
	}
	t.stored.Tasks = 0
	c, err := t.worker.takeOver(ctx, t.parsed, t.stored)
	if err != nil {
		return err
	}
	defer c.close()
	return c.store.ChangeOffsets(t.Name, func(herder.Spec) (herder.OffsetChange, error) {
		change := herder.OffsetChange{ResetTopics: changes == nil || t.ChecksOutput()}
		if !t.stored.Source {
			return change, t.worker.changeSinkOffsets(ctx, c, t.parsed, t.sinkGroup(), changes)
		}
		change.Writes, err = t.worker.sourceOffsetWrites(c, t.parsed, changes)
		return change, err
	})
}

// runTarget is the connector of a RunOffsets.
type runTarget struct {
	parsed  // has only Name if byName is set
	byName  bool
	stored  herder.Spec
	worker  *Worker
	cluster *cluster
}

func (r RunOffsets) find(ctx context.Context) (t runTarget, err error) {
	name := r.Settings["name"]
	if t.worker, err = newRun(r.Config, name); err != nil {
		return t, err
	}
	if t.byName = len(r.Settings) == 1; !t.byName {
		if t.parsed, err = t.worker.parse(r.Settings); err != nil {
			return t, err
		}
		t.stored = t.worker.runSpec(t.parsed)
	}
	config := &t.worker.config
	if t.cluster, err = newCluster(ctx, config); err != nil || !t.byName {
		return t, err
	}
	found, err := lookUpConnector(t.cluster.gateway, config.layout(), name)
	if err == nil && found.Config == nil {
		err = fmt.Errorf("group %s has no run of connector %q; pass the run's --group or "+
			"--worker-config, or the connector's file in place of its name", config.Group, name)
	}
	if err != nil {
		t.cluster.close()
		return t, err
	}
	t.Spec = &pipeline.Spec{Name: name}
	t.stored = herder.Spec{Source: found.Source, Config: maps.Clone(found.Config)}
	t.stored.Config[runKey] = config.ID
	return t, nil
}

func (t runTarget) sinkGroup() string {
	return pipeline.SinkGroup(t.Name, t.stored.Config[pipeline.GroupSetting])
}

func (t runTarget) read(ctx context.Context) ([]connect.SourceOffset, error) {
	if t.stored.Source {
		return t.worker.newClaim(t.cluster.gateway, t.parsed, true).Offsets()
	}
	all, err := t.cluster.sinkOffsets(ctx, t.sinkGroup())
	return forPlugin(all), err
}

// check rejects an invalid change before it ends a run.
func (t runTarget) check(ctx context.Context, changes []control.Offset) error {
	const remedy = "; pass the connector's file in place of its name"
	switch {
	case !t.stored.Source:
		plugin, unknown := pipeline.Find(t.worker.config.Plugins, t.stored.Config["connector.class"])
		if t.byName && (unknown != nil || plugin.AlterSinkOffsets != nil) {
			return fmt.Errorf("sink %q may also store offsets in its target"+remedy, t.Name)
		}
		_, err := t.cluster.parseSinkOffsets(t.sinkGroup(), changes)
		return err
	case changes == nil:
		return nil
	case !t.byName:
		return t.checkOffsets(forPlugin(changes))
	}
	current, err := t.read(ctx)
	// Without the plugin's check, a misspelled partition or field would be stored and never read.
	unfamiliar := func(change connect.SourceOffset) bool {
		known := (&connect.Task{Offsets: current}).Offset(change.Partition)
		return known == nil || change.Offset != nil && !maps.EqualFunc(known, change.Offset,
			func(a, b any) bool { return reflect.TypeOf(a) == reflect.TypeOf(b) })
	}
	if err == nil && slices.ContainsFunc(forPlugin(changes), unfamiliar) {
		return fmt.Errorf("the plugin must check offsets whose partition or fields differ from "+
			"those of source %q"+remedy, t.Name)
	}
	return err
}
