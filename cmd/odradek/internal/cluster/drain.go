package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
	"odradek/client/admin/rebalance"
	"odradek/client/admin/selfheal"
	"odradek/cmd/internal/cli"
	"odradek/core/kafka"
)

// replansMax bounds how often a drain plans again for the replicas that are still on its node.
const replansMax = 10

// prepareExclusion returns the change that keeps the healer from refilling a drained broker, or
// that lets a balance refill it. It is zero if none is needed or permitted.
func (r *reassignment) prepareExclusion(ctx context.Context, layout *rebalance.Layout) (
	selfheal.Change, error) {
	id := r.goal.Drained
	if id == kafka.NoBroker {
		return r.prepareRefills(ctx, layout)
	}
	r.isExcluded = layout.IsExcluded(id)
	isRegistered := slices.Contains(layout.Registered.NodeIDs(), int32(id))
	if layout.Healing == nil || !isRegistered || r.isExcluded {
		return selfheal.Change{}, nil
	}
	healer := selfheal.Healer{Client: r.cluster.Broker, Status: layout.Healing}
	change, err := healer.MarkDrained(ctx, id)
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		fmt.Fprintf(r.Console.Err, "warning: the controller may move replicas back to broker %d, "+
			"because excluding it needs AlterConfigs on the cluster\nhint: ask an administrator to run "+
			"`odradek cluster healing exclude --broker %[1]d`\n", id)
		return selfheal.Change{}, nil
	}
	return change, err
}

func (r *reassignment) prepareRefills(ctx context.Context, layout *rebalance.Layout) (
	selfheal.Change, error) {
	ids := layout.Refillable()
	if len(ids) == 0 {
		return selfheal.Change{}, nil
	}
	healer := selfheal.Healer{Client: r.cluster.Broker, Status: layout.Healing}
	change, err := healer.EndDrains(ctx, ids)
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		fmt.Fprintln(r.Console.Err, "warning: drained brokers stay empty, because ending a drain "+
			"needs AlterConfigs on the cluster")
		return selfheal.Change{}, nil
	}
	r.refilled = ids
	return change, err
}

func (r *reassignment) warnOfRefills() {
	for _, id := range r.refilled {
		fmt.Fprintf(r.Console.Err, "warning: this plan will end the drain of broker %d\nhint: to keep "+
			"it empty, first run `odradek cluster healing exclude --broker %[1]d`\n", id)
	}
}

func (r *reassignment) applyExclusion(ctx context.Context, exclusion selfheal.Change) error {
	if exclusion.Apply == nil {
		return nil
	}
	result, err := exclusion.Apply(ctx)
	if err == nil && r.goal.Drained != kafka.NoBroker {
		r.isExcluded = true
		fmt.Fprintf(r.Console.Err, "%s; to undo that, run `odradek cluster healing include "+
			"--broker %d`\n", result, r.goal.Drained)
	}
	return err
}

// undoIdleDrain ends the exclusion by a drain that has failed before it moved anything. If that
// fails too, the advice that applyExclusion has printed still holds.
func (r *reassignment) undoIdleDrain(ctx context.Context) {
	if !r.isExcluded || r.hasStarted {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	status, _ := admin.ReadHealing(ctx, r.cluster.Broker)
	if status == nil {
		return
	}
	healer := selfheal.Healer{Client: r.cluster.Broker, Status: status}
	change, err := healer.EndDrains(ctx, []kafka.BrokerID{r.goal.Drained})
	if err != nil {
		return
	}
	if result, err := change.Apply(ctx); err == nil {
		fmt.Fprintf(r.Console.Err, "%s again, because nothing was moved\n", result)
	}
}

// drain executes a plan, and succeeds only if the node then has no replicas. It plans again for
// partitions that were created or reassigned in the meantime, or whose target was excluded.
func (r *reassignment) drain(ctx context.Context, plan *rebalance.Plan,
	limits rebalance.Limits) error {
	for range replansMax {
		if _, err := r.execute(ctx, plan.Moves); err != nil {
			return err
		}
		layout, err := r.cluster.ReadLayout(ctx, r.goal.Drained)
		if err != nil {
			return err
		}
		if r.isRevoked(layout) {
			return &cli.Error{Hint: rerunHint, Message: fmt.Sprintf("another command has ended the "+
				"drain of broker %d, which can receive replicas again", r.goal.Drained)}
		}
		layout.Limits = limits // they must not rise with the usage that the drain causes
		plan, err = layout.Plan(r.goal)
		switch {
		case errors.Is(err, rebalance.ErrUnknownBroker):
			return hiddenFailure(layout.Hidden) // only its replicas made the node known
		case err != nil:
			return err
		case len(plan.Moves) == 0:
			return incomplete(plan)
		}
		if len(plan.Reduced) > 0 {
			break // the user has not seen these
		}
		r.announceReplan(layout, plan)
	}
	return failureOf(plan.Moves, "the cluster has changed, and the node still hosts %s", rerunHint)
}

// isRevoked reports whether the drained broker has lost its exclusion, other than by its removal.
func (r *reassignment) isRevoked(now *rebalance.Layout) bool {
	isRegistered := slices.Contains(now.Registered.NodeIDs(), int32(r.goal.Drained))
	return r.isExcluded && isRegistered && now.Healing != nil && !now.IsExcluded(r.goal.Drained)
}
