package peer

import (
	"errors"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
)

// outageWarningInterval is how long a peer may be unreachable before the first warning, and the
// interval between warnings. Shorter outages are routine, because nodes start at different times.
const outageWarningInterval = 30 * time.Second

// retryPauseMax is the longest pause between two requests of a caller that keeps retrying.
const retryPauseMax = 5 * time.Second

// outage is a period in which all requests to a peer fail.
type outage struct {
	since, failedAt, warnAt kafka.Instant
	// logged is set by the first message, and misdirected by the first about a wrong address.
	logged, misdirected bool
}

// logFailure logs a failed request. It warns at once if something other than the peer responds at
// the address. Otherwise it warns if the outage lasts, unless the peer was shut down on purpose.
func (p *Peer) logFailure(now kafka.Instant, err error) {
	if errors.Is(err, errInterrupted) {
		return
	}
	isFirst := p.outage == nil
	if isFirst {
		p.outage = &outage{since: now, warnAt: now.Plus(outageWarningInterval)}
	}
	o := p.outage
	o.failedAt = now
	wrongNode := errors.Is(err, ErrWrongNode)
	misdirected := wrongNode || errors.Is(err, ErrUnsupported) || errors.Is(err, errBadResponse)
	if misdirected && !o.misdirected {
		o.misdirected = true
		o.warnAt = now
	} else if !misdirected && p.HasShutDown != nil && p.HasShutDown(p.id) {
		o.warnAt = now.Plus(outageWarningInterval)
	}
	if now < o.warnAt {
		// A closed connection is logged only if the retry fails too. Discovery, which uses a new Peer
		// without an ID for each attempt, reports its own wait.
		if !o.logged && p.id != kafka.NoBroker && !(isFirst && errors.Is(err, env.ErrClosed)) {
			o.logged = true
			p.world.Log.Info("waiting for a peer", p.logAttrs("error", err)...)
		}
		return
	}
	o.logged = true
	o.warnAt = now.Plus(outageWarningInterval)
	if wrongNode {
		p.world.Log.Warn("peer address leads to another node", p.logAttrs("error", err, "remedy",
			"if this persists, check DNS, advertised.listeners, controller.quorum.voters and the"+
				" cluster ID of both nodes")...)
		return
	}
	p.world.Log.Warn("peer is unreachable", p.logAttrs("for", now.Since(o.since), "error", err)...)
}

// discountIdleTime is called before a request. After a pause in the requests, the peer may have
// been up in between, so the outage counts from now.
func (p *Peer) discountIdleTime(now kafka.Instant) {
	if o := p.outage; o != nil && now.Since(o.failedAt) > retryPauseMax {
		o.since = now
		o.warnAt = now.Plus(outageWarningInterval)
	}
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
