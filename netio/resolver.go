package netio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// A DNS lookup runs on its own goroutine and outlives the dial that started it, because the lookup
// may take longer than the dial's deadline. While the name service is slow or down, dials use the
// last result.
const (
	// lookupTimeout bounds one lookup.
	lookupTimeout = 30 * time.Second
	// lookupGrace is how long dials wait for a new lookup before they use the cached addresses. It
	// counts from the start of the lookup.
	lookupGrace = 50 * time.Millisecond
	// dialMaxAge and prefetchMaxAge are the ages at which Dial and Prefetch refresh a result.
	dialMaxAge     = 500 * time.Millisecond
	prefetchMaxAge = 10 * time.Second
	// nameMaxAge is the age at which an unused name leaves the cache. It is also passed to refresh by
	// callers that accept any cached result.
	nameMaxAge = time.Hour
)

// resolver is a node's cache of host names. Any thread may use it.
type resolver struct {
	lookup func(ctx context.Context, host string) ([]netip.Addr, error)
	mutex  sync.Mutex
	names  map[env.Address]*resolvedName
	// cancel aborts the running lookups when the node has stopped.
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// resolvedName is the state of one host:port, guarded by resolver.mutex.
type resolvedName struct {
	// addresses are in dial order. err is the error of the last lookup.
	addresses []netip.AddrPort
	err       error
	// started and finished are the times of the last lookup. done is nil unless a lookup is running.
	started, finished time.Time
	done              chan struct{}
}

// refresh starts a lookup unless one is running or the result is younger than maxAge. It returns a
// copy of the name's state.
func (r *resolver) refresh(to env.Address, maxAge time.Duration) resolvedName {
	host, port, err := splitAddress(to)
	if err != nil {
		return resolvedName{err: err}
	}
	if literal, err := netip.ParseAddr(host); err == nil {
		return resolvedName{addresses: []netip.AddrPort{netip.AddrPortFrom(literal.Unmap(), port)}}
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	name := r.names[to]
	if name == nil {
		maps.DeleteFunc(r.names, func(_ env.Address, old *resolvedName) bool {
			return time.Since(old.started) > nameMaxAge
		})
		name = &resolvedName{}
		r.names[to] = name
	}
	if name.done == nil && time.Since(name.finished) >= maxAge {
		name.started, name.done = time.Now(), make(chan struct{})
		r.running.Go(func() { r.update(name, cmp.Or(host, "localhost"), port) })
	}
	state := *name
	state.addresses = slices.Clone(name.addresses)
	return state
}

// update runs a lookup and stores its result. Addresses that were already known keep their dial
// order, and new ones go last.
func (r *resolver) update(name *resolvedName, host string, port uint16) {
	found, err := r.resolve(host)
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if dns, ok := errors.AsType[*net.DNSError](err); err == nil || ok && dns.IsNotFound {
		name.addresses = slices.DeleteFunc(name.addresses,
			func(at netip.AddrPort) bool { return !slices.Contains(found, at.Addr()) })
	}
	for _, ip := range found {
		if at := netip.AddrPortFrom(ip, port); !slices.Contains(name.addresses, at) {
			name.addresses = append(name.addresses, at)
		}
	}
	close(name.done)
	name.err, name.finished, name.done = err, time.Now(), nil
}

// resolve returns at least one address of a host, IPv4 first. It blocks, and bypasses the cache.
func (r *resolver) resolve(host string) ([]netip.Addr, error) {
	if literal, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{literal.Unmap()}, nil
	}
	ctx, cancel := context.WithTimeout(r.ctx, lookupTimeout)
	defer cancel()
	found, err := r.lookup(ctx, host)
	if err != nil {
		return nil, fmt.Errorf("look up host %q: %w", host, err)
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("host %q has no address", host)
	}
	for i := range found {
		found[i] = found[i].Unmap()
	}
	slices.SortStableFunc(found, func(a, b netip.Addr) int { return a.BitLen() - b.BitLen() })
	return found, nil
}

func systemLookup(ctx context.Context, host string) ([]netip.Addr, error) {
	return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
}

// demote moves an address to the end of its host's dial order.
func (r *resolver) demote(to env.Address, at netip.AddrPort) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if name := r.names[to]; name != nil {
		if i := slices.Index(name.addresses, at); i >= 0 {
			name.addresses = append(slices.Delete(name.addresses, i, i+1), at)
		}
	}
}

// find returns at least one address for host:port, in the order in which to try them.
func (s *Shard) find(t *task.Task, to env.Address, deadline kafka.Instant) (
	[]netip.AddrPort, error) {
	name := s.node.resolver.refresh(to, dialMaxAge)
	if len(name.addresses) > 0 {
		deadline = min(deadline, t.Now().Plus(lookupGrace-time.Since(name.started)))
	}
	if done := name.done; done != nil && deadline > t.Now() {
		finished := new(task.Future[struct{}])
		s.node.helpers.Go(func() { // exits when the lookup finishes
			<-done
			s.Post(func() { finished.Resolve(struct{}{}, nil) })
		})
		// the switch below handles a timeout
		_, _ = finished.Await(t, deadline, "a host name to be looked up")
		name = s.node.resolver.refresh(to, nameMaxAge)
	}
	switch {
	case len(name.addresses) > 0:
		return name.addresses, nil
	case name.err != nil:
		return nil, name.err
	}
	return nil, fmt.Errorf("%w: DNS lookup is still pending", env.ErrTimedOut)
}

var _ env.Resolver = (*Shard)(nil)

// Prefetch implements env.Resolver.
func (s *Shard) Prefetch(to env.Address) { s.node.resolver.refresh(to, prefetchMaxAge) }

// Addresses implements env.Resolver.
func (s *Shard) Addresses(to env.Address) (all []env.Address) {
	for _, at := range s.node.resolver.refresh(to, nameMaxAge).addresses {
		all = append(all, env.Address(at.String()))
	}
	return all
}

// Demote implements env.Resolver.
func (s *Shard) Demote(to, remote env.Address) {
	if at, err := netip.ParseAddrPort(string(remote)); err == nil {
		s.node.resolver.demote(to, at)
	}
}
