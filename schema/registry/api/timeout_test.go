package api

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestLazyTimeout(t *testing.T) {
	for name, c := range map[string]struct {
		act     func(ctx *lazyTimeout, cancelParent func())
		want    error
		elapsed time.Duration
	}{
		"expires": {func(*lazyTimeout, func()) {}, context.DeadlineExceeded, Timeout},
		"first used at its deadline": {func(ctx *lazyTimeout, _ func()) { ctx.deadline = time.Now() },
			context.DeadlineExceeded, 0},
		"client gone":    {func(_ *lazyTimeout, cancel func()) { cancel() }, context.Canceled, 0},
		"stopped unused": {func(ctx *lazyTimeout, _ func()) { ctx.stop() }, context.Canceled, 0},
		"stopped in use": {func(ctx *lazyTimeout, _ func()) { time.AfterFunc(time.Second, ctx.stop) },
			context.Canceled, time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			parent, cancel := context.WithCancel(t.Context())
			defer cancel()
			start := time.Now()
			ctx := &lazyTimeout{parent: parent, deadline: start.Add(Timeout)}
			c.act(ctx, cancel)
			if <-ctx.Done(); ctx.Err() != c.want || time.Since(start) != c.elapsed {
				t.Errorf("%s: got %v after %v", name, ctx.Err(), time.Since(start))
			}
		})
	}
}
