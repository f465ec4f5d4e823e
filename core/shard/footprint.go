package shard

import (
	"math"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
)

// StateEighths is how many eighths of its memory a node gives by default to metadata and client
// state together.
const StateEighths = 5

// replicaBytes is the heap that a hosted replica needs, without client state. It omits up to
// 0.2 kB after a restart, and the 1 to 2 kB that an election briefly takes on the controller.
const replicaBytes = 4800

// Footprint is the memory that a node needs for topics and replicas, for configurations, and for
// ACLs, credentials and quotas.
type Footprint [3]int64

// FootprintOf estimates the memory that an image takes on a node.
func FootprintOf(img *image.Image, node kafka.BrokerID) Footprint {
	u := img.Usage()
	topics := u.TopicBytes + replicaBytes*img.ReplicaCount(node)
	return Footprint{int64(topics), int64(u.ConfigBytes), int64(u.AccessBytes)}
}

// Total returns the sum of the parts.
func (f Footprint) Total() int64 { return f[0] + f[1] + f[2] }

// ReplicasWithin returns how many replicas a node can host with a limit for its footprint. It
// returns 0 only for a limit of 0, which stands for none.
func ReplicasWithin(img *image.Image, limit int64) int {
	if limit == 0 {
		return 0
	}
	spare := limit - FootprintOf(img, kafka.NoBroker).Total()
	return int(min(max(spare/replicaBytes, 1), math.MaxInt32))
}
