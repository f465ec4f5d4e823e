package groups

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
)

// settleMax is how long the group may take to reach an expected state after the faults have ended.
const settleMax = time.Minute

type description = kmsg.StreamsGroupDescribeResponseGroup

// caller is a client with a connection to the group's coordinator.
type caller struct {
	*harness.Actor
	shared      *streamsWorkload
	coordinator coordinator
}

// call sends a request to the coordinator. It returns nil if the outcome is unknown.
func (c *caller) call(t *task.Task, q kmsg.Request) kmsg.Response {
	response := c.coordinator.call(t, c.Actor, groupID, q)
	if harness.HasCode(response, harness.IsNoCoordinator) {
		return nil
	}
	return response
}

// commit commits the input offsets of some tasks, and reports whether all were accepted.
func (c *caller) commit(t *task.Task, member string, epoch int32, copies []taskCopy) bool {
	q := kmsg.NewPtrOffsetCommitRequest()
	q.Version, q.Group, q.MemberID, q.Generation = 9, groupID, member, epoch
	if len(copies) == 0 {
		copies = []taskCopy{{topic: sourceTopic}}
	}
	for _, one := range copies {
		q.Topics = append(q.Topics, kmsg.OffsetCommitRequestTopic{Topic: one.topic,
			Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: one.partition}}})
	}
	return succeeded(c.call(t, q))
}

// describe sends StreamsGroupDescribe, validates the description and returns it. It returns nil if
// no coordinator responded.
func (c *caller) describe(t *task.Task) *description {
	q := &kmsg.StreamsGroupDescribeRequest{Groups: []string{groupID},
		Version: c.shared.version, IncludeTopologyDescription: true}
	response, ok := c.call(t, q).(*kmsg.StreamsGroupDescribeResponse)
	if !ok {
		return nil
	}
	c.checkDescription(&response.Groups[0])
	c.checkGraph(&response.Groups[0])
	return &response.Groups[0]
}

// await describes the group until a condition holds or settleMax has passed.
func (c *caller) await(t *task.Task, holds func(*description) bool) (d *description, ok bool) {
	for deadline := t.Now().Plus(settleMax); t.Now() < deadline; t.Sleep(c.shared.Heartbeat()) {
		if d = c.describe(t); d != nil && holds(d) {
			return d, true
		}
	}
	return d, false
}

func summary(d *description) string {
	if d == nil {
		return "no coordinator responds"
	}
	if d.ErrorCode != 0 {
		return fmt.Sprint("the coordinator returns ", kafka.ErrorCode(d.ErrorCode))
	}
	text := fmt.Sprintf("%s at epoch %d, assignment epoch %d", d.State, d.Epoch, d.AssignmentEpoch)
	if author := authorOf(d); author != "" {
		text += ", described by " + author
	}
	for _, m := range d.Members {
		text += fmt.Sprintf("; %s at epoch %d has %v", m.MemberID, m.MemberEpoch, assignedTo(m))
	}
	return text
}

func assignedTo(m kmsg.StreamsGroupDescribeResponseGroupMember) []taskCopy {
	return copiesOf(m.Assignment.ActiveTasks, m.Assignment.StandbyTasks)
}
