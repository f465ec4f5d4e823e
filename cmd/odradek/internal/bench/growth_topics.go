package bench

import (
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// changesMax is the number of partitions, ACLs or other items that one request changes. A
// controller writes at most 10,000 records per request.
const changesMax = 2000

// topicSet is a set of topics with the same partition count.
type topicSet struct {
	names      []string
	partitions int
}

func (s topicSet) total() int { return len(s.names) * s.partitions }

func (s topicSet) indexes() []int32 {
	indexes := make([]int32, s.partitions)
	for i := range indexes {
		indexes[i] = int32(i)
	}
	return indexes
}

func growTopics(t *trial) {
	t.step("create")
	t.useTopics(t.createTopics(numbered("topic", t.size), 1))
}

func growPartitions(t *trial) {
	t.step("create")
	t.useTopics(t.createTopic("wide", t.size))
}

func (t *trial) useTopics(topics topicSet) {
	t.step("write")
	t.admin.produce(topics, oneRecord(time.Now()))
	t.step("describe")
	t.expect("partitions in Metadata", topics.total(), countPartitions(t.admin.metadata(nil)))
	t.expect("described partitions", topics.total(), t.admin.describePartitions())
	t.expect("logs", topics.total(), t.admin.countLogs())
	t.admin.do(&kmsg.ListPartitionReassignmentsRequest{TimeoutMillis: timeoutMillis})
	t.admin.do(&kmsg.ElectLeadersRequest{Version: 2, TimeoutMillis: timeoutMillis})
	t.scrape()
	t.restartAnd(func() { t.awaitRecords(topics, 1) })
	t.step("delete")
	t.deleteTopics(topics, 0)
}

func churnPartitions(t *trial) {
	t.step("churn")
	for left := t.size; left > 0 && t.ok(); left -= t.fixed(1000) {
		topic := t.createTopic(fmt.Sprint("churn-", left), min(left, t.fixed(1000)))
		t.deleteTopics(topic, 0)
	}
}

func growConfigs(t *trial) {
	const name, value = "retention.ms", "123456789"
	topics := t.createTopics(numbered("topic", t.size), 1)
	t.step("alter")
	t.admin.setConfig(kmsg.ConfigResourceTypeTopic, topics.names, name, value)
	t.step("describe")
	t.admin.awaitConfig(topics.names, name, value)
	t.step("alter the default")
	t.admin.setConfig(kmsg.ConfigResourceTypeBroker, []string{""}, "log.retention.bytes", value)
	t.admin.awaitConfig(topics.names, "retention.bytes", value)
}

func burstMetadata(t *trial) {
	topics := t.createTopics(numbered("topic", t.fixed(1000)), 10)
	conns := t.connect(t.size)
	t.step("request")
	request := metadataRequest(nil)
	for _, c := range conns {
		c.send(request)
	}
	// Decoding every copy of the response would take more CPU time than the broker uses.
	var checked sync.Map
	seed := maphash.MakeSeed()
	together(len(conns), func(i int) {
		frame := conns[i].receive(request)
		if _, seen := checked.LoadOrStore(maphash.Bytes(seed, frame), true); seen {
			return
		}
		response, err := decodeChecked(request, frame)
		t.check(err)
		t.expect("partitions", topics.total(), countPartitions(response.(*kmsg.MetadataResponse)))
	})
}

func (t *trial) createTopic(name string, partitions int, configs ...string) topicSet {
	topic := t.createTopics([]string{name}, min(partitions, changesMax), configs...)
	for topic.partitions < partitions {
		topic.partitions = min(partitions, topic.partitions+changesMax)
		t.admin.do(&kmsg.CreatePartitionsRequest{Version: 3, TimeoutMillis: timeoutMillis,
			Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: name, Count: int32(topic.partitions)}}})
	}
	t.awaitRecords(topic, 0)
	return topic
}

// createTopics creates topics, and waits until they are served. Each config is NAME=VALUE.
func (t *trial) createTopics(names []string, partitions int, configs ...string) topicSet {
	topic := kmsg.CreateTopicsRequestTopic{NumPartitions: int32(partitions), ReplicationFactor: 1}
	for _, config := range configs {
		name, value, _ := strings.Cut(config, "=")
		topic.Configs = append(topic.Configs,
			kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: &value})
	}
	for chunk := range slices.Chunk(names, max(1, changesMax/partitions)) {
		request := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: timeoutMillis}
		for _, name := range chunk {
			topic.Topic = name
			request.Topics = append(request.Topics, topic)
		}
		t.admin.do(request)
		t.awaitRecords(topicSet{chunk, partitions}, 0)
	}
	return topicSet{names, partitions}
}

