package streams_test

import (
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/group/streams"
	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/coordinator/shadowlog"
	"odradek/core/env"
	"odradek/core/kafka"
)

type heartbeat = kmsg.StreamsGroupHeartbeatRequest

// world runs a group coordinator with a log, a clock and topics. Its default group is "g".
type world struct {
	t rapid.TB
	*cluster
	settings streams.Settings
	topology kmsg.StreamsGroupHeartbeatRequestTopology
	machine  *group.Coordinator
	now      coordinator.Moment
	log      shadowlog.Log
	// written has every record that was written, in order.
	written []record.Record
	// decisions selects the form of the log for the next reload.
	decisions int
	// failWrite makes the next write fail.
	failWrite bool
	// missing has the topics that the last heartbeat asked the broker to create.
	missing []kmsg.CreateTopicsRequestTopic
}

func newWorld(t rapid.TB) *world {
	w := &world{t: t, cluster: &cluster{partitions: map[string]int32{}},
		settings: streams.DefaultSettings(), now: coordinator.Moment{Wall: 1_000_000}}
	w.settings.InitialRebalanceDelay, w.settings.AssignmentInterval = 0, 0
	w.load()
	return w
}

func (w *world) load() {
	w.machine = group.New(group.Options{Settings: group.DefaultSettings, Random: new(counter),
		Trace: noTrace{}, Topics: func() group.Topics { return w.cluster },
		StreamsSettings: func(string) streams.Settings { return w.settings }})
	w.log.Replay(w.machine)
	w.write(w.machine.Loaded(w.now))
}

// failOver compacts the first n records of the log, loads a new coordinator from it, and checks
// that the new coordinator responds like the old one.
func (w *world) failOver(n int, dropTombstones bool) {
	w.log = w.log.Compacted(n, dropTombstones)
	w.machine.VerifyReload(w.now, w.log.Replay)
	w.load()
}

func (w *world) verify() {
	w.machine.Verify()
	w.decisions++
	form := w.log.Form(w.decisions % shadowlog.Forms)
	w.machine.VerifyReload(w.now, form.Replay)
}

// write applies a decision as the coordinator runtime does, and reports whether it succeeded.
func (w *world) write(d coordinator.Decision) bool {
	defer w.verify()
	if w.failWrite && len(d.Records) > 0 {
		if w.failWrite = false; d.Volatile {
			w.load()
		}
		return false
	}
	w.log.Write(coordinator.Decision{Records: d.Records}) // a transaction commits at once
	w.written = append(w.written, d.Records...)
	for _, r := range d.Records {
		w.machine.Apply(r)
	}
	return true
}

// call handles a request and returns its response, or nil if the write failed.
func (w *world) call(q kmsg.Request) kmsg.Response {
	d, _ := w.machine.Handle(w.now, []coordinator.Request{{Body: q}})
	if !w.write(d) {
		return nil
	}
	w.missing = nil
	if r, ok := d.Responses[0].Response.(*streams.MissingTopics); ok {
		w.missing = r.Topics
		return r.StreamsGroupHeartbeatResponse
	}
	return d.Responses[0].Response
}

func (w *world) wait(d time.Duration) {
	w.now.Now = w.now.Now.Plus(d)
	w.now.Wall += kafka.Timestamp(d.Milliseconds())
	for w.machine.NextDeadline() <= w.now.Now {
		w.write(w.machine.Expire(w.now))
	}
}

func (w *world) createMissing() {
	for _, topic := range w.missing {
		w.setTopic(topic.Topic, topic.NumPartitions)
	}
}

func (w *world) describe() kmsg.StreamsGroupDescribeResponseGroup {
	q := &kmsg.StreamsGroupDescribeRequest{Groups: []string{"g"}}
	d, _ := w.machine.Handle(w.now, []coordinator.Request{{Body: q}})
	return d.Responses[0].Response.(*kmsg.StreamsGroupDescribeResponse).Groups[0]
}

// push sends a topology description that consists of one processor.
func (w *world) push(group, member, processor string) kafka.ErrorCode {
	q := &kmsg.StreamsGroupTopologyDescriptionUpdateRequest{Group: group, MemberID: member}
	q.TopologyDescription.Subtopologies = []kmsg.TopologyDescriptionSubtopology{
		{Nodes: []kmsg.TopologyDescriptionNode{{Name: processor, NodeType: 2}}}}
	return kafka.ErrorCode(w.call(q).(*kmsg.StreamsGroupTopologyDescriptionUpdateResponse).ErrorCode)
}

