package restore

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	grouprecord "odradek/core/coordinator/group/record"
	"odradek/core/coordinator/sharestate"
	"odradek/core/coordinator/sharestate/record"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// A share group gets a start offset in every partition of each topic that it has consumed. Without
// one, share.auto.offset.reset would skip the records that are there when a member joins. If the
// store lacks a partition's state, its records are therefore delivered again. A group of which the
// store knows nothing gets them from the broker; see initialOffset in package share.

// queue is the progress of a share group in a topic.
type queue struct {
	Group string `json:"group"`
	// Partitions is indexed by partition.
	Partitions []queuePartition `json:"partitions"`
	// Restored is set once the cluster has the progress.
	Restored bool `json:"restored,omitempty"`
}

type queuePartition struct {
	// Start is negative if it is unknown.
	Start      kafka.Offset      `json:"start"`
	Deliveries []remote.Delivery `json:"deliveries,omitempty"`
}

// clamp removes the offsets that were not restored, because new records reuse them.
func (q queuePartition) clamp(restored Partition) queuePartition {
	clamped := queuePartition{Start: min(max(q.Start, restored.Start), restored.End)}
	for _, d := range q.Deliveries {
		d.First = max(d.First, clamped.Start)
		d.Last = min(d.Last, restored.End-1)
		if d.First <= d.Last {
			clamped.Deliveries = append(clamped.Deliveries, d)
		}
	}
	return clamped
}

// queueTable holds the share groups of a lost cluster.
type queueTable struct {
	states *sharestate.Coordinator
	// groups lists, for each topic, the groups that any record mentions with it.
	groups map[kafka.TopicID][]string
	// consumed has the topics of each group, according to its group coordinator.
	consumed map[string][]kafka.TopicID
}

func newQueueTable() *queueTable {
	options := sharestate.Options{BatchBytesMax: func() int { return math.MaxInt32 }}
	return &queueTable{sharestate.New(options), map[kafka.TopicID][]string{},
		map[string][]kafka.TopicID{}}
}

func (table *queueTable) mention(topic kafka.TopicID, group string) {
	if i, found := slices.BinarySearch(table.groups[topic], group); !found {
		table.groups[topic] = slices.Insert(table.groups[topic], i, group)
	}
}

// replayState applies a record of __share_group_state.
func (table *queueTable) replayState(key, value []byte) error {
	r, err := table.states.Parse(key, value)
	switch r := r.(type) {
	case *record.Snapshot:
		table.mention(r.Key.Partition.Topic, r.Key.Group)
	case *record.Update:
		table.mention(r.Key.Partition.Topic, r.Key.Group)
	default:
		return err
	}
	table.states.Apply(r)
	return nil
}

// replayGroup applies a record of __consumer_offsets.
func (table *queueTable) replayGroup(r *grouprecord.ShareGroupStatePartitionMetadata) {
	var ids []kafka.TopicID
	if r.Value != nil {
		for _, topic := range slices.Concat(r.Value.InitializingTopics, r.Value.InitializedTopics) {
			ids = append(ids, topic.TopicID)
			table.mention(topic.TopicID, r.GroupID)
		}
	}
	table.consumed[r.GroupID] = ids
}

// read returns the state of a share partition, and whether it has any.
func (table *queueTable) read(key record.Key) (q queuePartition, exists bool) {
	request := &sharestate.Request{Operation: sharestate.Operation{API: kmsg.ReadShareGroupState,
		Key: key, LeaderEpoch: math.MaxInt32}}
	decision, _ := table.states.Handle(coordinator.Moment{}, []coordinator.Request{{Body: request}})
	outcome := decision.Responses[0].Response.(*sharestate.Response).Outcome
	if outcome.Code != kafka.None {
		return queuePartition{Start: kafka.NoOffset}, false
	}
	q.Start = outcome.StartOffset
	for _, r := range outcome.Ranges {
		q.Deliveries = append(q.Deliveries, remote.Delivery(r))
	}
	return q, true
}

