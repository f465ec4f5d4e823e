package registry

import (
	"context"
	"errors"

	"odradek/schema"
	"odradek/schema/registry/state"
)

// Registry is one instance of a schema registry. It is safe for concurrent use, and the errors of
// its requests are of type *state.Error. If a context ends during a write, the write can still
// take effect.
type Registry struct{ store store }

var _ schema.Registry = (*Registry)(nil)

// store keeps the state.
type store interface {
	ready() error
	cached(context.Context) (*state.State, error)
	current(context.Context) (*state.State, error)
	// write calls decide, possibly several times, and stores the records of the last call.
	write(ctx context.Context, decide change) error
	close()
}

type change = func(*state.State) ([]state.Record, error)

// Close stops the instance. Requests in flight fail.
func (r *Registry) Close() { r.store.close() }

// Ready returns nil once the state has been loaded, and until then the reason. It does not block.
func (r *Registry) Ready() error { return r.store.ready() }

// Cached returns the latest state that this instance has read, which must not be changed. It waits
// only for the first load.
func (r *Registry) Cached(ctx context.Context) (*state.State, error) { return r.store.cached(ctx) }

// Current is like Cached, but the state has every write that any instance has acknowledged.
func (r *Registry) Current(ctx context.Context) (*state.State, error) {
	return r.store.current(ctx)
}

// find queries the cached state, and the current one if that fails to find the version.
func (r *Registry) find(
	ctx context.Context, query func(*state.State) (state.Version, error),
) (state.Version, error) {
	s, err := r.Cached(ctx)
	if err != nil {
		return state.Version{}, err
	}
	if v, err := query(s); !errors.Is(err, schema.ErrNotFound) {
		return v, err
	}
	if s, err = r.Current(ctx); err != nil {
		return state.Version{}, err
	}
	return query(s)
}

// ByID implements schema.Registry.
func (r *Registry) ByID(ctx context.Context, subject string, id int) (schema.Version, error) {
	v, err := r.find(ctx, func(s *state.State) (state.Version, error) { return s.ByID(subject, id) })
	return v.Version, err
}

// ByGUID implements schema.Registry.
func (r *Registry) ByGUID(ctx context.Context, guid string) (schema.Version, error) {
	v, err := r.find(ctx, func(s *state.State) (state.Version, error) { return s.ByGUID(guid) })
	return v.Version, err
}

// Version is state.State.Version. Only schema.Latest and a miss need the current state.
func (r *Registry) Version(
	ctx context.Context, subject string, version int, deleted bool,
) (state.Version, error) {
	query := func(s *state.State) (state.Version, error) {
		return s.Version(subject, version, deleted)
	}
	if version != schema.Latest {
		return r.find(ctx, query)
	}
	s, err := r.Current(ctx)
	if err != nil {
		return state.Version{}, err
	}
	return query(s)
}

// ByVersion implements schema.Registry.
func (r *Registry) ByVersion(
	ctx context.Context, subject string, version int,
) (schema.Version, error) {
	v, err := r.Version(ctx, subject, version, version != schema.Latest)
	return v.Version, err
}

// Lookup implements schema.Registry.
func (r *Registry) Lookup(
	ctx context.Context, subject string, d schema.Definition, normalize bool,
) (schema.Version, error) {
	s, err := r.Current(ctx)
	if err != nil {
		return schema.Version{}, err
	}
	v, err := s.Lookup(subject, d, normalize, false)
	return v.Version, err
}

// Register implements schema.Registry.
func (r *Registry) Register(
	ctx context.Context, subject string, d schema.Definition, normalize bool,
) (int, error) {
	v, err := r.Add(ctx, state.Registration{Subject: subject, Definition: d, Normalize: normalize})
	return v.ID, err
}

// Add performs state.State.Register.
func (r *Registry) Add(ctx context.Context, request state.Registration) (state.Version, error) {
	return write(ctx, r, func(s *state.State) (state.Version, []state.Record, error) {
		return s.Register(request)
	})
}

// DeleteVersion performs state.State.DeleteVersion.
func (r *Registry) DeleteVersion(
	ctx context.Context, subject string, version int, permanent bool,
) (int, error) {
	return write(ctx, r, func(s *state.State) (int, []state.Record, error) {
		return s.DeleteVersion(subject, version, permanent)
	})
}

// DeleteSubject performs state.State.DeleteSubject.
func (r *Registry) DeleteSubject(
	ctx context.Context, subject string, permanent bool,
) ([]int, error) {
	return write(ctx, r, func(s *state.State) ([]int, []state.Record, error) {
		return s.DeleteSubject(subject, permanent)
	})
}

// SetConfig performs state.State.SetConfig.
func (r *Registry) SetConfig(ctx context.Context, scope string, config state.Config) error {
	return r.store.write(ctx, func(s *state.State) ([]state.Record, error) {
		return s.SetConfig(scope, config)
	})
}

// DeleteConfig performs state.State.DeleteConfig.
func (r *Registry) DeleteConfig(ctx context.Context, scope string) (state.Config, error) {
	return write(ctx, r, func(s *state.State) (state.Config, []state.Record, error) {
		return s.DeleteConfig(scope)
	})
}

// SetMode performs state.State.SetMode.
func (r *Registry) SetMode(ctx context.Context, scope string, mode state.Mode, force bool) error {
	return r.store.write(ctx, func(s *state.State) ([]state.Record, error) {
		return s.SetMode(scope, mode, force)
	})
}

// Reserve performs state.State.Reserve.
func (r *Registry) Reserve(ctx context.Context, scope string, id int) error {
	return r.store.write(ctx, func(s *state.State) ([]state.Record, error) {
		return s.Reserve(scope, id)
	})
}

// DeleteMode performs state.State.DeleteMode.
func (r *Registry) DeleteMode(ctx context.Context, scope string) (state.Mode, error) {
	return write(ctx, r, func(s *state.State) (state.Mode, []state.Record, error) {
		return s.DeleteMode(scope)
	})
}

// write is store.write for a change with a response.
func write[T any](
	ctx context.Context, r *Registry, decide func(*state.State) (T, []state.Record, error),
) (T, error) {
	var response, zero T
	err := r.store.write(ctx, func(s *state.State) (records []state.Record, err error) {
		response, records, err = decide(s)
		return records, err
	})
	if err != nil {
		return zero, err // another goroutine may still be setting the response
	}
	return response, nil
}
