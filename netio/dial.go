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

// attemptDelay is how long an address may stay silent before the next address of the same name is
// tried in parallel. Source: RFC 8305.
const attemptDelay = 150 * time.Millisecond

// Dial opens a connection to the first address of a host that accepts one. Names are looked up on
// another goroutine. ErrRefused, ErrTimedOut (also of the deadline), ErrReset, ErrHandshake.
func (s *Shard) Dial(
	t *task.Task, to env.Address, options env.Options, door env.Door, deadline kafka.Instant,
) (env.Conn, error) {
	won, err := s.connect(t, to, &options, deadline)
	if err != nil {
		return nil, fmt.Errorf("dial %s: %w", to, err)
	}
	c := &conn{shard: s, door: door, options: &options, remote: won.at, fd: won.fd,
		local: localAddress(won.fd)}
	if options.TLS != "" {
		if err := s.dialTLS(t, c, to, deadline); err != nil {
			s.node.resolver.demote(to, won.at)
			return nil, fmt.Errorf("dial %s: %w", to, err)
		}
	}
	if err := s.open(c); err != nil {
		_ = unix.Close(c.fd) // never used
		return nil, fmt.Errorf("dial %s: %w", to, err)
	}
	return c, nil
}

// dialling is the connection attempts of one Dial.
type dialling struct {
	shard    *Shard
	attempts []*attempt
	// pending counts the attempts in flight; changed is notified when one ends.
	pending int
	changed task.Signal
	won     *attempt
	err     error
}

// attempt is a socket that is being connected to one address.
type attempt struct {
	of      *dialling
	at      netip.AddrPort
	fd      int
	token   token
	watched bool
}

// connect waits until a socket is connected. All other sockets are closed, also when the task is
// cancelled.
func (s *Shard) connect(
	t *task.Task, to env.Address, options *env.Options, deadline kafka.Instant,
) (won *attempt, err error) {
	untried, err := s.find(t, to, deadline)
	if err != nil {
		return nil, err
	}
	d := &dialling{shard: s}
	defer func() {
		for _, a := range d.attempts {
			if a != won {
				a.close()
				s.node.resolver.demote(to, a.at)
			}
		}
	}()
	for d.won == nil {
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
	return d.won, nil
}

// start begins an attempt.
func (d *dialling) start(at netip.AddrPort, options *env.Options) error {
	sa, family := sockaddr(at)
	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	a := &attempt{of: d, at: at, fd: fd}
	d.attempts = append(d.attempts, a)
	setBuffers(fd, options)
	if at.Addr().IsLoopback() {
		unpace(fd)
	}
	if err = unix.Connect(fd, sa); err != nil && !errors.Is(err, unix.EINPROGRESS) {
		if errno, ok := errors.AsType[unix.Errno](err); ok {
			err = causeOf(errno)
		}
		return err
	}
	if a.token, err = d.shard.poller.add(fd, unix.EPOLLOUT, a); err != nil {
		return err
	}
	a.watched = true
	d.pending++
	return nil
}

// failed records an attempt's error. A refusal takes precedence: it comes from the peer, while
// another address may only be of a family that this machine cannot route.
func (d *dialling) failed(err error) {
	if d.err == nil || errors.Is(err, env.ErrRefused) {
		d.err = err
	}
}

// ready is called when the socket is connected or has failed.
func (a *attempt) ready(uint32) {
	if !a.watched {
		return
	}
	d := a.of
	d.shard.poller.remove(a.token, a.fd)
	a.watched = false
	d.pending--
	if errno := pendingError(a.fd); errno != 0 {
		d.failed(causeOf(errno))
	} else if d.won == nil {
		d.won = a
	}
	d.changed.Broadcast()
}

func (a *attempt) close() {
	if a.watched {
		a.watched = false
		a.of.shard.poller.forget(a.token)
	}
	_ = unix.Close(a.fd) // never used
}
