package worker

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"time"

	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/ledger"
	"odradek/connect/internal/offsets"
	"odradek/connect/internal/pipeline"
)

// offsetsTimeout bounds the reading of source offsets, and a change of sink offsets.
const offsetsTimeout = 30 * time.Second

func (o operations) Offsets(ctx context.Context, name string) ([]control.Offset, error) {
	return query(ctx, o.slow(), func(c *cluster) (all []control.Offset, err error) {
		found, err := c.store.Get(name)
		if err != nil {
			return nil, err
		}
		if !found.Source {
			group, err := o.sinkGroup(name, found.Config)
			if err != nil {
				return nil, err
			}
			return c.sinkOffsets(ctx, group)
		}
		return o.sourceOffsets(c, found)
	})
}

func (w *Worker) sourceOffsets(
	c *cluster, found control.Connector,
) (all []control.Offset, _ error) {
	p, err := w.parse(found.Config)
	if err != nil { // the offsets can be shown without valid settings
		p.Spec = &pipeline.Spec{Name: found.Name}
	}
	stored, err := w.newClaim(c.gateway, p, true).Offsets()
	for _, offset := range stored {
		all = append(all, control.Offset(offset))
	}
	return all, err
}

func (o operations) AlterOffsets(ctx context.Context, name string, changes []control.Offset) error {
	if len(changes) == 0 {
		return control.Errorf(control.ErrInvalid, "the request has no offsets")
	}
	return o.changeOffsets(ctx, name, changes)
}

func (o operations) ResetOffsets(ctx context.Context, name string) error {
	return o.changeOffsets(ctx, name, nil)
}

// changeOffsets applies changes to a connector's offsets, or deletes all offsets if changes is nil.
func (o operations) changeOffsets(
	ctx context.Context, name string, changes []control.Offset,
) error {
	reset := changes == nil
	return o.slow().execute(ctx, func(c *cluster) error {
		found, err := c.store.Get(name)
		if err == nil && found.State == control.Stopped && (found.Source || reset) {
			err = o.claimStopped(c, found)
		}
		if err != nil {
			return err
		}
		return c.store.ChangeOffsets(name, func(spec herder.Spec) (herder.OffsetChange, error) {
			p, err := o.parse(spec.Config)
			if err != nil {
				return herder.OffsetChange{}, err
			}
			// A source without a ledger has only its active topics to accept a recreated one with.
			change := herder.OffsetChange{ResetTopics: reset || p.ChecksOutput()}
			if !spec.Source {
				return change, o.changeSinkOffsets(ctx, c, p, p.Group(name), changes)
			}
			change.Writes, err = o.sourceOffsetWrites(c, p, changes)
			return change, err
		})
	})
}

// claimStopped takes a stopped connector over, so that a change applies to the offsets that are
// shown, and a sink inherits no active topics after a reset.
func (w *Worker) claimStopped(c *cluster, found control.Connector) error {
	p, err := w.parse(found.Config)
	if err = cmp.Or(err, c.store.Fence(found.Name)); err != nil {
		return err
	}
	claim := w.newClaim(c.gateway, p, found.Source)
	claim.Altering = true
	return claim.Take()
}

func (w *Worker) sourceOffsetWrites(
	c *cluster, p parsed, changes []control.Offset,
) ([]herder.Write, error) {
	stored, err := offsets.ReadFinal(c.gateway, w.config.OffsetTopic, p.Name, offsetsTimeout)
	if err != nil {
		return nil, err
	}
	accepted, err := ledger.Accept(c.gateway, stored)
	if err != nil {
		return nil, err
	}
	// A reset is not checked: it is the remedy for offsets that the plugin rejects.
	if changes == nil {
		writes, err := offsetWrites(c.gateway, stored, offsetDeletions(stored), offsets.Place{})
		return append(writes, herder.Write(accepted)), err
	}
	all := forPlugin(changes)
	writes, err := offsetWrites(c.gateway, stored, all, offsets.Place{})
	if err = cmp.Or(err, p.checkOffsets(all)); err != nil {
		return nil, control.Errorf(control.ErrInvalid, "invalid offsets: %v", err)
	}
	return append(writes, herder.Write(accepted)), nil
}

func (p parsed) checkOffsets(all []connect.SourceOffset) error {
	if p.Plugin.CheckOffsets == nil {
		return nil
	}
	return p.call(func() error { return p.Plugin.CheckOffsets(p.Config, all) })
}

func forPlugin(changes []control.Offset) (all []connect.SourceOffset) {
	for _, change := range changes {
		all = append(all, connect.SourceOffset{
			Partition: withNumbers(change.Partition), Offset: withNumbers(change.Offset)})
	}
	return all
}

// withNumbers converts each json.Number to the int64 or float64 that plugins expect.
func withNumbers(fields map[string]any) map[string]any {
	fields = maps.Clone(fields)
	for name, value := range fields {
		number, _ := value.(json.Number)
		if integer, err := number.Int64(); err == nil {
			fields[name] = integer
		} else if float, err := number.Float64(); err == nil {
			fields[name] = float
		}
	}
	return fields
}
