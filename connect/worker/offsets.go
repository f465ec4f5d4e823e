package worker

import (
	"context"
	"encoding/json"
	"maps"
	"time"

	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/offsets"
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
		stored, err := offsets.Read(c.gateway, o.config.OffsetTopic, name, offsetsTimeout)
		if err != nil {
			return nil, err
		}
		for _, offset := range stored.All() {
			all = append(all, control.Offset(offset))
		}
		return all, nil
	})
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
	return o.slow().execute(ctx, func(c *cluster) error {
		return c.store.AlterOffsets(name, func(spec herder.Spec) ([]herder.Write, error) {
			p, err := o.parse(spec.Config)
			if err != nil {
				return nil, err
			}
			if spec.Source {
				return o.sourceOffsetWrites(c, p, changes)
			}
			// A caller that disconnects must not leave the change half done.
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), offsetsTimeout)
			defer cancel()
			return nil, o.changeSinkOffsets(ctx, c, p, changes)
		})
	})
}

func (o operations) sourceOffsetWrites(
	c *cluster, p parsed, changes []control.Offset,
) (writes []herder.Write, err error) {
	stored, err := offsets.ReadFinal(c.gateway, o.config.OffsetTopic, p.Name, offsetsTimeout)
	if err != nil {
		return nil, err
	}
	var all []connect.SourceOffset
	for _, change := range changes {
		all = append(all, connect.SourceOffset{
			Partition: withNumbers(change.Partition), Offset: withNumbers(change.Offset)})
	}
	if changes == nil {
		for _, offset := range stored.All() {
			all = append(all, connect.SourceOffset{Partition: offset.Partition})
		}
	}
	for _, offset := range all {
		partition, record, err := stored.Encode(offset)
		if err != nil {
			return nil, control.Errorf(control.ErrInvalid, "invalid offsets: %v", err)
		}
		record.Timestamp = time.Now().UnixMilli()
		writes = append(writes, herder.Write{Partition: partition, Record: record})
	}
	// A reset is not checked: it is the remedy for offsets that the plugin rejects.
	if check := p.Plugin.CheckOffsets; check != nil && changes != nil {
		if err := p.call(func() error { return check(p.Config, all) }); err != nil {
			return nil, control.Errorf(control.ErrInvalid, "invalid offsets: %v", err)
		}
	}
	return writes, nil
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
