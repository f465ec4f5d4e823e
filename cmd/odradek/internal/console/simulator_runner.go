package console

import (
	"context"
	"net/http"
	"slices"
	"sync"

	"odradek/cmd/odradek/internal/console/web"
)

const (
	// runRequestsMax limits the requests that are running a simulation or waiting to.
	runRequestsMax = 8
	// cacheBytesMax limits the compressed timelines that are kept. Most are under 1 MiB.
	cacheBytesMax = 32 << 20
)

// simulationRunner runs one simulation at a time, because it may share its machine with a broker,
// and caches the latest results.
type simulationRunner struct {
	run func(context.Context, runSpec) (*timeline, error)
	// admitted and running are semaphores.
	admitted, running chan struct{}

	mutex sync.Mutex
	// cache is ordered from oldest to newest, and bytes is its size.
	cache []*timeline
	bytes int
}

func newSimulationRunner(run func(context.Context, runSpec) (*timeline, error)) *simulationRunner {
	return &simulationRunner{run: run, admitted: make(chan struct{}, runRequestsMax),
		running: make(chan struct{}, 1)}
}

// ensure runs a simulation and caches its timeline, unless another request does so first.
func (r *simulationRunner) ensure(ctx context.Context, s runSpec) error {
	select {
	case r.admitted <- struct{}{}:
		defer func() { <-r.admitted }()
	default:
		return web.Errorf(http.StatusTooManyRequests,
			"The simulator is busy with %d other runs. Retry in a moment.", runRequestsMax)
	}
	select {
	case r.running <- struct{}{}:
		defer func() { <-r.running }()
	case <-ctx.Done():
		return errCancelled
	}
	if r.cached(s) != nil {
		return nil
	}
	t, err := r.run(ctx, s)
	if err == nil {
		r.store(t)
	}
	return err
}

// cached returns a run's timeline, or nil.
func (r *simulationRunner) cached(s runSpec) *timeline {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if i := slices.IndexFunc(r.cache, func(t *timeline) bool { return t.spec == s }); i >= 0 {
		return r.cache[i]
	}
	return nil
}

func (r *simulationRunner) store(t *timeline) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.cache, r.bytes = append(r.cache, t), r.bytes+len(t.gzipped)
	for r.bytes > cacheBytesMax && len(r.cache) > 1 {
		r.bytes -= len(r.cache[0].gzipped)
		r.cache = slices.Delete(r.cache, 0, 1)
	}
}
