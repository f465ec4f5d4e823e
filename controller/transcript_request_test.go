package controller_test

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/dev/testkit/script"
)

// resourceName returns the first argument, or "" if there is none. long:N stands for N letters.
func resourceName(c *script.Command) string {
	if c.NArg() == 0 {
		return ""
	}
	if count, ok := strings.CutPrefix(c.Arg(0), "long:"); ok {
		return strings.Repeat("a", c.ParseInt(count))
	}
	return c.Arg(0)
}

// parseSetting parses KEY=VALUE, or a bare KEY, whose value is null.
func parseSetting(c *script.Command) (name string, value *string) {
	for key, text := range c.Options() {
		return key, &text
	}
	return c.Arg(0), nil
}

// replicas parses an option that is a list of integers, such as 1,2,3.
func replicas(c *script.Command, key string) []int32 {
	ids := []int32{}
	for word := range strings.FieldsFuncSeq(c.Option(key, ""), func(r rune) bool { return r == ',' }) {
		ids = append(ids, int32(c.ParseInt(word)))
	}
	return ids
}

// parseRequest returns a block's request, or nil if the block has only "node" and "brokers" lines.
func parseRequest(ids *ids, b block) kmsg.Request {
	all := slices.DeleteFunc(slices.Clone(b), func(c *script.Command) bool {
		return c.Name == "node" || c.Name == "brokers"
	})
	if len(all) == 0 {
		return nil
	}
	head, rest := all[0], all[1:]
	var request kmsg.Request
	switch head.Name {
	case "create-topics":
		request = parseCreateTopics(head, rest)
	case "delete-topics":
		request = parseDeleteTopics(ids, head, rest)
	case "create-partitions":
		request = parseCreatePartitions(head, rest)
	case "alter-configs":
		request = parseAlterConfigs(head, rest)
	case "incremental-alter-configs":
		request = parseIncremental(head, rest)
	case "describe-configs":
		request = parseDescribeConfigs(head, rest)
	case "list-config-resources":
		r := kmsg.NewPtrListConfigResourcesRequest()
		for _, kind := range replicas(head, "types") {
			r.ResourceTypes = append(r.ResourceTypes, int8(kind))
		}
		request = r
	case "metadata":
		r := kmsg.NewPtrMetadataRequest()
		r.AllowAutoTopicCreation = !head.Has("no-creation")
		for _, name := range strings.Split(head.Option("topics", ""), ",") {
			topic := kmsg.NewMetadataRequestTopic()
			topic.Topic = &name
			r.Topics = append(r.Topics, topic)
		}
		request = r
	case "describe-cluster":
		r := kmsg.NewPtrDescribeClusterRequest()
		r.EndpointType = int8(head.IntOption("endpoints", 1))
		r.IncludeClusterAuthorizedOperations = head.Has("operations")
		r.IncludeFencedBrokers = head.Has("fenced")
		request = r
	case "describe-topic-partitions":
		request = parseDescribeTopicPartitions(head)
	default:
		head.Fatalf("unknown request")
	}
	request.SetVersion(int16(head.IntOption("v", int(request.MaxVersion()))))
	return request
}

func parseCreateTopics(head *script.Command, lines block) kmsg.Request {
	r := kmsg.NewPtrCreateTopicsRequest()
	r.ValidateOnly = head.Has("validate")
	for _, c := range lines {
		if c.Name == "topic" {
			topic := kmsg.NewCreateTopicsRequestTopic()
			topic.Topic = resourceName(c)
			topic.NumPartitions = int32(c.IntOption("partitions", 1))
			topic.ReplicationFactor = int16(c.IntOption("replicas", 1))
			r.Topics = append(r.Topics, topic)
			continue
		}
		topic := &r.Topics[len(r.Topics)-1]
		switch c.Name {
		case "config":
			setting := kmsg.NewCreateTopicsRequestTopicConfig()
			setting.Name, setting.Value = parseSetting(c)
			topic.Configs = append(topic.Configs, setting)
		case "adopt":
			id := kafka.TopicID{0: byte(c.IntOption("directory", 0)), 15: byte(c.IntOption("suffix", 0))}
			remote.Adoption{ID: id, LeaderEpoch: kafka.LeaderEpoch(c.IntOption("epoch", 1)),
				ProducerIDFloor: kafka.ProducerID(c.IntOption("floor", 0))}.Write(topic)
		case "assign":
			assignment := kmsg.NewCreateTopicsRequestTopicReplicaAssignment()
			assignment.Partition = int32(c.IntOption("partition", 0))
			assignment.Replicas = replicas(c, "to")
			topic.ReplicaAssignment = append(topic.ReplicaAssignment, assignment)
		}
	}
	return r
}

