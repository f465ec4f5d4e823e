package kraft

import (
	"odradek/controller/quorum"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/stats"
	"odradek/core/task"
)

// LoadedImage returns the image of the committed metadata, which the shards may not have applied
// yet. It returns nil until the metadata log is open.
func (m *Manager) LoadedImage() *image.Image {
	if m.metadataLoader == nil {
		return nil
	}
	return m.metadataLoader.image
}

// ControllerImage returns LoadedImage on the active controller, and nil elsewhere.
func (m *Manager) ControllerImage() *image.Image {
	if m.controller == nil {
		return nil
	}
	return m.metadataLoader.image
}

// ProposedImage returns the basis of the active controller's next decision. It returns nil during a
// decision, and if this shard does not run the active controller.
func (m *Manager) ProposedImage() *image.Image {
	if c := m.leadingController(); c != nil && !c.deciding.Held() {
		return c.image
	}
	return nil
}

// IsActiveController reports whether this shard runs the active controller.
func (m *Manager) IsActiveController() bool { return m.controller != nil }

// IsPublishing reports whether the node has caught up and publishes images to its shards.
func (m *Manager) IsPublishing() bool { return m.metadataLoader.publishing }

// Quorum returns this node's KRaft quorum state, or nil on a standalone node.
func (m *Manager) Quorum() *quorum.Quorum { return m.quorum }

// Offsets are positions in the metadata log.
type Offsets struct {
	// End is the log end offset, Committed the high watermark, and Loaded the next offset to load.
	End, Committed, Loaded kafka.Offset
	// Applied is the last offset that every shard has applied.
	Applied kafka.Offset
}

// Offsets returns the positions in the metadata log, which must be open.
func (m *Manager) Offsets() Offsets {
	return Offsets{End: m.metadataLog.end(), Committed: m.metadataLog.committedEnd(),
		Loaded: m.metadataLoader.next, Applied: m.metadataLoader.appliedEverywhere()}
}

// StartupStage describes what a starting node waits for after it has recovered its logs.
func (m *Manager) StartupStage() string {
	switch {
	case m.metadataLoader == nil:
		return "opening the journal and the metadata log"
	case m.quorum == nil:
		return "opening partitions"
	case !m.quorum.HasLeader() && m.IsRecovering():
		return "waiting for the other voters, to recover corrupt metadata"
	case !m.quorum.HasLeader():
		return "waiting for a quorum leader"
	case m.IsBroker() && m.registered < 0:
		return "registering with the active controller"
	case !m.metadataLoader.publishing:
		return "catching up with the metadata log"
	case m.metadataLoader.appliedEverywhere() < 0:
		return "opening partitions"
	}
	return "waiting for the controller to unfence this broker"
}

// IsFenced reports whether this node is a cluster broker that is fenced or unregistered.
func (m *Manager) IsFenced() bool {
	b := m.Image.Broker(m.Node.NodeID)
	return m.quorum != nil && m.IsBroker() && (b == nil || b.Fenced)
}

// AddMetrics adds the quorum and cluster metrics to a snapshot. It runs on shard 0.
func (m *Manager) AddMetrics(t *task.Task, into *stats.Snapshot) {
	m.Counters.Changes.AddTo(into)
	m.addMemoryMetrics(into)
	if q := m.quorum; q != nil {
		into.Add(stats.One(m.IsRecovering()), "odradek_metadata_recovering")
		into.Add(int64(q.Leader()), "kafka_server_raftmetrics_current_leader")
		into.Add(stats.One(q.HasLeader()), "odradek_quorum_has_leader")
		into.Add(m.history.conflicts, "odradek_quorum_history_conflicts_total")
		into.Add(int64(q.Epoch()), "kafka_server_raftmetrics_current_epoch")
		into.Add(int64(q.HighWatermark()), "kafka_server_raftmetrics_high_watermark")
	} else if m.Node.Cluster != nil {
		into.Add(0, "odradek_quorum_has_leader") // the node has not found its cluster yet
	}
	if c := m.leadingController(); c != nil && c.healer != nil {
		c.healer.AddMetrics(into)
	}
	img, isController := m.Image, m.controller != nil
	m.World.OnWorker(t, func() { into.AddCluster(img, isController) })
}

// MetadataLog returns the log of __cluster_metadata, which must be open.
func (m *Manager) MetadataLog() *log.Log { return m.metadataLog.leader.Log }
