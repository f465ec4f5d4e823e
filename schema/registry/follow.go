package registry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"odradek/client/gateway"
	"odradek/netio/wait"
	"odradek/schema/registry/instance"
	"odradek/schema/registry/state"
)

// followInterval is about how far the cached state lags behind other instances' writes. Requests
// for the current state do not wait for it.
const followInterval = 50 * time.Millisecond

// readsMax bounds the reads that one call of the follower serves.
const readsMax = 10_000

// read is a request to the follower to catch up.
type read struct {
	current  bool // selects Follower.Current instead of CatchUp
	wanted   instance.Offsets
	done     chan struct{}
	snapshot *instance.Snapshot
	err      error
}

// runFollower serves all waiting reads with calls that begin after they have arrived.
func (k *cluster) runFollower(g gateway.Gateway) {
	follower := instance.NewFollower(g, k.config)
	defer follower.Close()
	log := failureLog{logger: k.config.Logger, message: "cannot read the schemas; retrying"}
	ticker := time.NewTicker(followInterval)
	defer ticker.Stop()
	for failures := 0; k.ctx.Err() == nil; {
		var reads []*read
		var err error
		select {
		case <-k.ctx.Done():
		case <-ticker.C:
			err = follower.Follow()
		case r := <-k.reads:
			reads = drain(k.reads, r, readsMax)
			err = serve(follower, reads)
		}
		k.snapshot.Store(follower.Snapshot())
		if log.note(err); err == nil {
			failures = 0
			k.failure.Store(nil)
		} else {
			failures++
			k.failure.Store(&err)
		}
		for _, r := range reads {
			r.snapshot = follower.Snapshot()
			close(r.done)
		}
		if err != nil {
			wait.Sleep(k.ctx, wait.Backoff(failures, followInterval, time.Second))
		}
	}
}

// serve sets the errors of the reads, and returns one of them. The requests for the current state
// share a call. The writer sends the others, one at a time.
func serve(follower *instance.Follower, reads []*read) (err error) {
	current := sync.OnceValues(follower.Current)
	for _, r := range reads {
		if r.current {
			_, r.err = current()
		} else {
			_, r.err = follower.CatchUp(r.wanted)
		}
		err = cmp.Or(err, r.err)
	}
	return err
}

// drain returns first and the values that are waiting, up to a limit.
func drain[T any](values <-chan T, first T, limit int) []T {
	all := []T{first}
	for len(all) < limit {
		select {
		case v := <-values:
			all = append(all, v)
		default:
			return all
		}
	}
	return all
}

func (k *cluster) await(ctx context.Context, r *read) (*instance.Snapshot, error) {
	r.done = make(chan struct{})
	if !submit(ctx, k, k.reads, r, r.done) {
		return nil, gateway.ErrStopped
	}
	return r.snapshot, r.err
}

// submit sends a request and waits for done. It returns false if ctx or the instance ends first.
func submit[T any](
	ctx context.Context, k *cluster, queue chan<- T, request T, done <-chan struct{},
) bool {
	for {
		select {
		case queue <- request:
			queue = nil
		case <-done:
			return true
		case <-ctx.Done():
			return false
		case <-k.ctx.Done():
			return false
		}
	}
}

// CatchUp implements instance.View.
func (k *cluster) CatchUp(wanted instance.Offsets) (*instance.Snapshot, error) {
	return k.await(k.ctx, &read{wanted: wanted})
}

func (k *cluster) reading() string { return fmt.Sprintf("read topic %q", k.config.Topic) }

func (k *cluster) ready() error {
	if k.snapshot.Load() != nil {
		return nil
	} else if failure := k.failure.Load(); failure != nil {
		return instance.StorageError(k.reading(), *failure)
	}
	return state.Errorf(state.CodeTimeout, "%s: connecting or loading", k.reading())
}

func (k *cluster) cached(ctx context.Context) (*state.State, error) {
	if s := k.snapshot.Load(); s != nil {
		return s.State, nil
	}
	return k.current(ctx)
}

func (k *cluster) current(ctx context.Context) (*state.State, error) {
	s, err := k.await(ctx, &read{current: true})
	if errors.Is(err, gateway.ErrStopped) {
		return nil, k.interrupted(k.reading())
	} else if err != nil {
		return nil, instance.StorageError(k.reading(), err)
	}
	return s.State, nil
}
