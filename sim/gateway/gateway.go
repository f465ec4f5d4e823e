package gateway

import (
	"log/slog"
	"time"

	"odradek/client/gateway"
	"odradek/client/gateway/calls"
	"odradek/core/env"
	"odradek/core/task"
	"odradek/sim/client"
)

// Options configure a Gateway.
type Options struct {
	World     *env.World
	ClientID  string
	Bootstrap []env.Address
	// Violation receives a description of each malformed response. It is required.
	Violation func(string)
	// PollRecordsMax limits one partition's records in a Poll; 0 is unlimited.
	PollRecordsMax int
	// Inject, if set, is called at each Point, in the gateway's task. It may block or crash the
	// process. If it returns true, the operation fails there as if it had timed out.
	Inject func(Point) (timeout bool)
}

// Point is a step of a commit or rebalance.
type Point string

// The points of a commit in order, then those of a rebalance.
const (
	BeforeFlush  Point = "before-flush"  // some records may be unsent
	AfterFlush   Point = "after-flush"   // all records are acknowledged
	AfterOffsets Point = "after-offsets" // the offsets are part of the transaction
	DuringEndTxn Point = "during-endtxn" // EndTxn is in flight
	AfterEndTxn  Point = "after-endtxn"  // the transaction has committed
	AfterJoin    Point = "after-join"    // SyncGroup has not been sent
	AfterSync    Point = "after-sync"    // the member has its assignment
)

// Points lists all points.
func Points() []Point {
	return []Point{BeforeFlush, AfterFlush, AfterOffsets, DuringEndTxn, AfterEndTxn, AfterJoin,
		AfterSync}
}

// admin is embedded in Gateway, which thus has its methods but no exported field.
type admin = gateway.Admin

// Gateway implements gateway.Gateway for one task.
type Gateway struct {
	admin
	calls   calls.Client
	options Options
	task    *task.Task
	router  router
	// stopped follows stopRequested, except during IgnoreStop.
	stopped, stopRequested, ignoresStop bool
	// wake is broadcast on Stop and when background work completes.
	wake task.Signal
	// interrupted is broadcast when a transport may have ended before its deadline.
	interrupted task.Signal
	inFlight    []flight
}

// New returns a gateway whose calls block t. It sends no request.
func New(t *task.Task, o Options) *Gateway {
	g := &Gateway{options: o, task: t, router: newRouter(o.Bootstrap, client.Options{
		World: o.World, ClientID: o.ClientID, Complain: o.Violation,
		Stamp: func() int64 { return 0 }})}
	stoppable := g.newTransport(t)
	stoppable.stoppable = true
	g.calls = calls.Client{Transport: stoppable, Timeout: callTimeout,
		DeletedAfter: unknownTopicTimeout, Backoff: backoff}
	g.admin = &g.calls
	return g
}

// Stop asks the program to stop, as SIGTERM does. Any task of the process may call it.
func (g *Gateway) Stop() {
	g.stopRequested = true
	g.stopped = !g.ignoresStop
	g.wake.Broadcast()
	g.interrupt()
}

// IgnoreStop implements gateway.Gateway.
func (g *Gateway) IgnoreStop(f func(gateway.Gateway) error) error {
	g.ignoresStop = true
	g.stopped = false
	err := f(g)
	g.ignoresStop = false
	g.stopped = g.stopRequested
	g.interrupt()
	return err
}

// NewMember implements gateway.Gateway.
func (g *Gateway) NewMember(c gateway.MemberConfig) (gateway.Member, error) {
	logger := slog.New(slog.DiscardHandler)
	return g.calls.NewMember(c, g.calls.Transport, g.newTransport(g.task), logger), nil
}

// Now implements gateway.Clock.
func (g *Gateway) Now() time.Time {
	return time.UnixMilli(int64(g.options.World.Clock.Wall())).UTC()
}

// Sleep implements gateway.Clock.
func (g *Gateway) Sleep(d time.Duration) error {
	for deadline := g.task.Now().Plus(d); !g.stopped; {
		if g.wake.Wait(g.task, deadline, task.Sleeping) != nil {
			return nil
		}
	}
	return gateway.ErrStopped
}

// reach returns errTimeout if the harness injects a timeout at p.
func (g *Gateway) reach(p Point) error {
	if g.options.Inject != nil && g.options.Inject(p) {
		return errTimeout
	}
	return nil
}