// deleteTopics deletes topics, and waits until the given number of the script's logs is left.
func (t *trial) deleteTopics(topics topicSet, left int) {
	for chunk := range slices.Chunk(topics.names, changesMax) {
		t.admin.do(&kmsg.DeleteTopicsRequest{Version: 5, TopicNames: chunk, TimeoutMillis: timeoutMillis})
	}
	t.admin.awaitMetadata()
	t.await("logs", left, t.admin.countLogs)
}

// isScripted reports whether a script has created a topic.
func isScripted(topic *string) bool {
	return topic != nil && *topic != probeTopic && !strings.HasPrefix(*topic, "__")
}

// metadataRequest returns a request for the named topics, or for all if names is nil.
func metadataRequest(names []string) *kmsg.MetadataRequest {
	request := &kmsg.MetadataRequest{Version: 12}
	if names != nil {
		request.Topics = make([]kmsg.MetadataRequestTopic, len(names))
	}
	for i := range names {
		request.Topics[i].Topic = &names[i]
	}
	return request
}

func (c *conn) metadata(names []string) *kmsg.MetadataResponse {
	return call[kmsg.MetadataResponse](c, metadataRequest(names))
}

func countPartitions(response *kmsg.MetadataResponse) (n int) {
	for _, topic := range response.Topics {
		if isScripted(topic.Topic) {
			n += len(topic.Partitions)
		}
	}
	return n
}

// describePartitions pages through all partitions, and counts the script's.
func (c *conn) describePartitions() (n int) {
	request := kmsg.NewPtrDescribeTopicPartitionsRequest()
	for {
		response := call[kmsg.DescribeTopicPartitionsResponse](c, request)
		for _, topic := range response.Topics {
			if isScripted(topic.Topic) {
				n += len(topic.Partitions)
			}
		}
		if response.NextCursor == nil || !c.ok() {
			return n
		}
		request.Cursor = (*kmsg.DescribeTopicPartitionsRequestCursor)(response.NextCursor)
	}
}

func (c *conn) countLogs() (n int) {
	response := call[kmsg.DescribeLogDirsResponse](c, &kmsg.DescribeLogDirsRequest{Version: 4})
	for _, topic := range first(response.Dirs).Topics {
		if isScripted(&topic.Topic) {
			n += len(topic.Partitions)
		}
	}
	return n
}

// setConfig sets a config of several resources, and waits until the broker has applied that.
func (c *conn) setConfig(kind kmsg.ConfigResourceType, resources []string, name, value string) {
	c.alterConfig(kind, resources, name, value)
	c.awaitMetadata()
}

// awaitMetadata waits until the broker has applied all committed metadata. To that end, it makes a
// change without effect and waits for it to appear.
func (c *conn) awaitMetadata() {
	const name = "delete.retention.ms"
	value := fmt.Sprint(time.Now().UnixMicro())
	c.alterConfig(kmsg.ConfigResourceTypeTopic, []string{probeTopic}, name, value)
	c.awaitConfig([]string{probeTopic}, name, value)
}

func (c *conn) alterConfig(kind kmsg.ConfigResourceType, resources []string, name, value string) {
	configs := []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}}
	for chunk := range slices.Chunk(resources, changesMax) {
		request := &kmsg.IncrementalAlterConfigsRequest{Version: 1}
		for _, resource := range chunk {
			request.Resources = append(request.Resources, kmsg.IncrementalAlterConfigsRequestResource{
				ResourceType: kind, ResourceName: resource, Configs: configs})
		}
		c.do(request)
	}
}

// awaitConfig describes all configs of the topics until each has the value.
func (c *conn) awaitConfig(topics []string, name, value string) {
	request := &kmsg.DescribeConfigsRequest{Version: 4, IncludeSynonyms: true}
	for _, topic := range topics {
		request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic})
	}
	c.await("topics with the new "+name, len(topics), func() (n int) {
		for _, resource := range call[kmsg.DescribeConfigsResponse](c, request).Resources {
			for _, config := range resource.Configs {
				if config.Name == name && config.Value != nil && *config.Value == value {
					n++
				}
			}
		}
		return n
	})
}
