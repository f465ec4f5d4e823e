package streams

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"odradek/client/manifest"
)

// strayInterval is the time between two reads of the manifest's topic.
const strayInterval = time.Second

// strayReader follows the sightings of misplaced keys, from the first query that needs them. Later
// queries do not wait for the brokers.
type strayReader struct {
	wanted chan struct{} // closed by the first query
	want   sync.Once
	ready  chan struct{} // closed after the first attempt to read
	logID  atomic.Pointer[manifest.ID]
	latest atomic.Pointer[manifest.Sightings]
}

func newStrayReader() *strayReader {
	return &strayReader{wanted: make(chan struct{}), ready: make(chan struct{})}
}

// sightings returns those of the manifest's topic with the given ID.
func (r *strayReader) sightings(logID manifest.ID) (*manifest.Sightings, error) {
	r.logID.Store(&logID)
	r.want.Do(func() { close(r.wanted) })
	select {
	case <-r.ready:
	case <-time.After(surveyTimeMax):
	}
	if all := r.latest.Load(); all != nil {
		return all, nil
	}
	return nil, fmt.Errorf("%w: the manifest's topic has not been read yet", ErrUnavailable)
}

// start allows reading until the result is called.
func (r *strayReader) start(ctx context.Context, a *App, logger *slog.Logger) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { r.run(ctx, a, logger) })
	return func() {
		cancel()
		running.Wait()
	}
}

func (r *strayReader) run(ctx context.Context, a *App, logger *slog.Logger) {
	ready := sync.OnceFunc(func() { close(r.ready) })
	defer ready()
	select {
	case <-r.wanted:
	case <-ctx.Done():
		return
	}
	cluster, err := a.connect(ctx, logger)
	if err != nil {
		return // so have the threads, which use the same options
	}
	defer cluster.Close()
	log := manifest.Log{Gateway: cluster, Application: a.graph.Application}
	for ctx.Err() == nil {
		if all, err := log.ReadSightings(*r.logID.Load()); err == nil {
			r.latest.Store(all)
		}
		ready()
		select {
		case <-time.After(strayInterval):
		case <-ctx.Done():
		}
	}
}
