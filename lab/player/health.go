package player

import (
	"cmp"
	"fmt"
	"slices"

	"odradek/lab/player/observe"
	"odradek/lab/scenario"
)

func (r *run) healthValue(*scenario.Statement) (scenario.Value, error) {
	return scenario.TruthValue(r.whyUnhealthy() == ""), nil
}

// whyUnhealthy returns the first cause that it finds, or "" if the cluster is healthy.
func (r *run) whyUnhealthy() string {
	if cause := cmp.Or(r.faults.Impairment(), r.stage.Cluster.WhyNotReady()); cause != "" {
		return cause
	}
	if cause := whyNoAgreement(r.stage.Observer.Quorum()); cause != "" {
		return cause
	}
	for topic := range r.stage.Observer.Metadata().Topics() {
		for i := range len(topic.Partitions()) {
			name := fmt.Sprintf("%s-%d", topic.Name, i)
			p, _ := r.stage.Observer.Partition(name, 0)
			r.stage.Charge(1)
			if cause := whyOutOfSync(p); cause != "" {
				return name + " " + cause
			}
		}
	}
	return ""
}

func whyNoAgreement(q observe.Quorum) string {
	if q.Leader == "" {
		return "there is no controller"
	}
	for _, v := range q.Voters {
		if v.Leader != q.Leader || v.Epoch != q.Epoch {
			return fmt.Sprintf("%s does not follow the controller, %s", v.Node, q.Leader)
		}
	}
	return ""
}

func whyOutOfSync(p observe.Partition) string {
	if p.Leader == "" {
		return "has no leader"
	}
	for _, replica := range p.Replicas {
		switch {
		case replica.Status != observe.Up:
			return fmt.Sprintf("on %s is %s", replica.Node, replica.Status)
		case !slices.Contains(p.ISR, replica.Node):
			return fmt.Sprintf("on %s is not in the ISR", replica.Node)
		case replica.LeaderEpoch != p.LeaderEpoch:
			return fmt.Sprintf("on %s is in epoch %d, not %d",
				replica.Node, replica.LeaderEpoch, p.LeaderEpoch)
		}
	}
	byEnd := func(a, b observe.Replica) int { return cmp.Compare(a.LogEndOffset, b.LogEndOffset) }
	shortest := slices.MinFunc(p.Replicas, byEnd)
	longest := slices.MaxFunc(p.Replicas, byEnd)
	switch {
	case shortest.LogEndOffset < longest.LogEndOffset:
		return fmt.Sprintf("on %s ends at %d, but on %s at %d",
			shortest.Node, shortest.LogEndOffset, longest.Node, longest.LogEndOffset)
	case longest.LogEndOffset != p.HighWatermark:
		return fmt.Sprintf("on %s ends at %d, but its high watermark is %d",
			p.Leader, longest.LogEndOffset, p.HighWatermark)
	}
	return ""
}
