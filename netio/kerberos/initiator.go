package kerberos

import (
	"context"
	"fmt"
	"maps"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	krb5config "github.com/jcmturner/gokrb5/v8/config"

	"odradek/core/metadata/config"
)

// The client logs in with a keytab or a ticket cache, obtains and renews service tickets, and
// authenticates the broker too. initiator_login.go obtains the ticket-granting ticket (TGT),
// initiator_service.go the tickets for brokers, and initiator_session.go runs the SASL exchange.
//
// It uses gokrb5's messages and cryptography, but not its client. That client cannot be cancelled,
// renews in goroutines of its own, names the wrong realm after a second cross-realm hop, and never
// reads its credentials again.

const (
	// retryPause is how long a failure is returned without another attempt. It also gives a broker
	// time to accept a ticket before the ticket is suspected of being outdated.
	retryPause = time.Second
	// maxRenewPause bounds the pauses of Renew, whose timer stops while the machine is suspended.
	maxRenewPause = time.Minute
	// refreshTimeout bounds the wait for the KDC while the old ticket is still valid.
	refreshTimeout = 2 * time.Second
	// refreshPause is the longest time for which a valid ticket is kept after a failed refresh.
	refreshPause = 30 * time.Second
)

// Client holds the tickets of one principal. It is safe for concurrent use, and has no goroutine
// between calls.
type Client struct {
	login    config.KerberosLogin
	profile  *krb5Profile
	conf     *krb5config.Config
	open     func(path string) (*os.File, error)
	resolver resolver
	now      func() time.Time
	// changed wakes Renew when a ticket is new or has become due.
	changed chan struct{}
	// renewers counts the running calls of Renew.
	renewers atomic.Int32

	// turn is a lock that is held while credentials are read or a KDC is contacted. It guards the
	// next four fields.
	turn     chan struct{}
	tgt      *ticket
	failures map[string]failure
	wrong    wrongKeys
	// responsive holds the endpoint that last responded, by realm.
	responsive map[string]endpoint

	mu sync.Mutex
	// name never changes once it is known, even if the ticket cache passes to another principal.
	name     principal
	services map[string]*hostTicket // by host
	// accepted is set once a broker has accepted a ticket. rejectedSince holds the start of each
	// current series of rejections, by address. Only the connections of Dialer update them.
	accepted      bool
	rejectedSince map[string]time.Time
}

// hostTicket is the ticket for one host. Client.mu guards its times.
type hostTicket struct {
	*ticket
	// refreshAt is when to replace the ticket.
	refreshAt time.Time
	// offeredAt is when the ticket was first sent after a broker last accepted it, or zero. A
	// session is not told of a rejection, which is how a broker's new key shows.
	offeredAt time.Time
}

type failure struct {
	err error
	at  time.Time
}

// NewClient reads krb5.conf and checks that the credentials are readable. It does not use the
// network.
func NewClient(login config.KerberosLogin) (*Client, error) { return NewClientWith(login, os.Open) }

// NewClientWith is NewClient with another way to open keytabs and ticket caches, including the
// default ones.
func NewClientWith(login config.KerberosLogin, open func(string) (*os.File, error)) (
	*Client, error) {
	profile, err := readProfile(login.ConfigFile)
	if err != nil {
		return nil, err
	}
	c := &Client{login: login, profile: profile, open: open, resolver: net.DefaultResolver,
		now: time.Now, changed: make(chan struct{}, 1), turn: make(chan struct{}, 1),
		failures: map[string]failure{}, responsive: map[string]endpoint{},
		services: map[string]*hostTicket{}, rejectedSince: map[string]time.Time{}}
	if c.conf, err = profile.Config(); err != nil {
		return nil, err
	}
	if err := c.checkLogin(); err != nil {
		return nil, &ClientError{err}
	}
	return c, nil
}

// Principal returns the client's name with its realm. It is empty while it depends on a ticket
// cache that does not exist yet.
func (c *Client) Principal() string { return c.self().String() }

func (c *Client) self() principal {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.name
}

// ticketFor returns a ticket for the broker on host. While it has a valid one, it neither waits
// for other callers nor fails, and leaves the KDC to Renew if that is running.
func (c *Client) ticketFor(ctx context.Context, host string) (*hostTicket, error) {
	held, due := c.held(host)
	if held != nil {
		if !due {
			return held, nil
		}
		if c.renewers.Load() > 0 {
			c.wake()
			return held, nil
		}
		select {
		case c.turn <- struct{}{}:
			defer func() { <-c.turn }()
			ctx, cancel := context.WithTimeout(ctx, refreshTimeout)
			defer cancel()
			if fresh, err := c.refresh(ctx, host); err == nil {
				return fresh, nil
			}
		default:
		}
		return held, nil
	}
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	case <-ctx.Done():
		return nil, fmt.Errorf("waiting for the KDC: %w", context.Cause(ctx))
	}
	if held, _ = c.held(host); held != nil {
		return held, nil
	}
	return c.refresh(ctx, host)
}

// held returns the unexpired ticket for host, if any, and whether it should be replaced.
func (c *Client) held(host string) (s *hostTicket, due bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.now()
	if s = c.services[host]; s == nil || !s.validAt(now) {
		delete(c.services, host)
		return nil, false
	}
	rejected := !s.offeredAt.IsZero() && now.Sub(s.offeredAt) > retryPause
	return s, rejected || !now.Before(s.refreshAt)
}

// refresh obtains and stores a new ticket for host. The caller has the turn.
func (c *Client) refresh(ctx context.Context, host string) (*hostTicket, error) {
	t, err := paced(ctx, c, "host "+host, func() (*ticket, error) { return c.fetch(ctx, host) })
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.now()
	if err != nil {
		if old := c.services[host]; old != nil {
			old.offeredAt = time.Time{}
			old.refreshAt = now.Add(min(refreshPause, old.halfLife(now)))
		}
		return nil, err
	}
	fresh := &hostTicket{ticket: t, refreshAt: now.Add(t.halfLife(now))}
	c.services[host] = fresh
	c.wake()
	return fresh, nil
}

func (c *Client) wake() {
	select {
	case c.changed <- struct{}{}:
	default:
	}
}

// Rejected records that the broker at an address rejected its ticket, which is then replaced if the
// KDC is reachable. It never blocks.
func (c *Client) Rejected(address string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := c.services[hostOf(address)]; s != nil {
		s.refreshAt = time.Time{}
		c.wake()
	}
}

// paced runs an operation, unless it has just failed. Callers that queued for the turn thus share
// one failure, instead of each waiting for a silent KDC or counting towards a lockout.
func paced[T any](
	ctx context.Context, c *Client, key string, operation func() (T, error),
) (result T, err error) {
	maps.DeleteFunc(c.failures, func(_ string, f failure) bool {
		return c.now().Sub(f.at).Abs() >= retryPause
	})
	if f, failed := c.failures[key]; failed {
		return result, f.err
	}
	if result, err = contained(operation); err != nil && ctx.Err() == nil {
		c.failures[key] = failure{err, c.now()}
	}
	return result, err
}
