package stats

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
)

// Changes counts what happens to partitions. Each change is counted by one node of the cluster: one
// of the ISR by the leader, an election by the active controller.
type Changes struct{ shrinks, expands, elections, unclean int64 }

// Count takes in the changes between two images.
func (c *Changes) Count(topics []image.TopicChange, self kafka.BrokerID, controls bool) {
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
			if controls && now.Leader != old.Leader && now.Leader != kafka.NoBroker {
				c.elections++
				// With several changes in one step, the leader may have joined the ISR first.
				c.unclean += One(len(now.ISR) == 1 && !slices.Contains(old.ISR, now.Leader) &&
					!slices.Contains(old.ELR, now.Leader))
			}
		}
	}
}

// AddTo copies the counters.
func (c *Changes) AddTo(s *Snapshot) {
	s.Add(c.shrinks, "kafka_server_replicamanager_isrshrinks_total")
	s.Add(c.expands, "kafka_server_replicamanager_isrexpands_total")
	s.Add(c.elections, "odradek_leader_elections_total")
	s.Add(c.unclean, "kafka_controller_controllerstats_uncleanleaderelections_total")
}

// AddCluster adds the state of the cluster. It is zero on all nodes but the active controller, so
// that the sum over the nodes is right.
func (s *Snapshot) AddCluster(img *image.Image, controls bool) {
	if !controls {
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
	s.Add(One(controls), prefix+"activecontrollercount")
	s.Add(offline, prefix+"offlinepartitionscount")
	s.Add(imbalanced, prefix+"preferredreplicaimbalancecount")
	s.Add(int64(img.TopicCount()), prefix+"globaltopiccount")
	s.Add(int64(img.PartitionCount()), prefix+"globalpartitioncount")
	s.Add(int64(img.BrokerCount())-fenced, prefix+"activebrokercount")
	s.Add(fenced, prefix+"fencedbrokercount")
}

// One is 1 if a condition holds, and 0 otherwise.
func One(holds bool) int64 {
	if holds {
		return 1
	}
	return 0
}
