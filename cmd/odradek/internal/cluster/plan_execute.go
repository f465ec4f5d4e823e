package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"odradek/client/admin/rebalance"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/netio/wait"
)

// sizesInterval is both the interval between requests for replica sizes and their timeout.
const sizesInterval = 2 * time.Second

const rerunHint = "run the command again for a new plan"

// reassignment executes a plan under a throttle, and shows its progress.
type reassignment struct {
	*reassignOptions
	cluster rebalance.Cluster
	// throttle is set from the first change of the throttle until all are undone.
	throttle *heldThrottle
	sizes    rebalance.Sizes
	sizedAt  time.Time
	// refilled has the brokers whose drain a balance ends.
	refilled []kafka.BrokerID
	// isExcluded is set if the drained broker is protected from new replicas.
	isExcluded bool
	// hasStarted is set once a move has started.
	hasStarted bool
}

func (r *reassignment) run(ctx context.Context, plan *rebalance.Plan,
	limits rebalance.Limits) error {
	if r.limitGiven && r.limit <= 0 {
		if err := r.removeThrottle(ctx); err != nil {
			return err
		}
	}
	if r.goal.Drained != kafka.NoBroker {
		return r.drain(ctx, plan, limits)
	}
	return r.balance(ctx, plan, limits)
}

// balance executes a plan, and plans again if others have changed its partitions. Self-healing does
// that right after a broker has joined.
func (r *reassignment) balance(ctx context.Context, plan *rebalance.Plan,
	limits rebalance.Limits) error {
	for replans := 0; ; replans++ {
		outdated, err := r.execute(ctx, plan.Moves)
		if err != nil {
			return err
		}
		result := errors.Join(incomplete(plan),
			failureOf(outdated, "the cluster has changed, so %s did not move as planned", rerunHint))
		if len(outdated) == 0 || replans == replansMax {
			return result
		}
		layout, err := r.cluster.ReadLayout(ctx, r.goal.Drained)
		if err != nil {
			return err
		}
		layout.Limits = limits
		if plan, err = layout.Plan(r.goal); err != nil || len(plan.Reduced) > 0 {
			return result // the user has not agreed to fewer replicas
		}
		r.announceReplan(layout, plan)
	}
}

func (r *reassignment) announceReplan(layout *rebalance.Layout, plan *rebalance.Plan) {
	r.sizes = layout.Sizes
	if len(plan.Moves) > 0 {
		fmt.Fprintf(r.Console.Err, "the cluster has changed; planned again for %s: %s\n",
			partitions(len(plan.Moves)), abbreviate(plan.Moves))
		r.showRisks(plan)
	}
}

// execute runs moves to their end, and returns those that need a new plan.
func (r *reassignment) execute(ctx context.Context, moves []rebalance.Move) (
	outdated []rebalance.Move, err error) {
	if len(moves) == 0 {
		return nil, nil
	}
	if err := r.setThrottle(ctx, moves); err != nil {
		return nil, err
	}
	e := rebalance.NewExecution(moves, r.inFlightMax)
	err = r.await(ctx, e, len(moves))
	r.hasStarted = r.hasStarted || e.HasStarted()
	if err != nil {
		return nil, r.interrupted(ctx, e, err)
	}
	fmt.Fprintf(r.Console.Err, "%s moved\n", partitions(e.Done))
	if e.Rejection != nil {
		fmt.Fprintln(r.Console.Err, "note:", cli.Escape(clierr.Message(e.Rejection)))
	}
	if len(e.Waiting) > 0 {
		fmt.Fprintf(r.Console.Err, "%s not started\n", partitions(len(e.Waiting)))
	}
	if len(e.Stalled) > 0 {
		return nil, r.interrupted(ctx, e, failureOf(e.Stalled,
			"the reassignment of %s has waited "+units.Duration(rebalance.OutageMax)+" for a broker",
			"restart or drain the broker that is down; `odradek cluster health` shows it"))
	}
	return e.Outdated,
		failureOf(e.Overruled, "the reassignment of %s was cancelled or replaced", rerunHint)
}

func (r *reassignment) await(ctx context.Context, e *rebalance.Execution, count int) error {
	line := cli.NewStatus(r.Console)
	defer line.Clear()
	r.sizedAt = r.Console.Now()
	needsThrottle := true
	for !e.IsFinished() {
		now, err := r.poll(ctx)
		if err != nil {
			return clierr.Wrap("check reassignment progress", err)
		}
		next := e.Advance(now, time.Now())
		if err := e.Start(ctx, r.cluster, next); err != nil {
			return err
		}
		if needsThrottle && e.AwaitsOnlyHealer() {
			// Another command would take a throttle that limits no move for a standing one.
			needsThrottle = false
			line.Clear()
			if err := r.releaseThrottle(ctx); err != nil {
				return err
			}
		}
		r.refreshSizes(ctx)
		text := fmt.Sprintf("%d of %d partitions have moved, %s to copy", e.Done, count,
			units.ByteSize(r.sizes.Remaining(e.Running...)+r.sizes.Remaining(e.Waiting...)))
		if len(e.Blocked) > 0 {
			text += fmt.Sprintf("; a stopped broker blocks %d", len(e.Blocked))
		}
		line.Set(text)
		wait.Sleep(ctx, cli.ProgressInterval)
	}
	return nil
}

func (r *reassignment) poll(ctx context.Context) (now rebalance.Assignments, err error) {
	err = r.retry(ctx, func(ctx context.Context) (err error) {
		now, err = r.cluster.ReadAssignments(ctx)
		return err
	})
	return now, err
}

// retry repeats a failed read, so that the command survives a controller failover.
func (r *reassignment) retry(ctx context.Context, read func(context.Context) error) error {
	return wait.For(ctx, cli.ProgressInterval, 3*r.Timeout, func() error {
		ctx, cancel := context.WithTimeout(ctx, r.Timeout)
		defer cancel()
		return read(ctx)
	})
}

// refreshSizes updates the replica sizes, at most once per sizesInterval. It ignores errors and
// keeps the old sizes, because they only affect the progress line.
func (r *reassignment) refreshSizes(ctx context.Context) {
	if r.Console.Now().Sub(r.sizedAt) < sizesInterval {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, sizesInterval)
	defer cancel()
	if sizes, err := r.cluster.ReadSizes(ctx, r.goal.Drained); err == nil {
		r.sizes = sizes
	}
	r.sizedAt = r.Console.Now()
}

// interrupted reports the moves that are still in flight and returns the command's error.
func (r *reassignment) interrupted(ctx context.Context, e *rebalance.Execution, err error) error {
	if count := len(e.Running) + len(e.Stalled); count > 0 {
		fmt.Fprintf(r.Console.Err, "the reassignment of %s continues and any throttle remains; rerun "+
			"the command to finish\n", partitions(count))
	}
	if ctx.Err() != nil {
		return cli.ErrInterrupted
	}
	return err
}
