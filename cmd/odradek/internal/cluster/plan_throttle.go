package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
	"odradek/client/admin/rebalance"
	"odradek/cmd/internal/cli"
)

// A cluster has one throttle, which records no owner. One that has a single rate and limits an
// operator's reassignment counts as another command's, and the last command to finish removes it.
// Any other is a standing throttle, which is restored.

// heldThrottle is the state of a command that has changed the throttle.
type heldThrottle struct {
	// found is the throttle from before the change, and standing the part of it to restore.
	found, standing admin.Throttle
	// isShared is set if found was another command's.
	isShared bool
}

// inheritThrottle prints a note if a replication throttle is already active. A run that resumes
// throttled moves keeps their rate. It ignores errors, because the user may lack the
// DescribeConfigs permission, which a reassignment does not require.
func (r *reassignment) inheritThrottle(ctx context.Context, moves []rebalance.Move) {
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	t, _ := admin.ReadThrottle(ctx, r.cluster.Client)
	if r.limit > 0 && slices.Contains(slices.Collect(maps.Values(t.Values)), "") {
		fmt.Fprintln(r.Console.Err, "warning: --limit deletes the existing throttle rates, which "+
			"cannot be restored because the brokers hide their values")
	}
	if !t.IsActive() || t.Rate == 0 {
		return
	}
	resumes := func(m rebalance.Move) bool { return m.Inherited && t.Covers(m.Topic) }
	outcome := "remove it with --execute --limit 0"
	if r.limitGiven {
		outcome = "--limit replaces it"
	} else if t.MayBeTemporary() && slices.ContainsFunc(moves, resumes) {
		r.limit, outcome = t.Rate, "it is removed after the reassignment; change it with --limit"
	}
	fmt.Fprintf(r.Console.Err, "a replication throttle of %s/s is active: %s\n", t.Rate, outcome)
}

// removeThrottle implements --limit 0.
func (r *reassignment) removeThrottle(ctx context.Context) error {
	t, err := admin.ReadThrottle(ctx, r.cluster.Client)
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		fmt.Fprintln(r.Console.Err, "note: checking for a throttle needs DescribeConfigs on the cluster")
		return nil
	}
	if err != nil || !t.IsActive() {
		return err
	}
	return t.Cleared().Reversal(t).Write(ctx, r.cluster.Client)
}

// setThrottle limits the replication rate of the moves, except those of the healer.
func (r *reassignment) setThrottle(ctx context.Context, moves []rebalance.Move) error {
	var topics []string
	for _, m := range moves {
		if !m.ByHealer {
			topics = append(topics, m.Topic)
		}
	}
	if r.limit <= 0 || len(topics) == 0 {
		return nil
	}
	if r.throttle == nil {
		found, inUse, err := r.observeThrottle(ctx)
		if err != nil {
			return err
		}
		isShared := inUse && found.MayBeTemporary()
		r.throttle = &heldThrottle{found: found, standing: found, isShared: isShared}
		if isShared || (!r.limitGiven && found.MayBeTemporary()) {
			r.throttle.standing = found.Cleared()
			fmt.Fprintf(r.Console.Err, "note: a reassignment already uses the throttle of %s; the last "+
				"command to finish removes it\n", abbreviate(found.Topics))
		}
	}
	return admin.SetThrottle(ctx, r.cluster.Client, r.limit, slices.Compact(topics))
}

// observeThrottle returns the throttle, and whether an operator's reassignment depends on it.
func (r *reassignment) observeThrottle(ctx context.Context) (
	t admin.Throttle, inUse bool, err error) {
	read := func(ctx context.Context) (err error) {
		t, err = admin.ReadThrottle(ctx, r.cluster.Client)
		return err
	}
	if err = read(ctx); err != nil && !errors.Is(err, kerr.ClusterAuthorizationFailed) {
		err = r.retry(ctx, read) // a broker may be down but not yet fenced
	}
	if err != nil || !t.IsActive() {
		return t, false, err
	}
	isThrottled := func(topic string) bool { return slices.Contains(t.Topics, topic) }
	inUse, err = admin.WatchForBatch(ctx, func() (bool, error) {
		now, err := r.poll(ctx)
		return slices.ContainsFunc(now.OperatorTopics(), isThrottled), err
	})
	return t, inUse, err
}

// releaseThrottle undoes setThrottle, as far as no reassignment depends on it.
func (r *reassignment) releaseThrottle(ctx context.Context) error {
	held := r.throttle
	if held == nil {
		return nil
	}
	unrestored := maps.Clone(held.standing.Values)
	defer r.showUnrestored(unrestored)
	if ctx.Err() != nil {
		return nil
	}
	now, inUse, err := r.observeThrottle(ctx)
	if err != nil {
		return err
	}
	changes := held.standing.Reversal(now)
	if inUse {
		fmt.Fprintln(r.Console.Err, "note: the throttle remains for the reassignments in progress; "+
			"unless their command removes it, run `odradek reassignments wait`")
		changes = held.sharedRates(now)
	}
	if err := changes.Write(ctx, r.cluster.Client); err != nil {
		return err
	}
	if !inUse {
		r.throttle = nil
	}
	maps.Copy(now.Values, changes)
	maps.DeleteFunc(unrestored, func(k admin.ThrottleKey, value string) bool {
		return now.Values[k] == value && (!inUse || held.isShared)
	})
	if !inUse && len(held.standing.Values) > 0 && len(unrestored) == 0 && held.found.Rate > 0 {
		fmt.Fprintln(r.Console.Err, "restored the previous throttle settings")
	}
	return nil
}

// sharedRates returns the rates of an earlier command that this one has replaced.
func (h *heldThrottle) sharedRates(now admin.Throttle) admin.ThrottleValues {
	if !h.isShared {
		return nil
	}
	rates := h.found.Reversal(now)
	maps.DeleteFunc(rates, func(k admin.ThrottleKey, v string) bool { return !k.IsRate() || v == "" })
	return rates
}

// showUnrestored prints the commands that restore a standing throttle. No later run knows it.
func (r *reassignment) showUnrestored(values admin.ThrottleValues) {
	var lines []string
	for k, value := range values {
		words := []string{"topic", k.Resource}
		if k.Resource == "" {
			words = []string{"brokers"}
		} else if k.IsRate() {
			words[0] = "broker"
		}
		if value != "" {
			lines = append(lines, cli.Quote(append(words, k.Name+"="+value)...))
		}
	}
	if len(lines) > 0 {
		fmt.Fprintln(r.Console.Err, "warning: the previous throttle settings are not restored; "+
			"after all reassignments have ended, run:")
	}
	for _, line := range slices.Sorted(slices.Values(lines)) {
		fmt.Fprintf(r.Console.Err, "  `odradek configs alter %s`\n", cli.Escape(line))
	}
}