// description returns the processor that push has sent, or else the description's status.
func (w *world) description(group string) string {
	q := &kmsg.StreamsGroupDescribeRequest{Groups: []string{group}, IncludeTopologyDescription: true}
	d := w.call(q).(*kmsg.StreamsGroupDescribeResponse).Groups[0]
	if d.TopologyDescription == nil {
		return fmt.Sprint("status ", d.TopologyDescriptionStatus)
	}
	return d.TopologyDescription.Subtopologies[0].Nodes[0].Name
}

func (w *world) commit(member string, epoch int32, topic string, partition int32,
	transactional bool) kafka.ErrorCode {
	var q kmsg.Request = &kmsg.OffsetCommitRequest{Version: 9, Group: "g", MemberID: member,
		Generation: epoch, RetentionTimeMillis: -1, Topics: []kmsg.OffsetCommitRequestTopic{{Topic: topic,
			Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: partition}}}}}
	if transactional {
		q = &kmsg.TxnOffsetCommitRequest{Version: 5, Group: "g", MemberID: member, Generation: epoch,
			Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: topic,
				Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Partition: partition}}}}}
	}
	switch r := w.call(q).(type) {
	case *kmsg.OffsetCommitResponse:
		return kafka.ErrorCode(r.Topics[0].Partitions[0].ErrorCode)
	case *kmsg.TxnOffsetCommitResponse:
		return kafka.ErrorCode(r.Topics[0].Partitions[0].ErrorCode)
	}
	return kafka.ErrNotCoordinator
}

// client is a stream thread. Its process is the first letter of its ID.
type client struct {
	id                   string
	epoch, endpointEpoch int32
	// owned is the set of running tasks, and assigned the last assignment received.
	owned, assigned topology.Assignment
}

func (w *world) request(c *client) *heartbeat {
	q := &heartbeat{Group: "g", MemberID: c.id, MemberEpoch: c.epoch, RebalanceTimeoutMillis: -1,
		EndpointInformationEpoch: c.endpointEpoch, ActiveTasks: c.owned.Active.Wire(),
		StandbyTasks: c.owned.Standby.Wire(), WarmupTasks: []kmsg.TaskIDs{}}
	if c.epoch == 0 {
		sent := w.topology
		q.Topology, q.RebalanceTimeoutMillis, q.ProcessID = &sent, 20_000, kmsg.StringPtr(c.id[:1])
	}
	return q
}

func (c *client) receive(r *kmsg.StreamsGroupHeartbeatResponse) {
	if r.ErrorCode != 0 || r.MemberEpoch < 0 {
		*c = client{id: c.id}
		return
	}
	c.epoch, c.endpointEpoch = r.MemberEpoch, r.EndpointInformationEpoch
	if r.ActiveTasks != nil {
		c.assigned = topology.Assignment{Active: topology.TasksFromWire(r.ActiveTasks),
			Standby: topology.TasksFromWire(r.StandbyTasks)}
	}
}

// cluster implements the part of group.Topics that streams groups use. A topic's ID is its name.
type cluster struct {
	group.Topics
	partitions map[string]int32
	version    int64
}

func (c *cluster) IsDeleting(string) bool { return false }

func (c *cluster) setTopic(name string, partitions int32) {
	c.partitions[name] = partitions
	c.version++
}

func (c *cluster) TopicID(name string) (id kafka.TopicID, ok bool) {
	copy(id[:], name)
	return id, c.partitions[name] > 0
}

func (c *cluster) TopicName(id kafka.TopicID) (name string, ok bool) {
	name = strings.TrimRight(string(id[:]), "\x00")
	return name, c.partitions[name] > 0
}

func (c *cluster) PartitionCount(id kafka.TopicID) int32 {
	name, _ := c.TopicName(id)
	return c.partitions[name]
}

func (c *cluster) Racks(kafka.TopicID, kafka.Partition) []string { return nil }
func (c *cluster) Version() int64                                { return c.version }

type counter uint64

func (c *counter) Uint64() uint64         { *c++; return uint64(*c) }
func (c *counter) Fork(string) env.Random { return c }

type noTrace struct{}

func (noTrace) Event(string, string, int64, int64) {}
func (noTrace) Sometimes(string, bool)             {}
