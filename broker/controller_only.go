package broker

import (
	"errors"
	"fmt"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// A node that is only a controller takes part in the quorum and keeps the metadata. It does not
// register as a broker, so it sends no heartbeats, gets no partitions, and no client hears of it.

// isBroker reports whether the node has that role.
func (s *Shard) isBroker() bool { return s.node.Cluster == nil || s.node.Cluster.Roles.Broker }

// takePartAsController is takePartInCluster for such a node. It returns once the cluster has
// metadata.
func (s *Shard) takePartAsController(t *task.Task, found *log.Recovered) error {
	for _, known := range found.Logs {
		if known.Partition.Topic != kafka.MetadataTopicID() {
			return fmt.Errorf("the log directory has partitions, as %s, and the node is no broker: add"+
				" broker to %s, and move them away first", known.Dir, config.ProcessRoles)
		}
	}
	if err := s.joinQuorum(); err != nil {
		return err
	}
	loader := s.metadataLoader
	for !s.stopping {
		if _, begun := loader.image.Feature(controller.MetadataVersionFeature); begun {
			s.image = image.Empty()
			loader.start()
			loader.awaitApplied(t, loader.image.Provenance().LastOffset)
			s.world.Loop.Spawn("await kraft.version", s.careForVoteLater)
			return nil
		}
		_ = s.metadataLog.moved.Wait(t, t.Now().Plus(registrationPause), "the first metadata")
	}
	return errors.New("the node was stopped before the cluster had a controller")
}

// careForVoteLater does for such a node what a broker does between its heartbeats.
func (s *Shard) careForVoteLater(t *task.Task) {
	for s.careForVote(); !s.caresForVote && !s.stopping; s.careForVote() {
		t.Sleep(kafka.Milliseconds(s.node.Cluster.FetchMs))
	}
}
