package apprun

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/sim/apprun/bridge"
	"odradek/sim/chance"
	"odradek/sim/faultspec"
)

// Drawn faults are aimed at requests, because a crash at a random time seldom falls between two
// steps of an application. They affect one broker at a time for a few seconds, so clients survive
// them with their default timeouts.
//
// Some bugs need more than a crash. A missing flush shows only if a commit overtakes a write, so a
// Produce request is held before the crash. acks=1 shows only if a leader keeps its clients but
// loses its followers until another is elected. A missing fence shows only if a paused member
// resumes after its session has expired. An ignored delivery error shows only if a write is
// rejected while commits work. auto.offset.reset=latest shows only in a crash before the first
// commit. The last two take time from the other faults, so odd seeds have one and even seeds the
// other.

const (
	// recent is how long a point counts as one that the clients use. It exceeds the default
	// auto.commit.interval.ms.
	recent = 5500 * time.Millisecond
	// holdTime lets a client that does not wait for a response take its next step.
	holdTime = 250 * time.Millisecond
)

// drawer draws faults from the seed. Each class is a lane with one fault at a time, and so are the
// rejections of writes.
type drawer struct {
	nemesis *Nemesis
	lanes   []*lane
	untried FaultClasses
	// producer is the service that has last received a Produce response, or nil.
	producer *Instance
}

// moment is the request or the response of a point.
type moment struct {
	point faultspec.Point
	after bool
}

type lane struct {
	class FaultClasses
	// reached has the time at which a possible target last reached each moment.
	reached map[moment]time.Duration
	random  chance.Stream
	// draw returns false if the class has no target now.
	draw func(*lane) (Fault, bool)
	// gapMin and gapMax bound the time between two faults.
	gapMin, gapMax time.Duration
	// current is the fault that is waiting or active, or nil. next is the time of the next draw, or 0
	// if that has not been chosen.
	current *injection
	next    time.Duration
	// rebalancing is set if the next fault should hit the rebalance that the last one causes.
	rebalancing bool
	// crashesFirst is set until the first tick if the lane starts with an early crash. earlyCrash is
	// that fault.
	crashesFirst bool
	earlyCrash   *injection
}

func newDrawer(n *Nemesis, seed uint64, classes FaultClasses) *drawer {
	d := &drawer{nemesis: n, untried: classes}
	add := func(name string, l lane) {
		if classes&l.class != 0 {
			l.random = chance.New(seed, "faults of "+name)
			l.reached = map[moment]time.Duration{}
			d.lanes = append(d.lanes, &l)
		}
	}
	even := seed%2 == 0
	add("app", lane{class: AppFaults, draw: d.appFault, crashesFirst: even,
		gapMin: 300 * time.Millisecond, gapMax: 2500 * time.Millisecond})
	add("broker", lane{class: BrokerFaults, draw: d.brokerFault,
		gapMin: time.Second, gapMax: 7 * time.Second})
	add("network", lane{class: NetworkFaults, draw: d.networkFault,
		gapMin: time.Second, gapMax: 7 * time.Second})
	if !even {
		// These are app faults because a correct application may exit. Without that class, it may rely
		// on never being restarted.
		add("writes", lane{class: AppFaults, draw: d.rejection,
			gapMin: time.Second, gapMax: 7 * time.Second})
	}
	return d
}

func (d *drawer) observe(x *bridge.Exchange, p faultspec.Point) {
	m := moment{p, x.Response != nil}
	instance := d.nemesis.apps.Instance(x.Process.Name)
	if m == (moment{faultspec.Produce, true}) && instance != nil && !instance.app.Finite {
		d.producer = instance
	}
	for _, l := range d.lanes {
		if l.class == AppFaults && instance == nil {
			continue
		}
		l.reached[m] = d.nemesis.cluster.Now()
		if l.class == AppFaults && m == (moment{faultspec.Fetch, true}) {
			d.interruptProcessing(l, x.Process)
		}
	}
}

// interruptProcessing postpones a fault that is waiting for a Fetch response, so that the process
// is working on the records. That work may have effects outside Kafka, which no request reveals.
func (d *drawer) interruptProcessing(l *lane, p *bridge.Process) {
	in := l.current
	if in == nil || in.state != waiting || in.Point != faultspec.Fetch || in == l.earlyCrash {
		return
	}
	in.Fault = Fault{Kind: in.Kind, Target: p.Name, For: in.For}
	in.due = d.nemesis.cluster.Now() + min(l.random.Tail(10*time.Millisecond), time.Second)
}

func (d *drawer) tick() {
	now := d.nemesis.cluster.Now()
	for _, l := range d.lanes {
		switch in := l.current; {
		case l.crashesFirst:
			l.crashesFirst = false
			d.crashEarly(l)
		case in != nil && in.state == waiting && now > in.due+recent:
			d.nemesis.end(in)
			l.current = nil // draw again at once
		case in != nil && in.state == over:
			l.current = nil
			l.rebalancing = classOf(in.Fault) == AppFaults && in.Kind != faultspec.Pause && l.random.OneIn(4)
			if !l.rebalancing {
				l.next = 0
			}
		case in != nil:
		case l.next == 0:
			l.next = now + l.between(l.gapMin, l.gapMax)
		case now >= l.next:
			if f, ok := l.draw(l); ok {
				l.current = d.nemesis.add(f, drawn, 0)
			}
		}
	}
}

