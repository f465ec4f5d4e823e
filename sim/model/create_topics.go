package model

import (
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/config"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// partitionsPerRequestMax is how many partitions one request can make, recordsPerRequestMax how
// many records it can write to the metadata log: one for each topic, setting and partition.
const (
	partitionsPerRequestMax = 10_000
	recordsPerRequestMax    = 10_000
)

// createTopics makes each topic, or refuses it with a reason, on its own:
//
//   - a request for too many partitions, or for too much in all, is refused as a whole, and a topic
//     that is named twice;
//   - then the name is looked at, the settings, and at last the partitions and their replicas;
//   - what is validated only is answered as if it had been made.
//
// From version 5 on the answer has the topic's size and all of its settings, from 7 on its id.
func (k *Kafka) createTopics(x *Exchange, q *kmsg.CreateTopicsRequest) kmsg.Response {
	answer := kmsg.NewPtrCreateTopicsResponse()
	var names []string
	for _, asked := range q.Topics {
		names = append(names, asked.Topic)
	}
	twice := repeated(names)
	tooMany := k.refuseSize(q)
	var made []*Topic
	for i := range q.Topics {
		asked := &q.Topics[i]
		if slices.Contains(twice, asked.Topic) {
			continue
		}
		t, why := (*Topic)(nil), tooMany
		if why == nil {
			t, why = k.newTopic(asked)
		}
		if why != nil {
			answer.Topics = append(answer.Topics, notMade(asked.Topic, why))
			continue
		}
		one := kmsg.NewCreateTopicsResponseTopic()
		one.Topic, one.TopicID = t.Name, k.idOfNew(x, t)
		one.NumPartitions, one.ReplicationFactor = int32(len(t.Partitions)), 1
		one.Configs = k.settingsOfNew(t)
		answer.Topics = append(answer.Topics, one)
		made = append(made, t)
	}
	if recordsOf(made) > recordsPerRequestMax {
		made = nil
		for i := range answer.Topics {
			answer.Topics[i] = notMade(answer.Topics[i].Topic, refuse(kafka.ErrPolicyViolation,
				"Unable to perform excessively large batch operation."))
		}
	}
	for _, name := range twice {
		answer.Topics = append(answer.Topics,
			notMade(name, refuse(kafka.ErrInvalidRequest, "Duplicate topic name.")))
	}
	if !q.ValidateOnly {
		k.Topics = append(k.Topics, made...)
	}
	return answer
}

// recordsOf is how many records it takes to make topics.
func recordsOf(topics []*Topic) (count int) {
	for _, t := range topics {
		count += 1 + len(t.Settings) + len(t.Partitions)
	}
	return count
}

// notMade is the answer about a topic that was refused.
func notMade(name string, why *refusal) kmsg.CreateTopicsResponseTopic {
	one := kmsg.NewCreateTopicsResponseTopic()
	one.Topic = name
	one.ErrorCode, one.ErrorMessage = why.answer()
	one.NumPartitions, one.ReplicationFactor = -1, -1
	one.Configs = []kmsg.CreateTopicsResponseTopicConfig{} // empty, and null is another thing
	return one
}

// refuseSize refuses a request that would make too many partitions.
func (k *Kafka) refuseSize(q *kmsg.CreateTopicsRequest) *refusal {
	partitions := int64(0)
	for i := range q.Topics {
		switch asked := &q.Topics[i]; {
		case len(asked.ReplicaAssignment) > 0:
			partitions += int64(len(asked.ReplicaAssignment))
		case asked.NumPartitions > 0:
			partitions += int64(asked.NumPartitions)
		default:
			partitions += k.Broker.number(config.NumPartitions)
		}
	}
	if partitions > partitionsPerRequestMax {
		return refuse(kafka.ErrPolicyViolation, "Excessively large number of partitions per request.")
	}
	return nil
}

// idOfNew is the id that the broker has drawn for a topic.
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

// newTopic is a topic as it was asked for, or why there can be none.
func (k *Kafka) newTopic(asked *kmsg.CreateTopicsRequestTopic) (*Topic, *refusal) {
	t := &Topic{Name: asked.Topic}
	if why := k.refuseNewName(t.Name); why != nil {
		return nil, why
	}
	var nulls []string
	for _, s := range asked.Configs {
		if s.Value == nil {
			nulls = append(nulls, s.Name)
			continue
		}
		t.Settings = with(t.Settings, s.Name, *s.Value)
	}
	if len(nulls) > 0 {
		return nil, refuse(kafka.ErrInvalidConfig, "Null value not supported for topic configs: %s",
			strings.Join(nulls, ","))
	}
	if why := k.refuseSettings(t); why != nil {
		return nil, why
	}
	if len(asked.ReplicaAssignment) > 0 {
		t.grow(len(asked.ReplicaAssignment))
		return t, k.refuseAssignment(asked)
	}
	count, factor := int64(asked.NumPartitions), int64(asked.ReplicationFactor)
	switch {
	case factor < -1 || factor == 0:
		return nil, refuse(kafka.ErrInvalidReplicationFactor,
			"Replication factor must be larger than 0, or -1 to use the default value.")
	case count < -1 || count == 0:
		return nil, refuse(kafka.ErrInvalidPartitions,
			"Number of partitions was set to an invalid non-positive value.")
	}
	if count == -1 {
		count = k.Broker.number(config.NumPartitions)
	}
	if factor == -1 {
		factor = k.Broker.number(config.DefaultReplication)
	}
	if factor > 1 {
		return nil, refuse(kafka.ErrInvalidReplicationFactor, "Unable to replicate the partition %d "+
			"time(s): The target replication factor of %d cannot be reached because only 1 broker(s) "+
			"are registered or some brokers have all their log directories cordoned.", factor, factor)
	}
	t.grow(int(count))
	return t, nil
}

// refuseNewName refuses the name of a new topic: one that no topic can have, or that is taken, or
// that differs from a taken one in dots and underscores only, since the names of metrics have none.
func (k *Kafka) refuseNewName(name string) *refusal {
	if name == kafka.MetadataTopic {
		return refuse(kafka.ErrInvalidRequest, "Creation of internal topic %s is prohibited.", name)
	}
	if why := refuseName(name); why != nil {
		return why
	}
	if k.topic(name) != nil {
		return refuse(kafka.ErrTopicAlreadyExists, "Topic '%s' already exists.", name)
	}
	plain := func(name string) string { return strings.ReplaceAll(name, ".", "_") }
	for _, other := range k.topicsByName() {
		if plain(other.Name) == plain(name) {
			return refuse(kafka.ErrInvalidTopicException, "Topic '%s' collides with existing topic: %s",
				name, other.Name)
		}
	}
	return nil
}

// refuseAssignment refuses replicas that the client has chosen itself.
func (k *Kafka) refuseAssignment(asked *kmsg.CreateTopicsRequestTopic) *refusal {
	const code = kafka.ErrInvalidReplicaAssignment
	if asked.ReplicationFactor != -1 {
		return refuse(kafka.ErrInvalidRequest, "A manual partition assignment was specified, but "+
			"replication factor was not set to -1.")
	}
	if asked.NumPartitions != -1 {
		return refuse(kafka.ErrInvalidRequest, "A manual partition assignment was specified, but "+
			"numPartitions was not set to -1.")
	}
	var given []int32
	for _, a := range asked.ReplicaAssignment {
		if slices.Contains(given, a.Partition) {
			return refuse(code, "Found multiple manual partition assignments for partition %d",
				a.Partition)
		}
		given = append(given, a.Partition)
		if why := k.refuseReplicas(a.Replicas); why != nil {
			return why
		}
	}
	for i := range given {
		if !slices.Contains(given, int32(i)) {
			return refuse(code, "partitions should be a consecutive 0-based integer sequence")
		}
	}
	return nil
}

// refuseReplicas refuses any replicas but one on the broker that there is.
func (k *Kafka) refuseReplicas(replicas []int32) *refusal {
	const code = kafka.ErrInvalidReplicaAssignment
	const including = "The manual partition assignment includes "
	if len(replicas) == 0 {
		return refuse(code, including+"an empty replica list.")
	}
	sorted := slices.Sorted(slices.Values(replicas))
	for i, id := range sorted {
		if id != int32(k.Broker.ID) {
			return refuse(code, including+"broker %d, but no such broker is registered.", id)
		}
		if i > 0 {
			return refuse(code, including+"the broker %d more than once.", id)
		}
	}
	return nil
}

// settingsOfNew are all settings that a new topic has: those that were set for it as they were
// written.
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
