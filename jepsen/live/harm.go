package live

import (
	"context"
	"time"
)

const (
	// killsInRecovery is the share of restarts, one in so many, that are killed
	// again before they can have ended.
	killsInRecovery = 5
	// recoveryMax is how long such a start may live.
	recoveryMax = 15 * time.Millisecond
	// severalOneIn is in how many rounds of a cluster more than one broker may be killed at once,
	// and takeoverOneIn in how many the next start waits until others lead. Of those, in one in
	// freezeOneIn a broker stands still instead, and in one in stopOneIn it is stopped in order.
	// Where links can be cut, that is done in one in cutOneIn.
	severalOneIn, takeoverOneIn, freezeOneIn, stopOneIn, cutOneIn = 4, 2, 5, 4, 3
)

// harm does what a round does to the brokers, and returns when all of them answer again.
func (r *killing) harm(ctx context.Context, round *Round) error {
	if p := r.dueForUpgrade(round.Number); p != nil {
		return r.upgrade(ctx, p, round)
	}
	victims := r.cluster.draw(r.random)
	awaits := r.cluster.elects() && r.random.IntN(takeoverOneIn) == 0
	if awaits {
		leader, err := r.replaceableLeader(ctx)
		if err != nil {
			return err
		}
		victims = []*Process{leader}
		r.probe.reset()
	}
	began := time.Now()
	if awaits && r.cluster.relays != nil && r.random.IntN(cutOneIn) == 0 {
		return r.cutOff(ctx, victims[0], round)
	}
	if awaits && r.random.IntN(freezeOneIn) == 0 {
		return r.freeze(ctx, victims[0], round)
	}
	if awaits && r.random.IntN(stopOneIn) == 0 {
		return r.restartInOrder(ctx, victims[0], round)
	}
	kill(victims)
	round.Killed = len(victims)
	if awaits {
		var err error
		if round.Takeover, err = r.probe.await(ctx, began); err != nil {
			return err
		}
	}
	for r.random.IntN(killsInRecovery) == 0 {
		round.InRecovery++
		for _, p := range victims {
			if err := p.Launch(); err != nil {
				return err
			}
		}
		sleep(ctx, time.Duration(r.random.Int64N(int64(recoveryMax))))
		kill(victims)
	}
	starts := time.Now()
	err := r.cluster.start(ctx)
	if round.Restart = time.Since(starts); err == nil {
		round.Recovery, err = victims[0].Recovery()
	}
	return err
}

// replaceableLeader is a broker that leads, once others can take over. After all were killed it may
// be alone in sync for a moment, and then its partitions rightly wait for it.
func (r *killing) replaceableLeader(ctx context.Context) (*Process, error) {
	if err := r.cluster.awaitWhole(ctx, r.admin); err != nil {
		return nil, err
	}
	leader, err := probeLeader(ctx, r.probe.client)
	if err != nil {
		return nil, err
	}
	return r.cluster.processes[leader-1], nil
}

// freeze has a broker stand still until others lead what it has led.
func (r *killing) freeze(ctx context.Context, p *Process, round *Round) (err error) {
	began := time.Now()
	if err := p.Freeze(); err != nil {
		return err
	}
	round.Takeover, err = r.probe.await(ctx, began)
	if thawed := p.Thaw(); err == nil {
		err = thawed
	}
	return err
}

// cutOff cuts the links of a broker to the others, until they lead what it has led.
func (r *killing) cutOff(ctx context.Context, p *Process, round *Round) (err error) {
	round.Cut = true
	r.cluster.relays.cutOff(p, r.cluster.processes)
	defer r.cluster.relays.mend()
	round.Takeover, err = r.probe.await(ctx, time.Now())
	return err
}

// restartInOrder stops a broker as one does to give it a new version, and starts it. The pause is
// the longest of the whole time.
func (r *killing) restartInOrder(ctx context.Context, p *Process, round *Round) error {
	round.Stopped = true
	if err := p.Stop(ctx); err != nil {
		return err
	}
	starts := time.Now()
	if err := p.Launch(); err != nil {
		return err
	}
	if err := p.Await(ctx); err != nil {
		return err
	}
	round.Restart = time.Since(starts)
	var err error
	if round.Takeover, err = r.probe.await(ctx, time.Now()); err != nil {
		return err
	}
	round.Recovery, err = p.Recovery()
	return err
}
