package cluster

import (
	"odradek/broker/quorum"
	"odradek/broker/stats"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// LoadedImage returns the image of the committed metadata, which the shards may not have applied
// yet. It returns nil until the metadata log is open.
func (s *Manager) LoadedImage() *image.Image {
	if s.metadataLoader == nil {
		return nil
	}
	return s.metadataLoader.image
}

// ControllerImage returns LoadedImage on the active controller, and nil elsewhere.
func (s *Manager) ControllerImage() *image.Image {
	if s.controller == nil {
		return nil
	}
	return s.metadataLoader.image
}

// IsActiveController reports whether this shard runs the active controller.
func (s *Manager) IsActiveController() bool { return s.controller != nil }

// IsPublishing reports whether the node has caught up and publishes images to its shards.
func (s *Manager) IsPublishing() bool { return s.metadataLoader.publishing }

// Quorum returns this node's part in the KRaft quorum, or nil on a single node.
func (s *Manager) Quorum() *quorum.Quorum { return s.quorum }

// Offsets are positions in the metadata log.
type Offsets struct {
	// End is the log end offset, Committed the high watermark, and Loaded the next offset to load.
	End, Committed, Loaded kafka.Offset
	// Applied is the last offset that every shard has applied.
	Applied kafka.Offset
}

// Offsets returns the positions in the metadata log, which must be open.
func (s *Manager) Offsets() Offsets {
	return Offsets{End: s.metadataLog.end(), Committed: s.metadataLog.committedEnd(),
		Loaded: s.metadataLoader.next, Applied: s.metadataLoader.appliedEverywhere()}
}

// StartupStage describes what a starting node waits for after it has recovered its logs.
func (s *Manager) StartupStage() string {
	switch {
	case s.metadataLoader == nil:
		return "opening the journal and the metadata log"
	case s.quorum == nil:
		return "opening partitions"
	case !s.quorum.HasLeader() && s.IsRecovering():
		return "waiting for the other voters, to recover corrupt metadata"
	case !s.quorum.HasLeader():
		return "waiting for a quorum leader"
	case s.IsBroker() && s.registered < 0:
		return "registering with the active controller"
	case !s.metadataLoader.publishing:
		return "catching up with the metadata log"
	case s.metadataLoader.appliedEverywhere() < 0:
		return "opening partitions"
	}
	return "waiting for the controller to unfence this broker"
}

// IsFenced reports whether this node is a cluster broker that is fenced or unregistered.
func (s *Manager) IsFenced() bool {
	b := s.Image.Broker(s.Node.NodeID)
	return s.quorum != nil && s.IsBroker() && (b == nil || b.Fenced)
}

// AddMetrics adds the quorum and cluster metrics to a snapshot. It runs on shard 0.
func (s *Manager) AddMetrics(t *task.Task, into *stats.Snapshot) {
	s.Counters.Changes.AddTo(into)
	if q := s.quorum; q != nil {
		into.Add(stats.One(s.IsRecovering()), "odradek_metadata_recovering")
		into.Add(int64(q.Leader()), "kafka_server_raftmetrics_current_leader")
		into.Add(stats.One(q.HasLeader()), "odradek_quorum_has_leader")
		into.Add(s.history.conflicts, "odradek_quorum_history_conflicts_total")
		into.Add(int64(q.Epoch()), "kafka_server_raftmetrics_current_epoch")
		into.Add(int64(q.HighWatermark()), "kafka_server_raftmetrics_high_watermark")
	} else if s.Node.Cluster != nil {
		into.Add(0, "odradek_quorum_has_leader") // the node has not found its cluster yet
	}
	img, controls := s.Image, s.controller != nil
	s.World.Beside(t, func() { into.AddCluster(img, controls) })
}

// MetadataLog returns the log of __cluster_metadata, which must be open.
func (s *Manager) MetadataLog() *log.Log { return s.metadataLog.leader.Log }
