package admin

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/units"
	"odradek/netio/wait"
)

const (
	// pollInterval is the pause between two checks of a condition.
	pollInterval = 400 * time.Millisecond
	// parkedFetchMillis is how much later than the baseline a voter's last fetch must be to prove that
	// the voter is running. A quorum leader holds a fetch for up to 500 ms, and Kafka updates the
	// voter's last fetch time when it responds, even if the voter has since stopped.
	parkedFetchMillis = 600
)

// HealthWait waits until a cluster has fully recovered, so that the next node can be stopped.
type HealthWait struct {
	// Connect returns a new client whose first seed broker responds. Its errors are retried.
	Connect func(context.Context) (*kgo.Client, error)
	// Nodes must be present as brokers or voters, in addition to those that the cluster lists.
	Nodes []int32
	// RequestTimeout limits each step of a check.
	RequestTimeout time.Duration
	// Report receives the result of each failed check.
	Report func([]Problem)

	// baseline is the quorum state at the first successful check since the last failed check.
	baseline *QuorumState
}

// Run returns when the cluster is healthy, when ctx is done, or if the caller is not authorized.
func (w *HealthWait) Run(ctx context.Context) (*Health, error) {
	for {
		h, problems := w.check(ctx)
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case h != nil && h.Quorum == QuorumProbe{}:
			return nil, &Error{Op: "check the quorum and disks", Err: kerr.ClusterAuthorizationFailed,
				Detail: "Describe permission on the cluster is required"}
		case len(problems) > 0:
			w.baseline = nil
		default:
			problems = w.confirmVoters(h.Quorum.State)
		}
		if len(problems) == 0 {
			return h, nil
		}
		w.Report(problems)
		if !wait.Sleep(ctx, pollInterval) {
			return nil, ctx.Err()
		}
	}
}

func (w *HealthWait) check(ctx context.Context) (*Health, []Problem) {
	client, err := w.Connect(ctx)
	if err != nil {
		return nil, []Problem{{Summary: "cannot connect to a bootstrap broker", Cause: err}}
	}
	defer client.Close()
	read, cancel := context.WithTimeout(ctx, w.RequestTimeout)
	defer cancel()
	h, err := ReadHealth(read, client.SeedBrokers()[0])
	if err != nil {
		return nil, []Problem{{Summary: "cannot fetch cluster metadata", Cause: err}}
	}
	h.Probe(ctx, client, w.RequestTimeout)
	h.ProbeHealing(ctx, client, w.RequestTimeout)
	if problems := append(h.Problems(), h.Recovering(w.Nodes...)...); len(problems) > 0 {
		return h, problems
	}
	return h, h.compareViews(ctx, client, w.RequestTimeout)
}

// Recovering returns the conditions that are not failures but make it unsafe to stop a node.
func (h *Health) Recovering(expected ...int32) (all []Problem) {
	if len(h.Brokers) == 0 {
		all = append(all, problemf("no broker is registered"))
	}
	for _, id := range expected {
		if h.Brokers[id] == nil && !h.IsVoter(id) {
			all = append(all, problemf("node %d is neither a broker nor a voter", id))
		}
	}
	if n := len(h.UnderReplicated); n > 0 {
		all = append(all, problemf("%s: %s", units.Plural(int64(n), "under-replicated partition"),
			Abbreviate(h.UnderReplicated)))
	}
	if h.Healing != nil && h.Healing.GrowingCount > 0 {
		all = append(all, problemf("self-healing is adding replicas to %s",
			units.Plural(int64(h.Healing.GrowingCount), "partition")))
	}
	for _, id := range h.BrokerIDs() {
		if pending := h.Brokers[id].pending; len(pending) > 0 {
			all = append(all, problemf("broker %d does not serve %s yet", id, Abbreviate(pending)))
		}
	}
	return all
}

// IsVoter reports whether Probe found the node in the voter set.
func (h *Health) IsVoter(id int32) bool {
	return h.Quorum.State != nil && slices.ContainsFunc(h.Quorum.State.CurrentVoters,
		func(v kmsg.DescribeQuorumResponseTopicPartitionReplicaState) bool { return v.ReplicaID == id })
}

// compareViews checks that the metadata of every broker shows a recovered cluster. The broker that
// h was read from may not have learned yet that a broker restarted and left the ISRs.
func (h *Health) compareViews(ctx context.Context, client *kgo.Client,
	timeout time.Duration) []Problem {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	ids := h.BrokerIDs()
	problems := make([]Problem, len(ids))
	var all sync.WaitGroup
	for i, id := range ids {
		all.Go(func() {
			var view *Health
			err := withBroker(ctx, client, h.Brokers[id].Endpoint, func(b kmsg.Requestor) (err error) {
				view, err = ReadHealth(ctx, b)
				if err == nil && len(view.UnderReplicated) > 0 {
					_ = view.readHealing(ctx, b) // after an error, the partitions stay under-replicated
				}
				return err
			})
			if err != nil {
				problems[i] = problemf("broker %d is unreachable", id)
				problems[i].Cause = err
			} else if found := append(view.Problems(), view.Recovering(ids...)...); len(found) > 0 {
				problems[i] = problemf("according to broker %d, %s", id, found[0].Summary)
			}
		})
	}
	all.Wait()
	return slices.DeleteFunc(problems, func(p Problem) bool { return p.Summary == "" })
}

// confirmVoters returns a problem for each follower that has not both fetched after the baseline
// and reached the baseline's high watermark. A single DescribeQuorum response cannot distinguish a
// running voter from a voter that has just stopped.
func (w *HealthWait) confirmVoters(q *QuorumState) (all []Problem) {
	if w.baseline == nil || w.baseline.LeaderEpoch != q.LeaderEpoch || w.baseline.HighWatermark < 0 {
		w.baseline = q
	}
	var silent []int32
	for _, v := range q.CurrentVoters {
		switch {
		case v.ReplicaID == q.LeaderID:
		case v.LastFetchTimestamp <= leaderClock(w.baseline)+parkedFetchMillis:
			silent = append(silent, v.ReplicaID)
		case v.LogEndOffset < w.baseline.HighWatermark:
			all = append(all, problemf("voter %d is %s behind the quorum leader", v.ReplicaID,
				units.Plural(q.HighWatermark-v.LogEndOffset, "record")))
		}
	}
	if slices.Sort(silent); len(silent) > 0 {
		all = append(all, problemf("voters not yet confirmed as running: %s", Abbreviate(silent)))
	}
	return all
}
