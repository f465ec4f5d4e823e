package controller

import (
	"cmp"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/ancestry"
	"odradek/core/protocol/statetopic"
	"odradek/core/remote"
)

// CreateTopics handles a CreateTopics request, versions 2 to 7.
//
// Each topic is created or fails with INVALID_TOPIC_EXCEPTION, TOPIC_ALREADY_EXISTS,
// INVALID_PARTITIONS, INVALID_REPLICATION_FACTOR, INVALID_REPLICA_ASSIGNMENT, INVALID_CONFIG,
// INVALID_REQUEST or POLICY_VIOLATION. With validate_only the response is the same, but there are
// no records. Results are in request order, except that a duplicate topic has one result at the
// end, as in Kafka.
//   - v4: -1 partitions or replicas selects the default (KIP-464).
//   - v5: the response has the topic's size and configuration (KIP-525).
//   - v6: a topic may fail with THROTTLING_QUOTA_EXCEEDED; see MutationQuota.
//   - v7: the response has the topic ID (KIP-516).
//
// Names are checked for collisions only against existing topics. As in Kafka, one request can
// create both a.b and a_b. A topic with a remote.Adoption is restored; see restore.go.
//
// Each topic produces a TopicRecord, then its ConfigRecords, then its PartitionRecords.
func CreateTopics(v View, _ *kafka.Caller,
	request *kmsg.CreateTopicsRequest) ([]record.Record, *kmsg.CreateTopicsResponse) {
	response := request.ResponseKind().(*kmsg.CreateTopicsResponse)
	c := topicCreation{view: v, version: request.Version,
		placer: newPlacer(v)}
	names := newNames(len(request.Topics))
	for i := range request.Topics {
		names.add(request.Topics[i].Topic)
	}
	tooMany := c.checkSize(request)
	size := recordsSize{extra: extraPartitions(request)}
	for i := range request.Topics {
		topic := &request.Topics[i]
		if names.isDuplicate(topic.Topic) {
			continue
		}
		result := kmsg.NewCreateTopicsResponseTopic()
		problem := tooMany
		if problem == nil {
			problem = c.create(topic, &result)
			tooMany = size.check(c.records)
		}
		response.Topics = append(response.Topics, creationResult(result, topic.Topic, problem))
	}
	if problem := size.check(c.records); problem != nil {
		// Also reject the topics that were accepted before the limit was reached.
		for i, topic := range response.Topics {
			response.Topics[i] = creationResult(topic, topic.Topic, problem)
		}
		c.records = nil
	}
	for _, name := range names.duplicates() {
		response.Topics = append(response.Topics, creationResult(kmsg.NewCreateTopicsResponseTopic(),
			name, faultf(kafka.ErrInvalidRequest, "Duplicate topic name.")))
	}
	if request.ValidateOnly {
		return nil, response
	}
	return v.withEndedTopics(v.withoutLosses(c.records)), response
}

// creationResult completes a topic's result. A failed result has only the name and the error.
func creationResult(result kmsg.CreateTopicsResponseTopic, name string,
	problem *fault) kmsg.CreateTopicsResponseTopic {
	if problem != nil {
		result = kmsg.NewCreateTopicsResponseTopic()
		result.Configs = []kmsg.CreateTopicsResponseTopicConfig{} // empty, not null
	}
	result.Topic = name
	result.ErrorCode, result.ErrorMessage = problem.fields()
	return result
}

// topicCreation is the state of one CreateTopics request.
type topicCreation struct {
	view    View
	version int16
	placer  *placer
	records []record.Record
	// partitions counts the partitions that the request has created so far.
	partitions int
	// nextProducerID is the next producer ID after the topics that it has restored, or 0.
	nextProducerID kafka.ProducerID
}

// checkSize rejects a request that creates too many partitions.
func (c *topicCreation) checkSize(request *kmsg.CreateTopicsRequest) *fault {
	var partitions int64
	for i := range request.Topics {
		topic := &request.Topics[i]
		switch {
		case len(topic.ReplicaAssignment) > 0:
			partitions += int64(len(topic.ReplicaAssignment))
		case topic.NumPartitions > 0:
			partitions += int64(topic.NumPartitions)
		default:
			partitions += c.view.setting(config.NumPartitions)
		}
	}
	if partitions > int64(partitionsPerRequestMax+extraPartitions(request)) {
		return faultf(kafka.ErrPolicyViolation,
			"Excessively large number of partitions per request.")
	}
	return nil
}

