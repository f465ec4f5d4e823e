package sim

import (
	"fmt"
	"time"

	"odradek/core/env"
	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/internal/schedule"
	"odradek/sim/simobjects"
)

const (
	// objectLatency is the typical time that a request or a response travels.
	objectLatency = time.Millisecond
	// objectByteTime is the transfer time of one byte.
	objectByteTime = 10 * time.Nanosecond
)

// objectClient decides the fates of one shard's requests to the object store. All its faults are
// drawn at requests, so they cannot change a run that makes none.
type objectClient struct {
	shard *shard
	noise chance.Stream
}

// objects returns a shard's object store, or nil if the node has no bucket.
func (n *Node) objects(s *shard, noise chance.Stream) env.ObjectStore {
	if n.Bucket == nil {
		return nil
	}
	c := &objectClient{shard: s, noise: noise}
	return &simobjects.Client{Bucket: n.Bucket, Node: n.name, Decide: c.decide, Now: n.world.Now,
		Trace: s, Later: func(d time.Duration, fn func()) { n.world.later(d, schedule.Arrive, fn) }}
}

func (c *objectClient) decide(q simobjects.Request) simobjects.Fate {
	if c.shard.lane.Gone() {
		return simobjects.Fate{Dropped: true, Response: simobjects.Hang}
	}
	var f simobjects.Fate
	f.Effect = objectLatency + c.noise.Tail(objectLatency) + time.Duration(q.Bytes)*objectByteTime
	f.Response = f.Effect + objectLatency + c.noise.Tail(objectLatency)
	c.inject(fault.ObjectsOutage, q, c.outage)
	c.inject(fault.ObjectsDelay, q, func(pick *chance.Stream) string { return c.delay(q, &f, pick) })
	c.inject(fault.ObjectsError, q, func(pick *chance.Stream) string { return failFate(&f, pick) })
	if !q.Verb.Writes() {
		c.inject(fault.ObjectsBadRead, q, func(pick *chance.Stream) string {
			f.Garble = pick.Uint64() | 1<<63
			return "returns wrong data"
		})
		return f
	}
	c.inject(fault.ObjectsLate, q, func(pick *chance.Stream) string { return lateFate(&f, pick) })
	if !c.shard.node.client {
		c.aimCrash(q, &f)
	}
	return f
}

// inject draws a fault. apply injects it and describes it.
func (c *objectClient) inject(k fault.Kind, q simobjects.Request,
	apply func(pick *chance.Stream) string) {
	n := c.shard.node
	if value, happens := n.world.plan.Draw(k, n.index); happens {
		pick := chance.New(value, "object")
		n.world.plan.Fired(k)
		n.world.alarm(n.name, k.String(), fmt.Sprintf("%s %s %s", q.Verb, q.Key, apply(&pick)), 0, 0)
	}
}

// delay slows the link down, stalls the transfer or delays the request.
func (c *objectClient) delay(q simobjects.Request, f *simobjects.Fate, pick *chance.Stream) string {
	if q.Bytes == 0 {
		return delayFate(f, pick)
	}
	switch pick.Below(8) {
	case 0:
		return c.slowLink(q, pick)
	case 1:
		f.Stall = min(pick.Tail(2*time.Second), simobjects.LateMax/2)
		return "stalls for " + f.Stall.String()
	}
	return delayFate(f, pick)
}

// slowLink temporarily limits the bandwidth, so that the request alone would take from an eighth of
// a second to 16 seconds.
func (c *objectClient) slowLink(q simobjects.Request, pick *chance.Stream) string {
	n := c.shard.node
	rate := max((8*q.Bytes)>>pick.Below(8), 1)
	d := pick.Tail(2 * time.Second)
	end := n.Bucket.SlowLink(rate)
	n.world.outages = append(n.world.outages, end)
	n.world.faultEnds(d, end)
	return fmt.Sprintf("shares a link of %d bytes per second for %v", rate, d)
}

func delayFate(f *simobjects.Fate, pick *chance.Stream) string {
	d := min(pick.Tail(200*time.Millisecond), simobjects.LateMax/2)
	if pick.OneIn(2) {
		f.Effect += d
	}
	if f.Response += d; pick.OneIn(8) {
		f.Response, f.Dropped = simobjects.Hang, pick.OneIn(2)
		return "hangs"
	}
	return "is delayed by " + d.String()
}

// objectErrors is read-only.
var objectErrors = [...]error{env.ErrUnavailable, env.ErrThrottled, env.ErrDenied}

func failFate(f *simobjects.Fate, pick *chance.Stream) string {
	if pick.OneIn(2) {
		f.Err = env.ErrUnavailable
		return "loses its response"
	}
	f.Dropped, f.Err = true, objectErrors[pick.Below(uint64(len(objectErrors)))]
	return "fails: " + f.Err.Error()
}

func lateFate(f *simobjects.Fate, pick *chance.Stream) string {
	f.Dropped, f.Err = false, env.ErrUnavailable
	f.Effect = min(f.Response+pick.Tail(500*time.Millisecond), simobjects.LateMax)
	return "fails, but takes effect after " + f.Effect.String()
}

// outage starts an outage, which affects the following requests.
func (c *objectClient) outage(pick *chance.Stream) string {
	n, scope := c.shard.node, pick.Below(4)
	o := simobjects.Outage{Reads: scope != 0, Writes: scope != 1}
	if pick.OneIn(2) {
		o.Node = n.name
	}
	if !pick.OneIn(8) {
		o.Err = objectErrors[pick.Below(uint64(len(objectErrors)))]
	}
	d, end := 10*time.Millisecond+pick.Tail(500*time.Millisecond), n.Bucket.Begin(o)
	n.world.outages = append(n.world.outages, end)
	n.world.faultEnds(d, end)
	return fmt.Sprintf("is followed by an outage for %v: %+v", d, o)
}

// aimCrash may crash the node before a write is sent, while it is in flight, or soon after its
// response.
func (c *objectClient) aimCrash(q simobjects.Request, f *simobjects.Fate) {
	n, w := c.shard.node, c.shard.node.world
	value, happens := w.plan.Draw(fault.NodeCrashAtObject, n.index)
	if !happens {
		return
	}
	pick := chance.New(value, "object")
	moment, d := "during", time.Duration(0)
	switch pick.Below(4) {
	case 0:
		moment, f.Dropped = "before", true
	case 1:
		f.Effect = min(f.Effect+pick.Tail(time.Second), simobjects.LateMax)
		f.Response = max(f.Response, f.Effect+objectLatency)
	case 2:
		d = f.Effect
	default:
		moment, d = "after", f.Response+pick.Tail(objectLatency)
	}
	a := &pendingCrash{kind: fault.NodeCrashAtObject,
		where: fmt.Sprintf(" %s %s %s", moment, q.Verb, q.Key)}
	w.pendingCrashes = append(w.pendingCrashes, a)
	w.later(d, schedule.Fault, func() { n.fireCrash(a, pick.OneIn(2)) })
}
