package groups

import (
	"slices"

	"odradek/broker/coordinators"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/jepsen/check/groups"
	"odradek/sim/campaign/internal/harness"
)

// coordinatorHost tracks the group coordinators on one broker.
type coordinatorHost struct {
	shared *Consumers
	node   *harness.Node
	// loading are the partitions whose coordinators are loading.
	loading []activeLoad
	// coordinates are the partitions that have a coordinator here, possibly a deposed one.
	coordinates []kafka.Partition
}

// trackCoordinators records every load of a group coordinator.
func (w *Consumers) trackCoordinators() {
	nodes := w.run.Cluster.All
	for _, n := range nodes {
		w.hosts = append(w.hosts, &coordinatorHost{shared: w, node: n})
	}
	w.run.OnBoot(func(n *harness.Node, world *env.World) {
		host := w.hosts[slices.Index(nodes, n)]
		if world.Shards.Self() == 0 {
			host.loadEnded()
			host.coordinates = nil
		}
	})
	w.run.OnEvent(func(n *harness.Node, e harness.Event) {
		if e.Subject == kafka.ConsumerOffsetsTopic {
			w.hosts[slices.Index(nodes, n)].onEvent(e.Kind, kafka.Partition(e.A))
		}
	})
}

func (h *coordinatorHost) onEvent(kind string, partition kafka.Partition) {
	switch kind {
	case coordinators.Loads:
		h.coordinatorStarted(partition)
	case coordinators.Ends:
		h.coordinates = slices.DeleteFunc(h.coordinates,
			func(p kafka.Partition) bool { return p == partition })
		h.loadEnded(partition)
	case coordinators.Loaded:
		loads := h.shared.loadsOf(partition)
		loads.Reloads = append(loads.Reloads, h.shared.groupRecord.Event())
		h.loadEnded(partition)
	}
}

// activeLoad identifies a load in progress and its entry in the group history.
type activeLoad struct {
	partition kafka.Partition
	at        int
}

// coordinatorStarted records the start of a load. If this node was not yet the partition's
// coordinator, the previous coordinators are recorded as loading too. They may not know that they
// are deposed, so their responses are unreliable as well.
func (h *coordinatorHost) coordinatorStarted(partition kafka.Partition) {
	h.loadStarted(partition)
	if slices.Contains(h.coordinates, partition) {
		return
	}
	for _, before := range h.shared.hosts {
		if before.node.Up() && slices.Contains(before.coordinates, partition) {
			before.loadStarted(partition)
		}
	}
	h.coordinates = append(h.coordinates, partition)
}

// loadStarted records that this node's coordinator is loading, or that its successor on another
// node is. During the load, the checks cannot rely on either coordinator's Heartbeat responses or
// JoinGroup generations.
func (h *coordinatorHost) loadStarted(partition kafka.Partition) {
	h.loadEnded(partition)
	record, loads := h.shared.groupRecord, h.shared.loadsOf(partition)
	h.loading = append(h.loading, activeLoad{partition, len(loads.Loading)})
	loads.Loading = append(loads.Loading, groups.Loading{From: record.Event(), To: check.Never})
}

// loadEnded records the end of the given partitions' loads. Without arguments it ends all loads,
// which is needed after the process has exited.
func (h *coordinatorHost) loadEnded(partitions ...kafka.Partition) {
	record := h.shared.groupRecord
	h.loading = slices.DeleteFunc(h.loading, func(l activeLoad) bool {
		if len(partitions) > 0 && !slices.Contains(partitions, l.partition) {
			return false
		}
		h.shared.loadsOf(l.partition).Loading[l.at].To = record.Event()
		return true
	})
}

// loadsOf returns the loads of the coordinators of a partition of __consumer_offsets.
func (w *Consumers) loadsOf(partition kafka.Partition) *groups.Coordinator {
	if w.loads[partition] == nil {
		w.loads[partition] = &groups.Coordinator{}
	}
	return w.loads[partition]
}

// coordinatorsByGroup returns, for each group, the loads of its __consumer_offsets partition.
func (w *Consumers) coordinatorsByGroup() map[groups.Group]groups.Coordinator {
	all := map[groups.Group]groups.Coordinator{}
	for _, g := range w.groups {
		// Every partition of __consumer_offsets has been loaded at least once, so len(w.loads) is the
		// topic's partition count.
		if count := int32(len(w.loads)); count > 0 {
			all[g.shape.ID] = *w.loadsOf(kafka.Partition(harness.GroupPartition(string(g.shape.ID), count)))
		}
	}
	return all
}