// create validates one topic and adds its records.
func (c *topicCreation) create(topic *kmsg.CreateTopicsRequestTopic,
	result *kmsg.CreateTopicsResponseTopic) *fault {
	if cluster, present := remote.ReadAnnouncement(topic); present {
		return c.announce(cluster)
	}
	replaced := c.replaced(topic)
	if problem := c.checkName(topic.Topic); problem != nil && replaced == nil {
		return problem
	}
	succession, problem := c.succession(topic)
	if problem != nil {
		return problem
	}
	overrides, problem := c.configs(topic)
	if problem != nil {
		return problem
	}
	adoption, problem := c.adoption(topic, overrides)
	if problem != nil {
		return problem
	}
	assignments, problem := c.assign(topic)
	if problem != nil {
		return problem
	}
	existing := c.view.Image.PartitionCount() + c.partitions
	if existing+len(assignments) > partitionsMax { //sim:unreached requires 190,000 partitions
		return faultf(kafka.ErrPolicyViolation, "The cluster has %d partitions; adding %d would exceed"+
			" the limit of %d.", existing, len(assignments), partitionsMax)
	}
	if !IsInternal(topic.Topic) { // internal topics do not count against the client's quota
		if problem := c.view.Mutations.charge(len(assignments)); problem != nil {
			return problem
		}
	}
	c.partitions += len(assignments)
	id := cmp.Or(succession.ID, newTopicID(c.view.Image, c.view.Random))
	if adoption != nil {
		id = adoption.ID
	}
	if replaced != nil {
		c.records = append(c.records, &record.RemoveTopicRecord{TopicID: replaced.ID})
	}
	c.records = append(c.records, &record.TopicRecord{Name: topic.Topic, TopicID: id,
		Ancestry: string(ancestry.EncodeAncestors(succession.Ancestors))})
	for _, entry := range overrides.Entries() {
		c.records = append(c.records, &record.ConfigRecord{ResourceType: record.TopicResource,
			ResourceName: topic.Topic, Name: entry.Name, Value: &entry.Value})
	}
	for p, replicas := range assignments {
		c.records = append(c.records, newPartition(c.view, id, kafka.Partition(p), replicas,
			initialISR(c.view.Image, replicas)))
	}
	if adoption != nil {
		c.adopt(adoption, c.records[len(c.records)-len(assignments):])
	}
	result.TopicID = id
	result.NumPartitions = int32(len(assignments))
	result.ReplicationFactor = int16(len(assignments[0]))
	if c.version >= 5 {
		result.Configs = c.describe(overrides, len(assignments[0]))
	}
	return nil
}

func (c *topicCreation) checkName(name string) *fault {
	if name == kafka.MetadataTopic {
		return faultf(kafka.ErrInvalidRequest, "Creation of internal topic %s is prohibited.", name)
	}
	if problem := CheckTopicName(name); problem != "" {
		return faultf(kafka.ErrInvalidTopicException, "%s", problem)
	}
	// Check for existence first: Colliding would also match an existing topic of the same name, and
	// give a less specific error.
	if c.view.Image.Topic(name) != nil {
		return faultf(kafka.ErrTopicAlreadyExists, "Topic '%s' already exists.", name)
	}
	if other, ok := c.view.Image.Colliding(name); ok {
		return faultf(kafka.ErrInvalidTopicException,
			"Topic '%s' collides with existing topic: %s", name, other)
	}
	return nil
}

// configs validates and returns the topic's configuration overrides.
func (c *topicCreation) configs(topic *kmsg.CreateTopicsRequestTopic) (*image.Config, *fault) {
	var nulls []string
	overrides := &image.Config{}
	if kind := statetopic.Marked(topic); kind != "" {
		overrides = overrides.With(statetopic.Setting, new(string(kind)))
	}
	for _, setting := range topic.Configs {
		if setting.Value == nil {
			nulls = append(nulls, setting.Name)
			continue
		}
		if len(overrides.Entries()) < settingsMax {
			overrides = overrides.With(setting.Name, setting.Value)
		}
	}
	if len(nulls) > 0 {
		return nil, faultf(kafka.ErrInvalidConfig, "Null value not supported for topic configs: %s",
			strings.Join(nulls, ","))
	}
	return overrides, c.view.checkTopicConfig(topic.Topic, overrides)
}

