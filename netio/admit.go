package netio

import (
	"errors"
	"fmt"
	"net/netip"
	"time"

	"odradek/core/env"
)

// Why a connection is refused: see Config.Refused.
var (
	// ErrNodeFull: there are Config.ConnectionsMax, or the process has no descriptor left.
	ErrNodeFull = errors.New("the open file limit allows no more connections")
	// ErrTooMany and ErrTooManyOfHost: env.ConnectionLimits allow no more.
	ErrTooMany       = errors.New("the connection limit is reached")
	ErrTooManyOfHost = errors.New("the per-host connection limit is reached")
	errListenerFull  = fmt.Errorf("%w for a listener", ErrTooMany)
)

// refusedReportInterval rate-limits Config.Refused per reason, since rejected clients retry.
const refusedReportInterval = time.Minute

// OverrideConnectionLimits implements env.ConnectionOverrider.
func (s *Shard) OverrideConnectionLimits(overrides env.ConnectionOverrides) {
	all := &s.node.listeners
	all.mutex.Lock()
	defer all.mutex.Unlock()
	all.overrides = overrides
}

// isOwnLimit reports whether a connection exceeds the limit of its host or listener. Displacing an
// arbitrary other connection would not help it.
func isOwnLimit(full error) bool {
	return errors.Is(full, ErrTooManyOfHost) || errors.Is(full, errListenerFull)
}

// admit counts a connection from a host. The error says why there are enough.
func (all *listeners) admit(listener string, host netip.Addr) error {
	all.mutex.Lock()
	defer all.mutex.Unlock()
	if all.nodeMax > 0 && all.count >= all.nodeMax {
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

// reportRefused tells the starter that a connection was refused, now and then.
func (n *Node) reportRefused(why error) {
	if n.refused != nil && n.listeners.mayReport(why, time.Now()) {
		n.refused(why)
	}
}

func (all *listeners) mayReport(why error, now time.Time) bool {
	all.mutex.Lock()
	defer all.mutex.Unlock()
	if last, told := all.reportedAt[why]; told && now.Sub(last) < refusedReportInterval {
		return false
	}
	if all.reportedAt == nil {
		all.reportedAt = map[error]time.Time{}
	}
	all.reportedAt[why] = now
	return true
}