// crashEarly kills the first instance that fetches records, before it can commit any.
func (d *drawer) crashEarly(l *lane) {
	if !d.reachedWithin(l, moment{faultspec.Fetch, false}, recent) {
		return
	}
	f := Fault{Kind: faultspec.Kill, Target: faultspec.AnyApp, Point: faultspec.Fetch, After: true,
		For: l.between(200*time.Millisecond, 600*time.Millisecond)}
	l.earlyCrash = d.nemesis.add(f, drawn, 0)
	l.current = l.earlyCrash
}

// moments lists where faults are aimed. Repetition makes a moment more likely.
var moments = []moment{
	{faultspec.Produce, false}, {faultspec.Produce, false}, {faultspec.Produce, false},
	{faultspec.Produce, true}, {faultspec.Produce, true},
	{faultspec.Commit, false}, {faultspec.Commit, true}, {faultspec.Commit, true},
	{faultspec.EndTxn, false}, {faultspec.EndTxn, false},
	{faultspec.EndTxn, true}, {faultspec.EndTxn, true},
	{faultspec.Fetch, true}, {faultspec.Fetch, true},
}

// aim sets a fault's point to one that the clients have used recently, if there is any.
func (d *drawer) aim(l *lane, f *Fault) bool {
	used := func(m moment) bool { return d.reachedWithin(l, m, recent) }
	if !slices.ContainsFunc(moments, used) {
		return false
	}
	m := pick(l, moments...)
	for !used(m) {
		m = pick(l, moments...)
	}
	f.Point, f.After = m.point, m.after
	return true
}

func (d *drawer) reachedWithin(l *lane, m moment, period time.Duration) bool {
	at, ok := l.reached[m]
	return ok && d.nemesis.cluster.Now()-at <= period
}

func (d *drawer) appFault(l *lane) (Fault, bool) {
	f := Fault{Target: faultspec.AnyApp}
	if !d.aim(l, &f) {
		return f, false
	}
	if _, hasGroup := l.reached[moment{faultspec.Rebalance, false}]; hasGroup && l.rebalancing {
		f.Point = faultspec.Rebalance
	}
	l.rebalancing = false
	f.Kind = pick(l, faultspec.Kill, faultspec.Kill, faultspec.Kill, faultspec.Kill,
		faultspec.Kill, faultspec.Kill, faultspec.Kill,
		faultspec.Stop, faultspec.Pause, faultspec.Expire, faultspec.Expire)
	f.For = l.between(200*time.Millisecond, 1200*time.Millisecond)
	if f.Kind == faultspec.Expire {
		f.For += 3 * time.Second // the default heartbeat.interval.ms, so that the others take over
	}
	if f.Kind != faultspec.Kill || f.Point != faultspec.Produce || f.After {
		return f, true
	}
	// The records are lost if the application commits their input while the request is held.
	f.Hold = holdTime
	if !d.reachedWithin(l, moment{faultspec.Commit, false}, 2*holdTime) && l.random.OneIn(2) {
		f.Hold = recent // it probably commits periodically
	}
	return f, true
}

// rejection fails the writes of a service for a moment. Clients retry after neither code. Neither
// blames the record, because an application may rightly discard an invalid one. After the first,
// librdkafka also refuses the next records, which ends some applications before they commit.
func (d *drawer) rejection(l *lane) (Fault, bool) {
	if d.producer == nil {
		return Fault{}, false
	}
	f := Fault{Kind: faultspec.Error, Target: d.producer.Name, Point: faultspec.Produce}
	f.For = l.between(200*time.Millisecond, 500*time.Millisecond)
	f.Code = pick(l, kafka.ErrTopicAuthorizationFailed, kafka.ErrUnknownServerError)
	return f, true
}

func (d *drawer) brokerFault(l *lane) (Fault, bool) {
	c := d.nemesis.cluster
	f := Fault{Target: faultspec.AnyBroker}
	if !c.Ready() {
		return f, false
	}
	if l.random.OneIn(6) || !d.aim(l, &f) {
		f.Target = pick(l, c.Nodes...).Name()
	}
	f.Kind = pick(l, faultspec.Kill, faultspec.Kill, faultspec.PowerLoss,
		faultspec.Stop, faultspec.Pause)
	f.For = l.between(300*time.Millisecond, 3*time.Second)
	if len(c.Nodes) > 1 && l.random.Below(5) < 2 {
		f.Kind = faultspec.Isolate
		f.For = l.between(2500*time.Millisecond, 4500*time.Millisecond) // long enough for elections
	}
	return f, true
}

func (d *drawer) networkFault(l *lane) (Fault, bool) {
	f := Fault{Target: faultspec.AnyApp}
	if !d.aim(l, &f) {
		return f, false
	}
	f.Kind = pick(l, faultspec.Disconnect, faultspec.Disconnect, faultspec.Disconnect,
		faultspec.Disconnect, faultspec.Delay, faultspec.Isolate)
	if f.Kind != faultspec.Disconnect {
		f.For = l.between(200*time.Millisecond, 2*time.Second)
	} else if d.reachedWithin(l, moment{f.Point, true}, recent) && l.random.OneIn(2) {
		f.After = true // a lost response is harder to handle than a lost request
	}
	return f, true
}

func (l *lane) between(low, high time.Duration) time.Duration {
	return l.random.Between(low, high).Round(100 * time.Millisecond)
}

func pick[T any](l *lane, choices ...T) T { return choices[l.random.Below(uint64(len(choices)))] }
