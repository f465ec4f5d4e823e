package netio

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"time"

	"odradek/core/env"
)

// Reasons for rejecting a connection, as passed to Config.Rejected.
var (
	// ErrNodeFull means that Config.ConnectionsMax is reached or the process is out of descriptors.
	ErrNodeFull = errors.New("the open file limit allows no more connections")
	// ErrTooMany and ErrTooManyOfHost mean that a limit in env.ConnectionLimits is reached.
	ErrTooMany       = errors.New("the connection limit is reached")
	ErrTooManyOfHost = errors.New("the per-host connection limit is reached")
	errListenerFull  = fmt.Errorf("%w for a listener", ErrTooMany)
)

// rejectedReportInterval rate-limits Config.Rejected per reason, since rejected clients retry.
const rejectedReportInterval = time.Minute

// OverrideConnectionLimits implements env.Network.
func (s *Shard) OverrideConnectionLimits(overrides env.ConnectionOverrides) {
	all := &s.node.listeners
	all.mutex.Lock()
	defer all.mutex.Unlock()
	all.overrides = overrides
}

// capacity returns how many connections the node's descriptors allow at the moment.
func (all *listeners) capacity() int {
	if all.spare == nil {
		return all.nodeMax
	}
	return all.nodeMax + all.spare()
}

// reserveDivisor gives the part of the capacity that should stay free for new connections.
const reserveDivisor = 16

// ConnectionShare returns how many accepted connections each shard should keep, so that the node
// can accept new ones. It is math.MaxInt unless the node is close to its capacity.
func (s *Shard) ConnectionShare() int {
	all := &s.node.listeners
	all.mutex.Lock()
	defer all.mutex.Unlock()
	all.shared = all.capacity()
	usable := all.shared - all.shared/reserveDivisor
	if all.nodeMax == 0 || all.count <= usable {
		return math.MaxInt
	}
	return max(usable/s.node.count, 1)
}

// isHostOrListenerLimit reports whether err means that the connection limit of one host or one
// listener is reached, as opposed to a node-wide limit. In that case, evicting an arbitrary other
// connection would not free a slot.
func isHostOrListenerLimit(err error) bool {
	return errors.Is(err, ErrTooManyOfHost) || errors.Is(err, errListenerFull)
}

// admit counts a new connection from host, or returns an error that names the exceeded limit.
func (all *listeners) admit(listener string, host netip.Addr) error {
	all.mutex.Lock()
	defer all.mutex.Unlock()
	if all.nodeMax > 0 && all.count >= max(all.capacity(), all.shared) {
		return ErrNodeFull
	}
	if all.limits != nil {
		switch limits, listenerMax := all.overrides.Apply(*all.limits, listener, host.String()); {
		case all.atListener[listener] >= listenerMax:
			return errListenerFull
		case all.count >= limits.Max:
			return ErrTooMany
		case all.fromHost[host] >= limits.PerHostMax:
			return ErrTooManyOfHost
		}
	}
	if all.fromHost == nil {
		all.fromHost, all.atListener = map[netip.Addr]int{}, map[string]int{}
	}
	all.atListener[listener]++
	all.count++
	all.fromHost[host]++
	return nil
}

// reportRejected calls Config.Rejected, subject to rejectedReportInterval.
func (n *Node) reportRejected(reason error) {
	if n.rejected != nil && n.listeners.mayReport(reason, time.Now()) {
		n.rejected(reason)
	}
}

func (all *listeners) mayReport(reason error, now time.Time) bool {
	all.mutex.Lock()
	defer all.mutex.Unlock()
	if last, reported := all.reportedAt[reason]; reported && now.Sub(last) < rejectedReportInterval {
		return false
	}
	if all.reportedAt == nil {
		all.reportedAt = map[error]time.Time{}
	}
	all.reportedAt[reason] = now
	return true
}
