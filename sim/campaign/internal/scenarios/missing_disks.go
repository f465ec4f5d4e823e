package scenarios

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/cluster"
)

// BootWithoutDisks restarts any number of nodes on empty mount points, and later mounts their disks
// one by one. In most static quorums, a script formats the mount points first. If the formatted
// nodes are a majority, they may bootstrap a second metadata log with the same cluster ID. The
// nodes that kept their disks then encounter that log, either while running or on restart. No
// committed data may be lost: the invariants are still checked on every node that has its disk, and
// the final scan must find every acknowledged record.
func BootWithoutDisks(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "missing disks")
	if r.AwaitQuorum(); r.World.Failure() != nil {
		return
	}
	before, real := r.NewestImage(), r.QuorumLeader().Quorum()
	timeout := kafka.Milliseconds(real.Cluster.FetchMs)
	var missing, others []*harness.Node
	configured := map[*harness.Node]string{}
	for _, n := range r.Cluster.All {
		n.HaltCauses.SecondHistory, configured[n] = true, n.ClusterID
		if draw.OneIn(3) {
			others = append(others, n)
		} else {
			missing = slices.Insert(missing, int(draw.Below(uint64(len(missing)+1))), n)
		}
	}
	for _, n := range others {
		if r.Isolate(n); draw.OneIn(2) {
			n.TakeDown()
		}
	}
	formats := !r.Shape.DynamicQuorum && !draw.OneIn(4)
	for _, n := range missing {
		n.Unmount()
		n.ClusterID = real.ClusterID
		if formats && n.IsController() && len(n.LogDirs) == 0 {
			r.Maintain(func() { cluster.FormatDisk(n.Node) })
		}
	}
	for _, n := range missing {
		n.ComeBack()
	}
	r.World.RunFor(draw.Between(2*timeout, 5*timeout))
	for _, n := range others {
		r.Reconnect(n)
		n.ComeBack()
	}
	for _, n := range missing {
		r.World.RunFor(draw.Between(time.Millisecond, 4*timeout))
		n.Remount()
		n.ClusterID = configured[n]
	}
	for _, n := range r.Cluster.All {
		// ignore startups that failed because of the second metadata log
		n.StartsAtHeal = n.Incarnations()
	}
	r.AwaitReplicas()
	r.AwaitQuorum()
	for _, n := range r.Cluster.All {
		n.HaltCauses.SecondHistory = false
	}
	for topic := range before.Topics() {
		if r.World.Failure() == nil && r.NewestImage().TopicByID(topic.ID) == nil {
			r.QuorumLeader().Violation("R-HistoryKept", "Empty voters never replace committed metadata.",
				"topic %s is gone although all disks are mounted", topic.Name)
		}
	}
}
