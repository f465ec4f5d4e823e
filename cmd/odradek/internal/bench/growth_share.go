package bench

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// accept is the acknowledgement type of a processed record.
const accept = 1

func growShareGroups(t *trial) {
	t.startCoordinator(groupCoordinator)
	t.startCoordinator(shareCoordinator)
	topic := t.createTopic("jobs", 4)
	topicID := first(t.admin.metadata(topic.names).Topics).TopicID
	t.admin.produce(topic, oneRecord(time.Now()))
	groups := numbered("group", t.size)
	var members []*member
	for _, group := range groups {
		// Apache Kafka's share sessions need a member ID in the format of a UUID.
		members = append(members,
			&member{group: group, id: "AAAAAAAAAAAAAAAAAAAAAg", topics: topic.names})
	}
	t.step("configure")
	t.admin.setConfig(kmsg.ConfigResourceTypeGroupConfig, groups,
		"share.auto.offset.reset", "earliest")
	t.step("join")
	t.converge(members, t.size*topic.partitions, func() {
		t.each(t.size, func(c *conn, i int) { shareHeartbeat(c, members[i]) })
	})
	t.step("consume")
	t.each(t.size, func(c *conn, i int) {
		c.consumeShare(members[i], topicID, topic.indexes())
		members[i].epoch = leaveEpoch
		shareHeartbeat(c, members[i])
	})
	verify := func() {
		t.await("consumed partitions", t.size*topic.partitions, func() int {
			return t.countConsumed(groups)
		})
	}
	t.step("describe")
	verify()
	t.scrape()
	t.restartAnd(verify)
	t.deleteGroups(groups)
}

// consumeShare acquires and accepts the only record of each partition, in a new share session.
func (c *conn) consumeShare(m *member, topicID [16]byte, partitions []int32) {
	fetched := kmsg.ShareFetchRequestTopic{TopicID: topicID}
	accepted := kmsg.ShareAcknowledgeRequestTopic{TopicID: topicID}
	batches := []kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{
		{AcknowledgeTypes: []int8{accept}}}
	for _, index := range partitions {
		fetched.Partitions = append(fetched.Partitions,
			kmsg.ShareFetchRequestTopicPartition{Partition: index})
		accepted.Partitions = append(accepted.Partitions,
			kmsg.ShareAcknowledgeRequestTopicPartition{Partition: index, AcknowledgementBatches: batches})
	}
	request := &kmsg.ShareFetchRequest{Version: 1, GroupID: &m.group, MemberID: &m.id,
		MaxWaitMillis: 500, MinBytes: 1, MaxBytes: 1 << 20, MaxRecords: 500, BatchSize: 500,
		Topics: []kmsg.ShareFetchRequestTopic{fetched}}
	acquired := 0
	c.await("acquired records", len(partitions), func() int {
		// A partition's error also advances the session's epoch, so the request cannot be repeated.
		response := call[kmsg.ShareFetchResponse](c, request, transient...)
		for _, p := range first(response.Topics).Partitions {
			acquired += len(p.AcquiredRecords)
		}
		request.ShareSessionEpoch++
		return acquired
	})
	c.do(&kmsg.ShareAcknowledgeRequest{Version: 1, GroupID: &m.group, MemberID: &m.id,
		ShareSessionEpoch: -1, Topics: []kmsg.ShareAcknowledgeRequestTopic{accepted}})
}

// countConsumed counts the share partitions that have no lag.
func (t *trial) countConsumed(groups []string) (n int) {
	request := &kmsg.DescribeShareGroupOffsetsRequest{Version: 1}
	for _, group := range groups {
		request.Groups = append(request.Groups,
			kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: group})
	}
	for _, group := range call[kmsg.DescribeShareGroupOffsetsResponse](t.admin, request).Groups {
		for _, p := range first(group.Topics).Partitions {
			if p.Lag == 0 {
				n++
			}
		}
	}
	return n
}
