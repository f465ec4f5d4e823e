package live

import (
	"context"
	"time"

	"odradek/netio/wait"
)

const (
	// killsInRecovery sets the probability, 1 in N, that a broker is killed again during startup.
	killsInRecovery = 5
	// recoveryMax is the longest delay between launching a broker and killing it again during startup.
	recoveryMax = 15 * time.Millisecond
	// Each of these constants is the N of a 1-in-N probability for a round in a cluster:
	//   - severalOneIn: the round may kill several brokers at once.
	//   - takeoverOneIn: the round waits for new leaders before it heals the fault.
	//   - freezeOneIn, stopOneIn and partitionOneIn: a round that waits for new leaders replaces the
	//     kill with a pause, a controlled shutdown or (if enabled) a network partition.
	severalOneIn, takeoverOneIn, freezeOneIn, stopOneIn, partitionOneIn = 4, 2, 5, 4, 3
)

// injectFault kills, pauses, isolates, restarts or upgrades brokers. It is the default for
// killRun.inject.
func (r *killRun) injectFault(ctx context.Context, round *Round) error {
	if p := r.dueForUpgrade(round.Number); p != nil {
		return r.upgrade(ctx, p, round)
	}
	victims := r.cluster.chooseVictims(r.random)
	awaitTakeover := r.cluster.replicated() && r.random.IntN(takeoverOneIn) == 0
	if awaitTakeover {
		leader, err := r.replaceableLeader(ctx)
		if err != nil {
			return err
		}
		victims = []*Process{leader}
		r.probe.reset()
	}
	began := time.Now()
	if awaitTakeover && r.cluster.relays != nil && r.random.IntN(partitionOneIn) == 0 {
		return r.isolate(ctx, victims[0], round)
	}
	if awaitTakeover && r.random.IntN(freezeOneIn) == 0 {
		return r.freeze(ctx, victims[0], round)
	}
	if awaitTakeover && r.random.IntN(stopOneIn) == 0 {
		return r.restartCleanly(ctx, victims[0], round)
	}
	r.recorder.fault("kill", victims...)
	kill(victims)
	round.Killed = len(victims)
	if awaitTakeover {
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
		wait.Sleep(ctx, time.Duration(r.random.Int64N(int64(max(recoveryMax, r.slowStart)))))
		r.recorder.fault("kill the starting", victims...)
		kill(victims)
	}
	restartBegan := time.Now()
	err := r.cluster.start(ctx)
	if round.Restart = time.Since(restartBegan); err == nil {
		round.Recovery, err = r.recovery(victims[0])
	}
	return err
}

// replaceableLeader returns a partition leader that another replica can replace. It first waits for
// full ISRs: after all brokers were killed, a leader may briefly be the only ISR member, and then
// no other replica can be elected.
func (r *killRun) replaceableLeader(ctx context.Context) (*Process, error) {
	if err := r.cluster.awaitFullISR(ctx, r.admin); err != nil {
		return nil, err
	}
	leader, err := probeLeader(ctx, r.probe.client)
	if err != nil {
		return nil, err
	}
	return r.cluster.processes[leader-1], nil
}

// freeze pauses a broker until its partitions have new leaders.
func (r *killRun) freeze(ctx context.Context, p *Process, round *Round) (err error) {
	began := time.Now()
	r.recorder.fault("pause", p)
	if err := p.Freeze(); err != nil {
		return err
	}
	round.Takeover, err = r.probe.await(ctx, began)
	if thawErr := p.Thaw(); err == nil {
		err = thawErr
	}
	return err
}

// isolate partitions a broker from the others until its partitions have new leaders.
func (r *killRun) isolate(ctx context.Context, p *Process, round *Round) (err error) {
	round.Isolated = true
	r.recorder.fault("isolate", p)
	r.cluster.relays.isolate(p.Self.ID, r.cluster.pids())
	defer r.cluster.relays.heal()
	round.Takeover, err = r.probe.await(ctx, time.Now())
	return err
}

// restartCleanly shuts a broker down cleanly and starts it again. It sets round.Takeover to the
// longest write outage during both steps.
func (r *killRun) restartCleanly(ctx context.Context, p *Process, round *Round) error {
	round.Stopped = true
	r.recorder.fault("stop", p)
	if err := p.Stop(ctx); err != nil {
		return err
	}
	restartBegan := time.Now()
	if err := p.Launch(); err != nil {
		return err
	}
	if err := p.Await(ctx); err != nil {
		return err
	}
	round.Restart = time.Since(restartBegan)
	var err error
	if round.Takeover, err = r.probe.await(ctx, time.Now()); err != nil {
		return err
	}
	round.Recovery, err = r.recovery(p)
	return err
}
