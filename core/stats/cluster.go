package stats

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
)

// Changes counts ISR changes and leader elections. Each event is counted by only one node: an ISR
// change by the partition's leader, and an election by the active controller.
type Changes struct{ shrinks, expands, elections, unclean int64 }

// Count counts the changes between two images.
func (c *Changes) Count(topics []image.TopicChange, self kafka.BrokerID, isController bool) {
	for _, change := range topics {
		if change.Old == nil || change.New == nil {
			continue
		}
		for i, old := range change.Old.Partitions() {
			now := change.New.Partition(kafka.Partition(i))
			if now == old || now == nil {
				continue
			}
			if now.Leader == self {
				c.shrinks += One(len(now.ISR) < len(old.ISR))
				c.expands += One(len(now.ISR) > len(old.ISR))
			}
			if isController && now.Leader != old.Leader && now.Leader != kafka.NoBroker {
				c.elections++
				// Count the election as unclean only if the new ISR is just the leader. The two images may be
				// several changes apart, so a leader that is missing from the old ISR may still have joined it
				// before its election.
				c.unclean += One(len(now.ISR) == 1 && !slices.Contains(old.ISR, now.Leader) &&
					!slices.Contains(old.ELR, now.Leader))
			}
		}
	}
}

// AddTo adds the counters to s.
func (c *Changes) AddTo(s *Snapshot) {
	s.Add(c.shrinks, "kafka_server_replicamanager_isrshrinks_total")
	s.Add(c.expands, "kafka_server_replicamanager_isrexpands_total")
	s.Add(c.elections, "odradek_leader_elections_total")
	s.Add(c.unclean, "kafka_controller_controllerstats_uncleanleaderelections_total")
}

// AddCluster adds the cluster-wide gauges. They are zero except on the active controller, so that
// they can be summed over nodes.
func (s *Snapshot) AddCluster(img *image.Image, isController bool) {
	if !isController {
		img = image.Empty()
	}
	var offline, imbalanced, fenced int64
	for topic := range img.Topics() {
		for _, p := range topic.Partitions() {
			offline += One(p.Leader == kafka.NoBroker)
			imbalanced += One(slices.Index(p.Replicas, p.Leader) != 0)
		}
	}
	for broker := range img.Brokers() {
		fenced += One(broker.Fenced)
	}
	const prefix = "kafka_controller_kafkacontroller_"
	s.Add(One(isController), prefix+"activecontrollercount")
	s.Add(offline, prefix+"offlinepartitionscount")
	s.Add(imbalanced, prefix+"preferredreplicaimbalancecount")
	s.Add(int64(img.TopicCount()), prefix+"globaltopiccount")
	s.Add(int64(img.PartitionCount()), prefix+"globalpartitioncount")
	s.Add(int64(img.BrokerCount())-fenced, prefix+"activebrokercount")
	s.Add(fenced, prefix+"fencedbrokercount")
}

// One returns 1 if the condition is true, and 0 otherwise.
func One(condition bool) int64 {
	if condition {
		return 1
	}
	return 0
}
