package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/console"
	"odradek/controller/balance"
	"odradek/internal/app/admin"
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
	// inherited is set if this run has taken over the throttle of an earlier run.
	inherited bool
	sizes     replicaSizes
	sizedAt   time.Time
}

func (m *reassignment) run(ctx context.Context) error {
	for _, one := range m.waiting {
		if !slices.Contains(m.topics, one.Topic) {
			m.topics = append(m.topics, one.Topic)
		}
	}
	if err := m.setThrottle(ctx); err != nil {
		return err
	}
	progress := console.NewStatus(m.Console)
	defer progress.Clear()
	all := len(m.waiting)
	m.sizedAt = m.Console.Now()
	for m.done < all {
		if err := m.submit(ctx); err != nil {
			return m.interrupted(ctx, err)
		}
		topics, err := m.admin.Metadata(ctx)
		if err != nil {
			return m.interrupted(ctx, clierr.Wrap("check reassignment progress", err))
		}
		m.moves = slices.DeleteFunc(m.moves, func(one balance.Move) bool {
			p := topics.Topics[one.Topic].Partitions[one.Number]
			complete := joinIDs(one.To) == joinIDs(p.Replicas) && len(p.ISR) == len(p.Replicas)
			if topics.Topics.Has(one.Topic) && !complete {
				return false
			}
			m.done++
			return true
		})
		m.refreshSizes(ctx)
		m.report(progress, all)
		wait.Sleep(ctx, console.ProgressInterval)
	}
	progress.Clear()
	fmt.Fprintf(m.Console.Err, "%s moved\n", units.Plural(int64(all), "partition"))
	return m.removeThrottle(ctx)
}

// interrupted reports the moves that are still in flight and returns the command's error.
func (m *reassignment) interrupted(ctx context.Context, err error) error {
	if len(m.moves) > 0 {
		fmt.Fprintf(m.Console.Err, "the reassignment of %s continues and any throttle remains; rerun "+
			"the command to finish\n", units.Plural(int64(len(m.moves)), "partition"))
	}
	if ctx.Err() != nil {
		return clierr.ErrInterrupted
	}
	return err
}

// submit starts waiting moves, up to the --at-once limit.
func (m *reassignment) submit(ctx context.Context) error {
	next := m.waiting[:min(m.atOnce-len(m.moves), len(m.waiting))]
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
	if _, err := plan.Start(ctx, m.client); err != nil {
		return err
	}
	m.moves, m.waiting = append(m.moves, next...), m.waiting[len(next):]
	return nil
}
