package bench

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The coordinator types of FindCoordinator.
const (
	groupCoordinator = iota
	transactionCoordinator
	shareCoordinator
)

// committedOffset is the offset that all groups commit.
const committedOffset = 1

func growGroups(t *trial) { t.useGroups(t.size, 1) }

func growOffsets(t *trial) { t.useGroups(t.fixed(100), t.size) }

func (t *trial) useGroups(count, partitions int) {
	t.startCoordinator(groupCoordinator)
	topic := t.createTopic("orders", partitions)
	t.step("commit")
	groups := t.commitGroups(count, topic)
	t.step("describe")
	t.expect("groups", count, t.countGroups())
	request := &kmsg.DescribeGroupsRequest{Version: 6, Groups: groups}
	described := call[kmsg.DescribeGroupsResponse](t.admin, request)
	t.expect("described groups", count, len(described.Groups))
	t.step("fetch offsets")
	t.expect("offsets", count*partitions, t.countOffsets(groups))
	t.restartAnd(func() { t.await("groups", count, t.countGroups) })
	t.step("fetch offsets")
	t.expect("offsets", count*partitions, t.countOffsets(groups))
	t.deleteGroups(groups)
}

// deleteBesideGroups deletes topics that no group has read, and then one that all have read. The
// offsets of that one disappear only after the coordinators have handled the others.
func deleteBesideGroups(t *trial) {
	t.startCoordinator(groupCoordinator)
	topic := t.createTopic("orders", 1)
	unused := t.createTopics(numbered("topic", max(1, t.size/30)), 1)
	groups := t.commitGroups(t.size, topic)
	t.expect("offsets", t.size, t.countOffsets(groups))
	t.step("delete")
	t.deleteTopics(unused, 1)
	t.deleteTopics(topic, 0)
	for _, checked := range [][]string{groups[:min(len(groups), 100)], groups} {
		t.await("offsets", 0, func() int { return t.countOffsets(checked) })
	}
}

// startCoordinator makes the broker create a coordinator's internal topic.
func (t *trial) startCoordinator(kind int8) {
	const key = "any:AAAAAAAAAAAAAAAAAAAAAg:0" // a share partition's key is valid for every type
	t.admin.do(&kmsg.FindCoordinatorRequest{
		Version: 6, CoordinatorType: kind, CoordinatorKeys: []string{key}})
	t.admin.awaitMetadata()
	t.countGroups() // waits while coordinators are loading
}

// commitGroups creates groups without members that have an offset for each partition of a topic.
func (t *trial) commitGroups(count int, topic topicSet) []string {
	offsets := kmsg.OffsetCommitRequestTopic{Topic: topic.names[0]}
	for _, index := range topic.indexes() {
		offsets.Partitions = append(offsets.Partitions, kmsg.OffsetCommitRequestTopicPartition{
			Partition: index, Offset: committedOffset, LeaderEpoch: -1})
	}
	groups := numbered("group", count)
	t.each(count, func(c *conn, i int) {
		c.do(&kmsg.OffsetCommitRequest{Version: 8, Group: groups[i], Generation: -1,
			Topics: []kmsg.OffsetCommitRequestTopic{offsets}})
	})
	return groups
}

func (t *trial) countGroups() int {
	return len(call[kmsg.ListGroupsResponse](t.admin, &kmsg.ListGroupsRequest{Version: 5}).Groups)
}

// countOffsets fetches all offsets of the groups in one request.
func (t *trial) countOffsets(groups []string) (n int) {
	request := &kmsg.OffsetFetchRequest{Version: 8}
	for _, group := range groups {
		request.Groups = append(request.Groups, kmsg.OffsetFetchRequestGroup{Group: group})
	}
	for _, group := range call[kmsg.OffsetFetchResponse](t.admin, request).Groups {
		for _, p := range first(group.Topics).Partitions {
			if p.Offset == committedOffset {
				n++
			}
		}
	}
	return n
}

// deleteGroups is a step that deletes all groups in one request.
func (t *trial) deleteGroups(groups []string) {
	t.step("delete")
	// A retry does not find the groups that the first attempt has deleted.
	t.admin.do(&kmsg.DeleteGroupsRequest{Version: 2, Groups: groups}, kerr.GroupIDNotFound)
	t.await("groups", 0, t.countGroups)
}
