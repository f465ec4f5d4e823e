package peer

import (
	"errors"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
)

// outageLogInterval is the interval between log messages about a peer that stays unreachable.
const outageLogInterval = 30 * time.Second

// outage is a period in which all requests to a peer fail.
type outage struct {
	since, loggedAt kafka.Instant
	wrongNode       bool
	logged          bool
}

// logFailure logs a failed request if it starts an outage, if it is the outage's first
// ErrWrongNode, or if outageLogInterval has passed since the last message.
func (p *Peer) logFailure(now kafka.Instant, err error) {
	if errors.Is(err, errInterrupted) {
		return
	}
	wrongNode := errors.Is(err, ErrWrongNode)
	if o := p.outage; o == nil {
		p.outage = &outage{since: now}
		if errors.Is(err, env.ErrClosed) && !wrongNode {
			return // either node may be shutting down, so log only if the retry fails too
		}
	} else if o.logged && now.Since(o.loggedAt) < outageLogInterval && (o.wrongNode || !wrongNode) {
		return
	}
	p.outage.loggedAt, p.outage.wrongNode, p.outage.logged = now, wrongNode, true
	if wrongNode {
		p.world.Log.Warn("peer address leads to another node", p.logAttrs("error", err, "remedy",
			"if this persists, check DNS, advertised.listeners, controller.quorum.voters and the"+
				" cluster ID of both nodes")...)
		return
	}
	p.world.Log.Warn("peer is unreachable", p.logAttrs("error", err)...)
}

// logSuccess logs the end of an outage, if there is one.
func (p *Peer) logSuccess(now kafka.Instant) {
	o := p.outage
	p.outage = nil
	if o != nil && o.logged {
		p.world.Log.Info("peer is reachable again",
			p.logAttrs("after", now.Since(o.since).Round(time.Millisecond))...)
	}
}

func (p *Peer) logAttrs(more ...any) (attrs []any) {
	if p.id != kafka.NoBroker {
		attrs = append(attrs, "broker", p.id)
	}
	return append(append(attrs, "address", string(p.address)), more...)
}
