package image

import (
	"cmp"
	"iter"

	"odradek/core/kafka"
	"odradek/core/metadata/image/internal/tree"
	"odradek/core/metadata/record"
)

// Image is a cluster's metadata as of one offset. It is immutable, and callers must not modify the
// values that its methods return.
type Image struct {
	provenance  Provenance
	features    tree.Tree[string, int16]
	brokers     tree.Tree[kafka.BrokerID, *Broker]
	controllers tree.Tree[kafka.BrokerID, *record.RegisterControllerRecord]
	// topics and topicsByID hold the same pointers.
	topics     tree.Tree[string, *Topic]
	topicsByID tree.Tree[kafka.TopicID, *Topic]
	// collisions indexes the topics whose names contain a dot or an underscore. The key is the name
	// with dots replaced by underscores, and the value lists the actual names in order.
	collisions tree.Tree[string, []string]
	configs    tree.Tree[Resource, *Config]
	access     tree.Tree[accessKey, record.Record]
	// nextProducerID is the first unallocated producer ID, or NoProducerID before the first
	// allocation.
	nextProducerID kafka.ProducerID
	partitionCount int
	// tieredCount is the number of topic configurations that enable tiered storage.
	tieredCount int
	quorum      Quorum
	acls        ACLs
	usage       Usage
	// replicas holds the number of replicas of each broker.
	replicas tree.Tree[kafka.BrokerID, int]
	// requesters holds the number of delegation tokens of each requester.
	requesters tree.Tree[string, int]
	// credentials is replaced whenever a credential or token changes. Only its address matters.
	credentials *byte
}

// Provenance identifies the last record that an image includes.
type Provenance struct {
	// LastOffset is the record's offset, or NoOffset for the empty image.
	LastOffset kafka.Offset
	// LeaderEpoch is the quorum epoch in which the record was written.
	LeaderEpoch kafka.LeaderEpoch
	// Timestamp is the timestamp of the record's batch.
	Timestamp kafka.Timestamp
}

// Empty returns the image of an empty metadata log.
func Empty() *Image {
	return &Image{
		provenance:     Provenance{kafka.NoOffset, kafka.NoLeaderEpoch, kafka.NoTimestamp},
		features:       tree.New[string, int16](cmp.Compare[string]),
		brokers:        tree.New[kafka.BrokerID, *Broker](cmp.Compare[kafka.BrokerID]),
		controllers:    tree.New[kafka.BrokerID, *record.RegisterControllerRecord](cmp.Compare),
		topics:         tree.New[string, *Topic](cmp.Compare[string]),
		topicsByID:     tree.New[kafka.TopicID, *Topic](kafka.TopicID.Compare),
		collisions:     tree.New[string, []string](cmp.Compare[string]),
		configs:        tree.New[Resource, *Config](Resource.Compare),
		access:         tree.New[accessKey, record.Record](accessKey.compare),
		nextProducerID: kafka.NoProducerID,
		acls:           newACLs(),
		replicas:       tree.New[kafka.BrokerID, int](cmp.Compare),
		requesters:     tree.New[string, int](cmp.Compare),
	}
}

// Provenance identifies the last record that the image includes.
func (i *Image) Provenance() Provenance { return i.provenance }

// Topic returns the topic with the given name, or nil.
func (i *Image) Topic(name string) *Topic {
	topic, _ := tree.Get(i.topics, name)
	return topic
}

// TopicByID returns the topic with the given ID, or nil.
func (i *Image) TopicByID(id kafka.TopicID) *Topic {
	topic, _ := tree.Get(i.topicsByID, id)
	return topic
}

// Topics yields all topics in name order.
func (i *Image) Topics() iter.Seq[*Topic] { return values(tree.All(i.topics)) }

// TopicsFrom yields the topics whose names are not less than first, in order.
func (i *Image) TopicsFrom(first string) iter.Seq[*Topic] {
	return values(tree.From(i.topics, first))
}

// TopicsByID yields all topics in ID order.
func (i *Image) TopicsByID() iter.Seq[*Topic] { return values(tree.All(i.topicsByID)) }

// TopicCount returns the number of topics.
func (i *Image) TopicCount() int { return tree.Len(i.topics) }

// PartitionCount returns the total number of partitions.
func (i *Image) PartitionCount() int { return i.partitionCount }

// TieredTopicCount returns, in constant time, the number of topics with remote.storage.enable=true.
func (i *Image) TieredTopicCount() int { return i.tieredCount }

// Partition returns a partition, or nil if it does not exist.
func (i *Image) Partition(of kafka.TopicPartition) *Partition {
	topic := i.TopicByID(of.Topic)
	if topic == nil {
		return nil
	}
	return topic.Partition(of.Partition)
}

// Colliding returns the first existing topic whose name equals the given one when dots and
// underscores are treated as the same character. Two such topics would have the same metric names.
func (i *Image) Colliding(name string) (other string, ok bool) {
	if !hasCollisionChars(name) {
		return "", false
	}
	names, _ := tree.Get(i.collisions, unifyCollisionChars(name))
	if len(names) == 0 {
		return "", false
	}
	return names[0], true
}

// Broker returns a registered broker, or nil.
func (i *Image) Broker(id kafka.BrokerID) *Broker {
	broker, _ := tree.Get(i.brokers, id)
	return broker
}

// Brokers yields all registered brokers in ID order.
func (i *Image) Brokers() iter.Seq[*Broker] { return values(tree.All(i.brokers)) }

// BrokerCount returns the number of registered brokers.
func (i *Image) BrokerCount() int { return tree.Len(i.brokers) }

// Controller returns the registration of a controller, or nil.
func (i *Image) Controller(id kafka.BrokerID) *record.RegisterControllerRecord {
	controller, _ := tree.Get(i.controllers, id)
	return controller
}

// Controllers yields all registered controllers in ID order.
func (i *Image) Controllers() iter.Seq[*record.RegisterControllerRecord] {
	return values(tree.All(i.controllers))
}

// Config returns a resource's configuration, which is empty if no key is set.
func (i *Image) Config(of Resource) *Config {
	if config, ok := tree.Get(i.configs, of); ok {
		return config
	}
	return &Config{}
}

// Configs yields all non-empty configurations in resource order.
func (i *Image) Configs() iter.Seq2[Resource, *Config] { return tree.All(i.configs) }

// Configured yields the resources of one type that have a configuration, in name order.
func (i *Image) Configured(kind record.ResourceType) iter.Seq[Resource] {
	return func(yield func(Resource) bool) {
		for resource := range tree.From(i.configs, Resource{Type: kind}) {
			if resource.Type != kind || !yield(resource) {
				return
			}
		}
	}
}

// Feature returns a feature's finalized level, and reports whether it has one.
func (i *Image) Feature(name string) (level int16, ok bool) { return tree.Get(i.features, name) }

// Features yields all finalized features and their levels in name order.
func (i *Image) Features() iter.Seq2[string, int16] { return tree.All(i.features) }

// NextProducerID returns the first unallocated producer ID.
func (i *Image) NextProducerID() kafka.ProducerID { return max(i.nextProducerID, 0) }

func values[K, V any](pairs iter.Seq2[K, V]) iter.Seq[V] {
	return func(yield func(V) bool) {
		for _, value := range pairs {
			if !yield(value) {
				return
			}
		}
	}
}

// SharesSettings reports, in constant time, whether two images are known to have the same
// configurations and features. False means that they may differ.
func (i *Image) SharesSettings(other *Image) bool {
	return tree.Same(i.configs, other.configs) && tree.Same(i.features, other.features)
}
