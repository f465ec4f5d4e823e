package rebalance

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/core/kafka"
)

// Hidden describes the replicas that a plan omits, because the user may not describe their topics.
// For a drain, it covers only the drained broker.
type Hidden struct {
	// Topics are known to have such replicas.
	Topics []string
	// Possible is set if there may be more, on a broker or directory that is down.
	Possible bool
}

// readHidden compares the metadata with the log directories, which ACLs do not filter.
func (c Cluster) readHidden(ctx context.Context, l *Layout, drained kafka.BrokerID) (
	h Hidden, err error) {
	brokers := []int32{int32(drained)}
	if drained == kafka.NoBroker {
		brokers = append(l.Metadata.Brokers.NodeIDs(), l.Registered.NodeIDs()...)
		slices.Sort(brokers)
	}
	var unlisted []string
	for _, id := range slices.Compact(brokers) {
		l.dirs.DescribedAllLogDirs[id].EachPartition(func(p kadm.DescribedLogDirPartition) {
			if !l.Metadata.Topics.Has(p.Topic) {
				unlisted = append(unlisted, p.Topic)
			}
		})
		h.Possible = h.Possible || !c.knowsReplicas(ctx, l, id)
	}
	h.Topics, err = admin.DeniedTopics(ctx, c.Broker, unlisted)
	return h, err
}

// knowsReplicas reports whether the directories or the metadata list all replicas of a broker.
func (c Cluster) knowsReplicas(ctx context.Context, l *Layout, id int32) bool {
	if dirs := l.dirs.DescribedAllLogDirs[id]; len(dirs) > 0 && dirs.Error() == nil {
		return true
	}
	if l.isDown(id) && slices.Contains(l.Registered.NodeIDs(), id) {
		return admin.SeesAllReplicas(ctx, c.Broker, l.Healing, id)
	}
	return admin.SeesAllTopics(ctx, c.Broker)
}

// Summary is empty if nothing is hidden.
func (h Hidden) Summary() string {
	switch {
	case len(h.Topics) > 0:
		return "cannot move the replicas of topics that this user may not describe: " +
			admin.Abbreviate(h.Topics)
	case h.Possible:
		return "a broker or directory that is down may host topics that this user may not describe"
	}
	return ""
}

func (p *planner) reportHidden() {
	if p.isDrain() {
		p.plan.Hidden = p.Hidden
	} else if summary := p.Hidden.Summary(); summary != "" {
		p.plan.Obstacles = append(p.plan.Obstacles,
			admin.Problem{Summary: summary, Remedy: admin.HiddenTopicsRemedy})
	}
}
