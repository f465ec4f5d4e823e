package kerberos

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
)

// Renew logs in, and then replaces each ticket when half of its lifetime has passed, until ctx
// ends. It reports every failure and retries. Without Renew, tickets are replaced when connections
// need them, so an idle client may have none when the KDC is down.
func (c *Client) Renew(ctx context.Context, report func(error)) {
	c.renewers.Add(1)
	defer c.renewers.Add(-1)
	for backoff := retryPause; ; {
		select {
		case c.turn <- struct{}{}:
		case <-ctx.Done():
			return
		}
		next, err := c.renewDue(ctx)
		<-c.turn
		if ctx.Err() != nil {
			return
		}
		pause := min(max(next.Sub(c.now()), retryPause), maxRenewPause)
		if next.Before(c.now()) {
			pause, backoff = backoff, min(2*backoff, maxRenewPause)
		} else {
			backoff = retryPause
		}
		if err != nil {
			report(&ClientError{err})
		}
		select {
		case <-time.After(pause):
		case <-c.changed:
		case <-ctx.Done():
			return
		}
	}
}

// renewDue replaces the tickets that are due, and returns when the next one is.
func (c *Client) renewDue(ctx context.Context) (next time.Time, err error) {
	if err = c.refreshTGT(ctx); c.tgt == nil || err != nil && !c.tgt.validAt(c.now()) {
		return time.Time{}, err
	}
	next = c.tgt.renewAt
	c.mu.Lock()
	hosts := slices.Sorted(maps.Keys(c.services))
	c.mu.Unlock()
	for _, host := range hosts {
		if _, due := c.held(host); due {
			_, failed := c.refresh(ctx, host)
			err = cmp.Or(err, failed)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.services {
		if s.refreshAt.Before(next) {
			next = s.refreshAt
		}
	}
	return next, err
}

// RenewingMechanism is Mechanism for one franz-go client at a time. It runs Renew from when it
// first has a ticket until that client is closed.
func (c *Client) RenewingMechanism(report func(error)) sasl.Mechanism {
	return &renewing{mechanism: mechanism{c}, report: report}
}

type renewing struct {
	mechanism
	report func(error)

	mu      sync.Mutex
	stop    context.CancelFunc // nil unless Renew is running
	running sync.WaitGroup
}

func (r *renewing) Authenticate(ctx context.Context, address string) (sasl.Session, []byte, error) {
	session, token, err := r.mechanism.Authenticate(ctx, address)
	r.mu.Lock()
	defer r.mu.Unlock()
	// franz-go cancels ctx before it calls Close.
	if err == nil && r.stop == nil && ctx.Err() == nil {
		var renewal context.Context
		renewal, r.stop = context.WithCancel(context.Background())
		r.running.Go(func() { r.client.Renew(renewal, r.report) })
	}
	return session, token, err
}

func (r *renewing) Close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stop != nil {
		r.stop()
		r.stop = nil
		r.running.Wait()
	}
}
