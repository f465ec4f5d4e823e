package netio

import (
	"errors"
	"fmt"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// attemptDelay is how long a connection attempt may go without a response before the host's next
// address is tried in parallel. Source: RFC 8305.
const attemptDelay = 150 * time.Millisecond

// Dial connects to the first address of a host that accepts the connection. Host names are resolved
// on another goroutine. It can fail with ErrRefused, ErrTimedOut (including when the deadline
// passes), ErrReset or ErrHandshake.
func (s *Shard) Dial(
	t *task.Task, to env.Address, options env.Options, handler env.ConnHandler, deadline kafka.Instant,
) (env.Conn, error) {
	winner, err := s.connect(t, to, &options, deadline)
	if err != nil {
		return nil, fmt.Errorf("dial %s: %w", to, err)
	}
	c := &conn{shard: s, handler: handler, options: &options, remote: winner.at, fd: winner.fd,
		local: localAddress(winner.fd)}
	if options.TLS != "" {
		if err := s.dialTLS(t, c, to, deadline); err != nil {
			s.node.resolver.demote(to, winner.at)
			return nil, fmt.Errorf("dial %s: %w", to, err)
		}
	}
	if err := s.open(c); err != nil {
		closeSocket(c.fd)
		return nil, fmt.Errorf("dial %s: %w", to, err)
	}
	return c, nil
}

// dialState holds the connection attempts of one Dial.
type dialState struct {
	shard    *Shard
	attempts []*attempt
	// pending counts the attempts in flight; changed is notified when one ends.
	pending int
	changed task.Signal
	winner  *attempt
	err     error
}

// attempt is a socket that is being connected to one address.
type attempt struct {
	dial *dialState
	at   netip.AddrPort
	fd   socket
	connector
}

// connect tries the host's addresses and returns the first attempt that succeeds. It closes the
// sockets of all other attempts, even if the task is cancelled.
func (s *Shard) connect(
	t *task.Task, to env.Address, options *env.Options, deadline kafka.Instant,
) (winner *attempt, err error) {
	untried, err := s.find(t, to, deadline)
	if err != nil {
		return nil, err
	}
	d := &dialState{shard: s}
	defer func() {
		for _, a := range d.attempts {
			if a != winner {
				a.close()
				s.node.resolver.demote(to, a.at)
			}
		}
	}()
	for d.winner == nil {
		until := deadline
		switch {
		case len(untried) == 0 && d.pending == 0:
			return nil, d.err
		case t.Now() >= deadline:
			return nil, env.ErrTimedOut
		case len(untried) > 0:
			err := d.start(untried[0], options)
			if untried = untried[1:]; err != nil {
				d.failed(err)
				continue
			}
			until = min(deadline, t.Now().Plus(attemptDelay))
		}
		_ = d.changed.Wait(t, until, "a connection to be made") // the loop checks the deadline
	}
	return d.winner, nil
}

// failed records an attempt's error. ErrRefused takes precedence because it comes from the peer.
// Other errors may only mean that this machine cannot route the address family.
func (d *dialState) failed(err error) {
	if d.err == nil || errors.Is(err, env.ErrRefused) {
		d.err = err
	}
}

// start begins an attempt.
func (d *dialState) start(at netip.AddrPort, options *env.Options) error {
	a := &attempt{dial: d, at: at}
	d.attempts = append(d.attempts, a)
	if err := a.connect(options); err != nil {
		return err
	}
	d.pending++
	return nil
}

// finish records the result of an attempt.
func (a *attempt) finish(err error) {
	d := a.dial
	d.pending--
	if err != nil {
		d.failed(err)
	} else if d.winner == nil {
		d.winner = a
	}
	d.changed.Broadcast()
}

// connectError translates the result of a connect call.
func connectError(err error) error {
	if errno, ok := errors.AsType[unix.Errno](err); ok {
		return causeOf(errno)
	}
	return err
}
