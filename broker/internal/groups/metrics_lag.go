package groups

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/stats"
	"odradek/core/kafka"
	"odradek/core/task"
)

// lagPartitionsMax limits the size of a ListOffsets request.
const lagPartitionsMax = 4096

type partitionName struct {
	topic     string
	partition kafka.Partition
}

// addLag sets the lag of every offset. A leader that fails affects only its own partitions.
func (c *Collector) addLag(t *task.Task, groups []stats.Group) {
	ends := map[partitionName]kafka.Offset{}
	byLeader := map[kafka.BrokerID][]partitionName{}
	var leaders []kafka.BrokerID
	eachOffset(t, groups, func(name partitionName, _ *stats.GroupOffset) {
		if _, listed := ends[name]; listed {
			return
		}
		ends[name] = kafka.NoOffset
		leader := c.leaderOf(name)
		if leader != kafka.NoBroker && byLeader[leader] == nil {
			leaders = append(leaders, leader)
		}
		byLeader[leader] = append(byLeader[leader], name)
	})
	task.Each(t, "read end offsets", len(leaders), len(leaders), func(t *task.Task, i int) {
		c.readEnds(t, leaders[i], byLeader[leaders[i]], ends)
	})
	eachOffset(t, groups, func(name partitionName, o *stats.GroupOffset) {
		o.Lag = -1
		if end := ends[name]; end >= 0 && o.Finished >= 0 {
			o.Lag = max(0, int64(end-o.Offset)-int64(o.Finished))
		}
	})
}

func eachOffset(t *task.Task, groups []stats.Group, visit func(partitionName, *stats.GroupOffset)) {
	for _, g := range groups {
		for i := range g.Offsets {
			t.Pace(1)
			o := &g.Offsets[i]
			visit(partitionName{o.Topic, o.Partition}, o)
		}
	}
}

func (c *Collector) leaderOf(name partitionName) kafka.BrokerID {
	topic := c.Image.Topic(name.topic)
	if topic == nil || topic.Partition(name.partition) == nil {
		return kafka.NoBroker
	}
	return topic.Partition(name.partition).Leader
}

// readEnds stores the high watermarks of one leader's partitions in ends.
func (c *Collector) readEnds(t *task.Task, leader kafka.BrokerID, names []partitionName,
	ends map[partitionName]kafka.Offset) {
	for part := range slices.Chunk(names, lagPartitionsMax) {
		response, ok := c.ListOffsets(t, leader, lagRequest(part)).(*kmsg.ListOffsetsResponse)
		if !ok {
			return
		}
		for _, topic := range response.Topics {
			for _, p := range topic.Partitions {
				if p.ErrorCode == int16(kafka.None) {
					ends[partitionName{topic.Topic, kafka.Partition(p.Partition)}] = kafka.Offset(p.Offset)
				}
			}
		}
		t.Pace(len(part))
	}
}

func lagRequest(names []partitionName) *kmsg.ListOffsetsRequest {
	q := &kmsg.ListOffsetsRequest{Version: endOffsetsVersion, ReplicaID: -1}
	positions := map[string]int{}
	for _, name := range names {
		at, listed := positions[name.topic]
		if !listed {
			at = len(q.Topics)
			positions[name.topic] = at
			q.Topics = append(q.Topics, kmsg.ListOffsetsRequestTopic{Topic: name.topic})
		}
		p := kmsg.NewListOffsetsRequestTopicPartition()
		p.Partition, p.Timestamp = int32(name.partition), int64(kafka.LatestTimestamp)
		q.Topics[at].Partitions = append(q.Topics[at].Partitions, p)
	}
	return q
}
