package control

import (
	"context"

	"odradek/sim/apprun"
)

// Func calls fn unless the run has ended. An error makes the run inconclusive.
type Func func(fn func(*apprun.Run) error) error

type key struct{}

// With returns a context that carries f.
func With(ctx context.Context, f Func) context.Context { return context.WithValue(ctx, key{}, f) }

// From returns the Func of a cluster's context.
func From(ctx context.Context) Func { return ctx.Value(key{}).(Func) }
