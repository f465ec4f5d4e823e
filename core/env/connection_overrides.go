package env

import (
	"math"
	"slices"
)

// ConnectionOverrides refine ConnectionLimits. Listeners are named by Options.Listener.
type ConnectionOverrides struct {
	// ListenerMax sets additional per-listener connection limits.
	ListenerMax map[string]int
	// HostMax replaces ConnectionLimits.PerHostMax for some IP addresses, in canonical form.
	HostMax map[string]int
	// Exempt listeners accept connections beyond ConnectionLimits.Max.
	Exempt []string
}

// Apply returns the node limits and the listener limit that apply to a new connection from host. It
// is for implementations of Network.
func (o *ConnectionOverrides) Apply(limits ConnectionLimits, listener, host string) (
	_ ConnectionLimits, listenerMax int) {
	if slices.Contains(o.Exempt, listener) {
		limits.Max = math.MaxInt
	}
	if limit, set := o.HostMax[host]; set {
		limits.PerHostMax = limit
	}
	if limit, set := o.ListenerMax[listener]; set {
		return limits, limit
	}
	return limits, math.MaxInt
}
