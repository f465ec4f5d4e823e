package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"

	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
)

// operations implements control.Operations.
type operations struct {
	*Worker
	idle chan *cluster
}

func (o operations) slow() operations { return operations{o.Worker, o.forOffsets} }

// query runs f with the worker's cluster connections once no other operation is using them. If ctx
// ends while f runs, query returns an error and f completes in the background.
func query[T any](ctx context.Context, o operations, f func(*cluster) (T, error)) (T, error) {
	var zero, result T
	done := make(chan error, 1)
	select {
	case c := <-o.idle:
		go func() {
			var err error
			result, err = f(c)
			o.idle <- c
			done <- err
		}()
	case <-o.stopped:
		return zero, errors.New("the worker has stopped")
	case <-ctx.Done():
		return zero, fmt.Errorf("the worker is waiting for its brokers: %w", ctx.Err())
	}
	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
		return zero, fmt.Errorf("the request may yet complete; check the brokers: %w", ctx.Err())
	}
}

func (o operations) execute(ctx context.Context, f func(*cluster) error) error {
	_, err := query(ctx, o, func(c *cluster) (any, error) { return nil, f(c) })
	return err
}

// export returns a copy of c that the caller may modify, with Worker defaulting to this worker.
func (o operations) export(c control.Connector) control.Connector {
	c.Config, c.Worker = maps.Clone(c.Config), cmp.Or(c.Worker, o.config.ID)
	return c
}

func (o operations) Health() error {
	if !o.member.Load() {
		return errors.New("the worker is starting, or cannot reach its group; check the brokers")
	}
	return nil
}

func (o operations) List(ctx context.Context) ([]control.Connector, error) {
	all, err := query(ctx, o, func(c *cluster) ([]control.Connector, error) { return c.store.List() })
	for i := range all {
		all[i] = o.export(all[i])
	}
	return all, err
}

func (o operations) Get(ctx context.Context, name string) (control.Connector, error) {
	found, err := query(ctx, o,
		func(c *cluster) (control.Connector, error) { return c.store.Get(name) })
	return o.export(found), err
}

func (o operations) Validate(config map[string]string) []control.Problem {
	_, err := o.parse(config)
	if invalid, ok := errors.AsType[*control.Error](err); ok {
		return invalid.Problems
	}
	return nil
}

func (o operations) Ignored(config map[string]string) []string {
	if p, err := o.parse(config); err == nil {
		return p.Ignored
	}
	return nil
}

func (o operations) Put(
	ctx context.Context, name string, initial control.State, edit control.Edit,
) (control.Connector, bool, error) {
	validated := func(current map[string]string) (herder.Spec, error) {
		edited, err := edit(maps.Clone(current))
		if err != nil {
			return herder.Spec{}, err
		}
		settings := map[string]string{}
		maps.Copy(settings, edited)
		settings["name"] = name
		p, err := o.parse(settings)
		if err != nil {
			return herder.Spec{}, err
		}
		return p.spec(settings), nil
	}
	type result struct {
		connector control.Connector
		created   bool
	}
	r, err := query(ctx, o, func(c *cluster) (r result, err error) {
		r.connector, r.created, err = c.store.Put(name, initial, validated)
		return r, err
	})
	return o.export(r.connector), r.created, err
}

func (o operations) Delete(ctx context.Context, name string) error {
	return o.execute(ctx, func(c *cluster) error { return c.store.Delete(name) })
}

func (o operations) SetState(ctx context.Context, name string, target control.State) error {
	return o.execute(ctx, func(c *cluster) error { return c.store.SetState(name, target) })
}

func (o operations) Restart(
	ctx context.Context, name string, task int, onlyFailed bool,
) (control.Connector, error) {
	restarted, err := query(ctx, o,
		func(c *cluster) (control.Connector, error) { return c.store.Restart(name, task, onlyFailed) })
	return o.export(restarted), err
}

func (o operations) ResetTopics(ctx context.Context, name string) error {
	return o.execute(ctx, func(c *cluster) error { return c.store.ResetTopics(name) })
}
