package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/cmd/odradek/internal/cli/console"
	"odradek/controller/balance"
	"odradek/internal/admin"
	"odradek/internal/base/units"
	"odradek/internal/base/wait"
)

// reassignment executes a plan with a limited number of moves in flight.
type reassignment struct {
	*reassignOptions
	client         *kgo.Client
	admin          *kadm.Client
	waiting, moves []balance.Move
	done           int
	// topics are the topics to throttle.
	topics []string
	// inherited is set if an earlier invocation left a throttle, which this one must remove.
	inherited bool
	sizes     replicaSizes
	sizedAt   time.Time
}

func (r *reassignment) run(ctx context.Context) error {
	for _, one := range r.waiting {
		if !slices.Contains(r.topics, one.Topic) {
			r.topics = append(r.topics, one.Topic)
		}
	}
	if err := r.setThrottle(ctx); err != nil {
		return err
	}
	progress := console.NewStatus(r.Console)
	defer progress.Clear()
	all := len(r.waiting)
	r.sizedAt = r.Console.Now()
	for r.done < all {
		if err := r.submit(ctx); err != nil {
			return r.interrupted(ctx, err)
		}
		topics, err := r.admin.Metadata(ctx)
		if err != nil {
			return r.interrupted(ctx, clierr.Wrap("check reassignment progress", err))
		}
		r.moves = slices.DeleteFunc(r.moves, func(one balance.Move) bool {
			p := topics.Topics[one.Topic].Partitions[one.Number]
			complete := joinIDs(one.To) == joinIDs(p.Replicas) && len(p.ISR) == len(p.Replicas)
			if topics.Topics.Has(one.Topic) && !complete {
				return false
			}
			r.done++
			return true
		})
		r.refreshSizes(ctx)
		r.report(progress, all)
		wait.Sleep(ctx, console.ProgressInterval)
	}
	progress.Clear()
	fmt.Fprintf(r.Console.Err, "%s moved\n", units.Plural(int64(all), "partition"))
	return r.removeThrottle(ctx)
}

// interrupted reports the moves that are still in flight and returns the command's error.
func (r *reassignment) interrupted(ctx context.Context, err error) error {
	if len(r.moves) > 0 {
		fmt.Fprintf(r.Console.Err, "the reassignment of %s continues and any throttle remains; rerun "+
			"the command to finish\n", units.Plural(int64(len(r.moves)), "partition"))
	}
	if ctx.Err() != nil {
		return clierr.ErrInterrupted
	}
	return err
}

// submit starts waiting moves, up to the --at-once limit.
func (r *reassignment) submit(ctx context.Context) error {
	next := r.waiting[:min(r.inFlightMax-len(r.moves), len(r.waiting))]
	if len(next) == 0 {
		return nil
	}
	var plan admin.ReassignmentPlan
	for _, one := range next {
		var to []int32
		for _, id := range one.To {
			to = append(to, int32(id))
		}
		plan = append(plan, admin.Placement{Topic: one.Topic, Partition: one.Number, Replicas: to})
	}
	if _, err := plan.Start(ctx, r.client); err != nil {
		return err
	}
	r.moves, r.waiting = append(r.moves, next...), r.waiting[len(next):]
	return nil
}