// queuesOf returns a topic's queues. What the table lacks comes from those of an earlier restore.
func (table *queueTable) queuesOf(topic *Topic, earlier []queue) (queues []queue) {
	id := topic.directory.ID()
	base := map[string][]queuePartition{}
	unknown := map[string]bool{}
	for _, q := range earlier {
		base[q.Group] = q.Partitions
		unknown[q.Group] = !slices.Contains(table.groups[id], q.Group)
		table.mention(id, q.Group)
	}
	for _, group := range table.groups[id] {
		q := queue{Group: group}
		consumes := unknown[group] || slices.Contains(table.consumed[group], id)
		for i := range topic.Partitions {
			partition := kafka.TopicPartition{Topic: id, Partition: kafka.Partition(i)}
			state, exists := table.read(record.Key{Group: group, Partition: partition})
			if state.Start < 0 && i < len(base[group]) {
				state = base[group][i]
			}
			consumes = consumes || exists
			q.Partitions = append(q.Partitions, state)
		}
		if consumes {
			queues = append(queues, q)
		}
	}
	return queues
}

// reportQueues reports the share groups that get processed records again.
func (p *Plan) reportQueues(topic *Topic) {
	for _, q := range topic.journal.Queues {
		unknown := 0
		for i, partition := range topic.Partitions {
			if q.Partitions[i].Start < 0 && (partition.Start < partition.End || partition.Rebuilt) {
				unknown++
			}
		}
		if unknown > 0 && !p.options.SkipOffsets {
			p.riskf("share group %s gets ALL records of %d of the %d partitions of topic %s, because the "+
				"store lacks its progress there; to start later, run `odradek queues reset` before its "+
				"members start", q.Group, unknown, len(topic.Partitions), topic.Name)
		}
	}
}

// queueOf returns a group's queue if that is yet to be restored, or nil.
func (topic *Topic) queueOf(group string) *queue {
	for i, q := range topic.journal.Queues {
		if q.Group == group && !q.Restored {
			return &topic.journal.Queues[i]
		}
	}
	return nil
}

// restoreQueue replaces a share group's progress in a topic. Any that the group has there began at
// share.auto.offset.reset, and may have skipped the restored records.
func (p *Plan) restoreQueue(t *task.Task, topic *Topic, q *queue) error {
	const partitionsPerRequest = 64
	var all []kmsg.AlterShareGroupOffsetsRequestTopicPartition
	for i, state := range q.Partitions {
		partition := kmsg.AlterShareGroupOffsetsRequestTopicPartition{Partition: int32(i),
			StartOffset: int64(state.Start)}
		remote.WriteDeliveries(&partition, state.Deliveries)
		all = append(all, partition)
	}
	for partitions := range slices.Chunk(all, partitionsPerRequest) {
		request := &kmsg.AlterShareGroupOffsetsRequest{GroupID: q.Group,
			Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{{Topic: topic.Name, Partitions: partitions}}}
		err := retry(t, func() error { return p.resetQueue(t, topic, request) })
		if errors.Is(err, kafka.ErrUnsupportedVersion) {
			return fmt.Errorf("%w; enable share groups, or pass --no-offsets", kafka.ErrUnsupportedVersion)
		}
		if err != nil {
			return err
		}
	}
	q.Restored = true
	return nil
}

func (p *Plan) resetQueue(t *task.Task, topic *Topic, q *kmsg.AlterShareGroupOffsetsRequest) error {
	broker, err := p.findCoordinator(t, q.GroupID)
	if err != nil {
		return err
	}
	r, err := send[*kmsg.AlterShareGroupOffsetsResponse](t, p.client, broker, q)
	if err != nil {
		return err
	}
	err = codeError(r.ErrorCode, r.ErrorMessage)
	for _, result := range r.Topics {
		for _, partition := range result.Partitions {
			err = cmp.Or(err, codeError(partition.ErrorCode, partition.ErrorMessage))
		}
		if err == nil && result.TopicID != topic.ID() { // the broker still has the replaced topic
			err = kafka.ErrUnknownTopicID
		}
	}
	return err
}