func parseDeleteTopics(ids *ids, head *script.Command, lines block) kmsg.Request {
	r := kmsg.NewPtrDeleteTopicsRequest()
	for _, c := range lines {
		topic := kmsg.NewDeleteTopicsRequestTopic()
		if name, ok := c.Lookup("name"); ok {
			topic.Topic = &name
		}
		if label, ok := c.Lookup("id"); ok {
			if id, known := ids.byName[label]; known {
				topic.TopicID = id
			} else {
				topic.TopicID = [16]byte{0: 9, 15: 9}
			}
		}
		if head.IntOption("v", 6) < 6 {
			r.TopicNames = append(r.TopicNames, *topic.Topic)
		} else {
			r.Topics = append(r.Topics, topic)
		}
	}
	return r
}

func parseCreatePartitions(head *script.Command, lines block) kmsg.Request {
	r := kmsg.NewPtrCreatePartitionsRequest()
	r.ValidateOnly = head.Has("validate")
	for _, c := range lines {
		if c.Name == "topic" {
			topic := kmsg.NewCreatePartitionsRequestTopic()
			topic.Topic, topic.Count = resourceName(c), int32(c.IntOption("count", 0))
			r.Topics = append(r.Topics, topic)
			continue
		}
		assignment := kmsg.NewCreatePartitionsRequestTopicAssignment()
		assignment.Replicas = replicas(c, "to")
		topic := &r.Topics[len(r.Topics)-1]
		topic.Assignment = append(topic.Assignment, assignment)
	}
	return r
}

// resourceTypes maps command names to resource types. Other commands use the option "type".
var resourceTypes = map[string]kmsg.ConfigResourceType{"topic": 2, "broker": 4, "logger": 8,
	"metrics": 16, "group": 32}

func resourceType(c *script.Command) kmsg.ConfigResourceType {
	if kind, ok := resourceTypes[c.Name]; ok {
		return kind
	}
	return kmsg.ConfigResourceType(c.IntOption("type", 0))
}

func parseAlterConfigs(head *script.Command, lines block) kmsg.Request {
	r := kmsg.NewPtrAlterConfigsRequest()
	r.ValidateOnly = head.Has("validate")
	for _, c := range lines {
		if c.Name != "set" {
			resource := kmsg.NewAlterConfigsRequestResource()
			resource.ResourceType, resource.ResourceName = resourceType(c), resourceName(c)
			r.Resources = append(r.Resources, resource)
			continue
		}
		setting := kmsg.NewAlterConfigsRequestResourceConfig()
		setting.Name, setting.Value = parseSetting(c)
		resource := &r.Resources[len(r.Resources)-1]
		resource.Configs = append(resource.Configs, setting)
	}
	return r
}

func parseIncremental(head *script.Command, lines block) kmsg.Request {
	r := kmsg.NewPtrIncrementalAlterConfigsRequest()
	r.ValidateOnly = head.Has("validate")
	ops := map[string]kmsg.IncrementalAlterConfigOp{"set": 0, "delete": 1, "append": 2, "subtract": 3,
		"op7": 7}
	for _, c := range lines {
		op, isOp := ops[c.Name]
		if !isOp {
			resource := kmsg.NewIncrementalAlterConfigsRequestResource()
			resource.ResourceType, resource.ResourceName = resourceType(c), resourceName(c)
			r.Resources = append(r.Resources, resource)
			continue
		}
		setting := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		setting.Op = op
		setting.Name, setting.Value = parseSetting(c)
		resource := &r.Resources[len(r.Resources)-1]
		resource.Configs = append(resource.Configs, setting)
	}
	return r
}

func parseDescribeConfigs(head *script.Command, lines block) kmsg.Request {
	r := kmsg.NewPtrDescribeConfigsRequest()
	r.IncludeSynonyms = head.Has("synonyms")
	for _, c := range lines {
		resource := kmsg.NewDescribeConfigsRequestResource()
		resource.ResourceType, resource.ResourceName = resourceType(c), resourceName(c)
		if keys, ok := c.Lookup("keys"); ok {
			resource.ConfigNames = strings.Split(keys, ",")
		}
		r.Resources = append(r.Resources, resource)
	}
	return r
}

func parseDescribeTopicPartitions(head *script.Command) kmsg.Request {
	r := kmsg.NewPtrDescribeTopicPartitionsRequest()
	r.ResponsePartitionLimit = int32(head.IntOption("limit", 2000))
	if names, ok := head.Lookup("topics"); ok {
		for _, name := range strings.Split(names, ",") {
			topic := kmsg.NewDescribeTopicPartitionsRequestTopic()
			topic.Topic = name
			r.Topics = append(r.Topics, topic)
		}
	}
	if name, ok := head.Lookup("from"); ok {
		cursor := kmsg.NewDescribeTopicPartitionsRequestCursor()
		cursor.Topic, cursor.Partition = name, int32(head.IntOption("partition", 0))
		r.Cursor = &cursor
	}
	return r
}
