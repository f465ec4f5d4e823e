package groups

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/protocol/unread"
	"odradek/core/stats"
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
	logs := map[partitionName]*unread.Log{}
	byLeader := map[kafka.BrokerID][]partitionName{}
	var leaders []kafka.BrokerID
	eachOffset(t, groups, func(name partitionName, _ *stats.GroupOffset) {
		if logs[name] != nil {
			return
		}
		logs[name] = &unread.Log{Start: -1, End: -1}
		leader := c.leaderOf(name)
		if leader != kafka.NoBroker && byLeader[leader] == nil {
			leaders = append(leaders, leader)
		}
		byLeader[leader] = append(byLeader[leader], name)
	})
	task.Each(t, "read end offsets", len(leaders), len(leaders), func(t *task.Task, i int) {
		if c.readOffsets(t, leaders[i], byLeader[leaders[i]], kafka.EarliestTimestamp, logs) {
			c.readOffsets(t, leaders[i], byLeader[leaders[i]], kafka.LatestTimestamp, logs)
		}
	})
	eachOffset(t, groups, func(name partitionName, o *stats.GroupOffset) {
		o.Lag = -1
		if l := logs[name]; l.Start >= 0 && l.End >= 0 && o.Finished >= 0 {
			o.Lag = l.Lag(int64(o.Offset))
			if o.Finished > 0 {
				o.Lag = min(o.Lag, max(0, l.End-int64(o.Offset)-int64(o.Finished)))
			}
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

// readOffsets stores the earliest or latest offsets of one leader's partitions in logs. It reports
// whether the leader has responded.
func (c *Collector) readOffsets(t *task.Task, leader kafka.BrokerID, names []partitionName,
	timestamp kafka.Timestamp, logs map[partitionName]*unread.Log) bool {
	for part := range slices.Chunk(names, lagPartitionsMax) {
		response, ok := c.ListOffsets(t, leader, lagRequest(part, timestamp)).(*kmsg.ListOffsetsResponse)
		if !ok {
			return false
		}
		for _, topic := range response.Topics {
			for _, p := range topic.Partitions {
				switch l := logs[partitionName{topic.Topic, kafka.Partition(p.Partition)}]; {
				case l == nil || p.ErrorCode != int16(kafka.None):
				case timestamp == kafka.EarliestTimestamp:
					l.Start = p.Offset
				default:
					l.End = p.Offset
					l.Markers, _ = unread.ReadMarkers(&p)
				}
			}
		}
		t.Pace(len(part))
	}
	return true
}

func lagRequest(names []partitionName, timestamp kafka.Timestamp) *kmsg.ListOffsetsRequest {
	q := &kmsg.ListOffsetsRequest{Version: endOffsetsVersion, ReplicaID: -1}
	unread.RequestMarkers(q)
	positions := map[string]int{}
	for _, name := range names {
		at, listed := positions[name.topic]
		if !listed {
			at = len(q.Topics)
			positions[name.topic] = at
			q.Topics = append(q.Topics, kmsg.ListOffsetsRequestTopic{Topic: name.topic})
		}
		p := kmsg.NewListOffsetsRequestTopicPartition()
		p.Partition, p.Timestamp = int32(name.partition), int64(timestamp)
		q.Topics[at].Partitions = append(q.Topics[at].Partitions, p)
	}
	return q
}
