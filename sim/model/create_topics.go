package model

import (
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/config"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Limits on the partitions that one request creates and on the metadata records that it writes.
// Each topic, setting and partition takes one record.
const (
	partitionsPerRequestMax = 10_000
	recordsPerRequestMax    = 10_000
)

// createTopics creates or rejects each topic independently:
//   - A request with too many partitions or metadata records fails entirely. Duplicated topics
//     fail.
//   - The name is validated first, then the settings, then the partitions and replicas.
//   - A validate-only request gets the same response as a real one.
//
// From version 5 the response has the partition count and all settings, and from version 7 the
// topic ID.
func (k *Kafka) createTopics(x *Exchange, q *kmsg.CreateTopicsRequest) kmsg.Response {
	response := kmsg.NewPtrCreateTopicsResponse()
	var names []string
	for _, requested := range q.Topics {
		names = append(names, requested.Topic)
	}
	twice := repeated(names)
	tooMany := k.validateSize(q)
	var created []*Topic
	for i := range q.Topics {
		requested := &q.Topics[i]
		if slices.Contains(twice, requested.Topic) {
			continue
		}
		t, err := (*Topic)(nil), tooMany
		if err == nil {
			t, err = k.newTopic(requested)
		}
		if err != nil {
			response.Topics = append(response.Topics, createTopicError(requested.Topic, err))
			continue
		}
		one := kmsg.NewCreateTopicsResponseTopic()
		one.Topic, one.TopicID = t.Name, k.idOfNew(x, t)
		one.NumPartitions, one.ReplicationFactor = int32(len(t.Partitions)), 1
		one.Configs = k.settingsOfNew(t)
		response.Topics = append(response.Topics, one)
		created = append(created, t)
	}
	if recordsOf(created) > recordsPerRequestMax {
		created = nil
		for i := range response.Topics {
			response.Topics[i] = createTopicError(response.Topics[i].Topic, errorf(kafka.ErrPolicyViolation,
				"Unable to perform excessively large batch operation."))
		}
	}
	for _, name := range twice {
		response.Topics = append(response.Topics,
			createTopicError(name, errorf(kafka.ErrInvalidRequest, "Duplicate topic name.")))
	}
	if !q.ValidateOnly {
		k.Topics = append(k.Topics, created...)
	}
	return response
}

// recordsOf returns the number of metadata records needed to create topics.
func recordsOf(topics []*Topic) (count int) {
	for _, t := range topics {
		count += 1 + len(t.Settings) + len(t.Partitions)
	}
	return count
}

func createTopicError(name string, err *apiError) kmsg.CreateTopicsResponseTopic {
	one := kmsg.NewCreateTopicsResponseTopic()
	one.Topic = name
	one.ErrorCode, one.ErrorMessage = err.fields()
	one.NumPartitions, one.ReplicationFactor = -1, -1
	one.Configs = []kmsg.CreateTopicsResponseTopicConfig{} // empty, not null
	return one
}

// validateSize rejects a request that would create too many partitions.
func (k *Kafka) validateSize(q *kmsg.CreateTopicsRequest) *apiError {
	partitions := int64(0)
	for i := range q.Topics {
		switch requested := &q.Topics[i]; {
		case len(requested.ReplicaAssignment) > 0:
			partitions += int64(len(requested.ReplicaAssignment))
		case requested.NumPartitions > 0:
			partitions += int64(requested.NumPartitions)
		default:
			partitions += k.Broker.number(config.NumPartitions)
		}
	}
	if partitions > partitionsPerRequestMax {
		return errorf(kafka.ErrPolicyViolation, "Excessively large number of partitions per request.")
	}
	return nil
}

// idOfNew returns the ID that the broker generated for a new topic.
func (k *Kafka) idOfNew(x *Exchange, t *Topic) kafka.TopicID {
	if seen, ok := x.Seen.(*kmsg.CreateTopicsResponse); ok && seen.Version >= 7 {
		for i := range seen.Topics {
			if one := &seen.Topics[i]; one.Topic == t.Name && one.ErrorCode == int16(kafka.None) {
				return k.learnID(t, seen.Topics[i].TopicID)
			}
		}
	}
	return t.ID
}

// newTopic validates a requested topic and builds it.
func (k *Kafka) newTopic(requested *kmsg.CreateTopicsRequestTopic) (*Topic, *apiError) {
	t := &Topic{Name: requested.Topic}
	if err := k.validateNewName(t.Name); err != nil {
		return nil, err
	}
	var nulls []string
	for _, s := range requested.Configs {
		if s.Value == nil {
			nulls = append(nulls, s.Name)
			continue
		}
		t.Settings = with(t.Settings, s.Name, *s.Value)
	}
	if len(nulls) > 0 {
		return nil, errorf(kafka.ErrInvalidConfig, "Null value not supported for topic configs: %s",
			strings.Join(nulls, ","))
	}
	if err := k.validateSettings(t); err != nil {
		return nil, err
	}
	if len(requested.ReplicaAssignment) > 0 {
		t.grow(len(requested.ReplicaAssignment))
		return t, k.validateAssignment(requested)
	}
	count, factor := int64(requested.NumPartitions), int64(requested.ReplicationFactor)
	switch {
	case factor < -1 || factor == 0:
		return nil, errorf(kafka.ErrInvalidReplicationFactor,
			"Replication factor must be larger than 0, or -1 to use the default value.")
	case count < -1 || count == 0:
		return nil, errorf(kafka.ErrInvalidPartitions,
			"Number of partitions was set to an invalid non-positive value.")
	}
	if count == -1 {
		count = k.Broker.number(config.NumPartitions)
	}
	if factor == -1 {
		factor = k.Broker.number(config.DefaultReplication)
	}
	if factor > 1 {
		return nil, errorf(kafka.ErrInvalidReplicationFactor, "Unable to replicate the partition %d "+
			"time(s): The target replication factor of %d cannot be reached because only 1 broker(s) "+
			"are registered or some brokers have all their log directories cordoned.", factor, factor)
	}
	t.grow(int(count))
	return t, nil
}

// validateNewName rejects a name that is invalid, taken, or differs from an existing one only in
// dots and underscores, which collide in metric names.
func (k *Kafka) validateNewName(name string) *apiError {
	if name == kafka.MetadataTopic {
		return errorf(kafka.ErrInvalidRequest, "Creation of internal topic %s is prohibited.", name)
	}
	if err := validateName(name); err != nil {
		return err
	}
	if k.topic(name) != nil {
		return errorf(kafka.ErrTopicAlreadyExists, "Topic '%s' already exists.", name)
	}
	plain := func(name string) string { return strings.ReplaceAll(name, ".", "_") }
	for _, other := range k.topicsByName() {
		if plain(other.Name) == plain(name) {
			return errorf(kafka.ErrInvalidTopicException, "Topic '%s' collides with existing topic: %s",
				name, other.Name)
		}
	}
	return nil
}

// validateAssignment checks a manual replica assignment.
func (k *Kafka) validateAssignment(requested *kmsg.CreateTopicsRequestTopic) *apiError {
	const code = kafka.ErrInvalidReplicaAssignment
	if requested.ReplicationFactor != -1 {
		return errorf(kafka.ErrInvalidRequest, "A manual partition assignment was specified, but "+
			"replication factor was not set to -1.")
	}
	if requested.NumPartitions != -1 {
		return errorf(kafka.ErrInvalidRequest, "A manual partition assignment was specified, but "+
			"numPartitions was not set to -1.")
	}
	var given []int32
	for _, a := range requested.ReplicaAssignment {
		if slices.Contains(given, a.Partition) {
			return errorf(code, "Found multiple manual partition assignments for partition %d",
				a.Partition)
		}
		given = append(given, a.Partition)
		if err := k.validateReplicas(a.Replicas); err != nil {
			return err
		}
	}
	for i := range given {
		if !slices.Contains(given, int32(i)) {
			return errorf(code, "partitions should be a consecutive 0-based integer sequence")
		}
	}
	return nil
}

// validateReplicas requires exactly one replica, on the only broker.
func (k *Kafka) validateReplicas(replicas []int32) *apiError {
	const code = kafka.ErrInvalidReplicaAssignment
	const including = "The manual partition assignment includes "
	if len(replicas) == 0 {
		return errorf(code, including+"an empty replica list.")
	}
	sorted := slices.Sorted(slices.Values(replicas))
	for i, id := range sorted {
		if id != int32(k.Broker.ID) {
			return errorf(code, including+"broker %d, but no such broker is registered.", id)
		}
		if i > 0 {
			return errorf(code, including+"the broker %d more than once.", id)
		}
	}
	return nil
}

// settingsOfNew returns all settings of a new topic. Overrides are returned as written.
func (k *Kafka) settingsOfNew(t *Topic) []kmsg.CreateTopicsResponseTopicConfig {
	var all []kmsg.CreateTopicsResponseTopicConfig
	definitions := config.Topics()
	for i := range definitions {
		if _, set := valueIn(t.Settings, definitions[i].Name); definitions[i].Extension && !set {
			continue
		}
		one := kmsg.NewCreateTopicsResponseTopicConfig()
		one.Name = definitions[i].Name
		value, source := k.Value(t, one.Name), k.source(t, &definitions[i])
		if own, ok := valueIn(t.Settings, one.Name); ok {
			value = own
		}
		one.Value, one.Source = &value, int8(source)
		all = append(all, one)
	}
	return all
}
