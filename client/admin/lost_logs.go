package admin

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
)

// IsLeaderless reports whether a partition has no leader with an online replica. A standalone node
// remains the leader of its offline replicas.
func IsLeaderless(p kadm.PartitionDetail) bool {
	return p.Leader < 0 || slices.Contains(p.OfflineReplicas, p.Leader)
}

// CheckLeader returns why a partition is offline, or nil. Call it after Probe. If strict is set, a
// leader that does not serve the partition yet is an error too.
func (h *Health) CheckLeader(p kadm.PartitionDetail, strict bool) error {
	key, leader := partitionKey{p.Topic, p.Partition}, h.Brokers[p.Leader]
	switch {
	case IsLeaderless(p) || leader == nil:
		return fmt.Errorf("the replicas on the brokers %v are offline; start those brokers, with "+
			"an empty disk in place of a lost or failed one, and repeat the command", p.OfflineReplicas)
	case leader.Unreachable != nil:
		return fmt.Errorf("leader %d is unreachable; repeat the command once it is fenced", p.Leader)
	case slices.Contains(leader.failed, key):
		return fmt.Errorf("leader %d has a storage error; its log has the cause and the remedy", p.Leader)
	case strict && slices.Contains(leader.pending, key):
		return fmt.Errorf("leader %d has not finished the recovery; see its log", p.Leader)
	}
	return nil
}

// lostLogsRemedy returns the advice for leaderless partitions of which running brokers have lost
// their replicas, or "" if there are none.
func (h *Health) lostLogsRemedy() string {
	mayReturn := func(id int32) bool {
		b := h.Brokers[id]
		return b == nil || !b.Up() || len(b.FailedDirs) > 0
	}
	var nodes []int32
	h.Metadata.Topics.EachPartition(func(p kadm.PartitionDetail) {
		if IsLeaderless(p) && !slices.ContainsFunc(p.OfflineReplicas, mayReturn) {
			nodes = append(nodes, p.OfflineReplicas...)
		}
	})
	if len(nodes) == 0 {
		return ""
	}
	slices.Sort(nodes)
	ids := strings.Trim(fmt.Sprint(slices.Compact(nodes)), "[]")
	return "a broker runs without some of its logs; mount its disks and restart it or, if the " +
		"records are permanently lost, continue without them: " +
		"`odradek cluster recover " + ids + " --execute`"
}