// assign returns the replicas of each partition, the preferred leader first.
func (c *topicCreation) assign(topic *kmsg.CreateTopicsRequestTopic) ([][]kafka.BrokerID, *fault) {
	partitions, factor := topic.NumPartitions, topic.ReplicationFactor
	switch {
	case len(topic.ReplicaAssignment) > 0:
		return c.assignManually(topic)
	case factor < -1 || factor == 0:
		return nil, faultf(kafka.ErrInvalidReplicationFactor,
			"Replication factor must be larger than 0, or -1 to use the default value.")
	case partitions < -1 || partitions == 0:
		return nil, faultf(kafka.ErrInvalidPartitions,
			"Number of partitions was set to an invalid non-positive value.")
	}
	if partitions == -1 {
		partitions = int32(c.view.setting(config.NumPartitions))
	}
	if factor == -1 {
		factor = c.view.replicationFactor(config.DefaultReplication, 1)
	}
	return c.assignByPlacer(int(partitions), int(factor))
}

func (c *topicCreation) assignByPlacer(partitions, factor int) ([][]kafka.BrokerID, *fault) {
	if problem := c.placer.check(factor); problem != nil {
		return nil, faultf(problem.code, "Unable to replicate the partition %d time(s): %s",
			factor, *problem.message)
	}
	return c.placer.place(nil, partitions, factor), nil
}

// assignManually validates and returns the request's explicit replica assignment.
func (c *topicCreation) assignManually(
	topic *kmsg.CreateTopicsRequestTopic) ([][]kafka.BrokerID, *fault) {
	if topic.ReplicationFactor != -1 {
		return nil, faultf(kafka.ErrInvalidRequest, "A manual partition assignment was specified,"+
			" but replication factor was not set to -1.")
	}
	if topic.NumPartitions != -1 {
		return nil, faultf(kafka.ErrInvalidRequest, "A manual partition assignment was specified,"+
			" but numPartitions was not set to -1.")
	}
	// given is only indexed, never iterated, so the map's order cannot affect the result.
	given := make(map[int32][]kafka.BrokerID, len(topic.ReplicaAssignment))
	factor := 0
	for _, assignment := range topic.ReplicaAssignment {
		if _, twice := given[assignment.Partition]; twice {
			return nil, faultf(kafka.ErrInvalidReplicaAssignment,
				"Found multiple manual partition assignments for partition %d", assignment.Partition)
		}
		replicas := brokerIDs(assignment.Replicas)
		if problem := c.view.checkAssignment(replicas, factor); problem != nil {
			return nil, problem
		}
		if len(initialISR(c.view.Image, replicas)) == 0 {
			return nil, faultf(kafka.ErrInvalidReplicaAssignment, "All brokers specified in the manual"+
				" partition assignment for partition %d are fenced or in controlled shutdown.",
				assignment.Partition)
		}
		factor = len(replicas)
		given[assignment.Partition] = replicas
	}
	assignments := make([][]kafka.BrokerID, len(given))
	for p := range assignments {
		replicas, ok := given[int32(p)]
		if !ok {
			return nil, faultf(kafka.ErrInvalidReplicaAssignment,
				"partitions should be a consecutive 0-based integer sequence")
		}
		assignments[p] = replicas
	}
	return assignments, nil
}

func brokerIDs(raw []int32) []kafka.BrokerID {
	ids := make([]kafka.BrokerID, len(raw))
	for i, id := range raw {
		ids[i] = kafka.BrokerID(id)
	}
	return ids
}

// describe returns the new topic's full configuration for a v5 response.
func (c *topicCreation) describe(overrides *image.Config,
	replicationFactor int) []kmsg.CreateTopicsResponseTopicConfig {
	var configs []kmsg.CreateTopicsResponseTopicConfig
	layers := c.view.Layers()
	definitions := config.Topics()
	for i := range definitions {
		if !definitions[i].Listed(overrides) {
			continue
		}
		set := effectiveTopicSetting(layers, overrides, &definitions[i])
		if set.Name == config.MinInsyncReplicas {
			set.Value = cmp.Or(defaultMinISR(layers, overrides, replicationFactor), set.Value)
		}
		entry := kmsg.NewCreateTopicsResponseTopicConfig()
		entry.Name = definitions[i].Name
		entry.Value = &set.Value
		entry.Source = int8(set.Source)
		configs = append(configs, entry)
	}
	return configs
}
