package image

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image/internal/tree"
	"odradek/core/metadata/record"
)

// topic returns the delta's mutable copy of a topic, which it creates on first use. It returns nil
// if the topic does not exist.
func (d *Delta) topic(id kafka.TopicID) *Topic {
	if topic, copied := d.topics[id]; copied {
		return topic
	}
	old, ok := tree.Get(d.next.topicsByID, id)
	if !ok {
		return nil
	}
	private := &Topic{old.Name, old.ID, old.Ancestry, slices.Clone(old.partitions)}
	d.topics[id] = private
	addKey(&d.touched, id)
	return private
}

// idOf returns the ID of the topic with the given name, as of the last applied record.
func (d *Delta) idOf(name string) (id kafka.TopicID, ok bool) {
	if id, ok := d.named[name]; ok {
		return id, true
	}
	old, ok := tree.Get(d.next.topics, name)
	if !ok {
		return id, false
	}
	if topic, copied := d.topics[old.ID]; copied && topic == nil {
		return id, false
	}
	return old.ID, true
}

func (d *Delta) addTopic(r *record.TopicRecord) error {
	if r.TopicID.IsZero() || r.Name == "" {
		return contradiction("invalid topic name %q or ID %s", r.Name, r.TopicID)
	}
	if other, taken := d.idOf(r.Name); taken {
		return contradiction("topic %s already exists with ID %s", r.Name, other)
	}
	if d.topic(r.TopicID) != nil {
		return contradiction("topic ID %s is already in use", r.TopicID)
	}
	d.topics[r.TopicID] = &Topic{Name: r.Name, ID: r.TopicID, Ancestry: r.Ancestry}
	d.named[r.Name] = r.TopicID
	addKey(&d.touched, r.TopicID)
	return nil
}

func (d *Delta) removeTopic(r *record.RemoveTopicRecord) error {
	topic := d.topic(r.TopicID)
	if topic == nil {
		return contradiction("cannot remove unknown topic %s", r.TopicID)
	}
	for _, p := range topic.partitions {
		d.next.countReplicas(p, -1)
	}
	d.topics[r.TopicID] = nil
	delete(d.named, topic.Name)
	if resource := TopicResource(topic.Name); len(d.next.Config(resource).entries) > 0 {
		d.replaceConfig(resource, &Config{})
	}
	return nil
}

// partitionIndexMax limits the partition index in a record, so that a corrupt record cannot cause a
// huge allocation. No Kafka topic has this many partitions.
const partitionIndexMax = 1 << 20

func (d *Delta) addPartition(r *record.PartitionRecord) error {
	topic := d.topic(r.TopicID)
	if topic == nil {
		return contradiction("partition %d of topic %s, which does not exist",
			r.PartitionID, r.TopicID)
	}
	if r.PartitionID < 0 || r.PartitionID > partitionIndexMax {
		return contradiction("invalid partition %d of topic %s", r.PartitionID, topic.Name)
	}
	for int(r.PartitionID) >= len(topic.partitions) {
		topic.partitions = append(topic.partitions, nil)
	}
	d.setPartition(topic, r.PartitionID, newPartition(r))
	return nil
}

func (d *Delta) changePartition(r *record.PartitionChangeRecord) error {
	topic := d.topic(r.TopicID)
	if topic == nil || topic.Partition(r.PartitionID) == nil {
		return contradiction("cannot change unknown partition %d of topic %s",
			r.PartitionID, r.TopicID)
	}
	d.setPartition(topic, r.PartitionID, topic.partitions[r.PartitionID].changed(r))
	return nil
}

func (d *Delta) setPartition(topic *Topic, index kafka.Partition, p *Partition) {
	old := topic.partitions[index]
	if old == nil || !slices.Equal(old.Replicas, p.Replicas) {
		d.next.countReplicas(old, -1)
		d.next.countReplicas(p, 1)
	}
	topic.partitions[index] = p
}

// clearELR empties the ELR and last known ELR of one topic's partitions, or of all partitions. The
// record is rare, so copying every affected topic is acceptable.
func (d *Delta) clearELR(r *record.ClearELRRecord) error {
	if r.TopicName != "" {
		id, ok := d.idOf(r.TopicName)
		if !ok {
			return contradiction("topic %s does not exist", r.TopicName)
		}
		d.clearTopicELR(id)
		return nil
	}
	if err := d.flushTopics(); err != nil {
		return err
	}
	for id := range tree.All(d.next.topicsByID) {
		d.clearTopicELR(id)
	}
	return nil
}

func (d *Delta) clearTopicELR(id kafka.TopicID) {
	topic := d.topic(id)
	for p, partition := range topic.partitions {
		if partition != nil && (partition.ELR != nil || partition.LastKnownELR != nil) {
			next := *partition
			next.ELR, next.LastKnownELR = nil, nil
			topic.partitions[p] = &next
		}
	}
}

func (d *Delta) setConfig(r *record.ConfigRecord) {
	resource := Resource{r.ResourceType, r.ResourceName}
	d.replaceConfig(resource, d.next.Config(resource).With(r.Name, r.Value))
}

func (d *Delta) replaceConfig(resource Resource, config *Config) {
	old := d.next.Config(resource)
	d.next.usage.countConfig(resource, old, -1)
	d.next.usage.countConfig(resource, config, 1)
	if resource.Type == record.TopicResource {
		d.next.tieredCount += config.tiered() - old.tiered()
	}
	if len(config.entries) == 0 {
		d.next.configs = tree.Delete(d.next.configs, resource)
	} else {
		d.next.configs = tree.Set(d.next.configs, resource, config)
	}
	addKey(&d.resources, resource)
}

func (d *Delta) setBroker(broker *Broker) {
	d.next.brokers = tree.Set(d.next.brokers, broker.ID, broker)
	addKey(&d.brokers, broker.ID)
}

// registered returns a broker, or an error unless it is registered with the given epoch.
func (d *Delta) registered(id kafka.BrokerID, epoch kafka.BrokerEpoch) (*Broker, error) {
	broker, ok := tree.Get(d.next.brokers, id)
	if !ok {
		return nil, contradiction("broker %d is not registered", id)
	}
	if broker.Epoch != epoch {
		return nil, contradiction("broker %d has epoch %d, not %d", id, broker.Epoch, epoch)
	}
	return broker, nil
}

func (d *Delta) unregister(r *record.UnregisterBrokerRecord) error {
	if _, err := d.registered(r.BrokerID, r.BrokerEpoch); err != nil {
		return err
	}
	d.next.brokers = tree.Delete(d.next.brokers, r.BrokerID)
	addKey(&d.brokers, r.BrokerID)
	return nil
}

func (d *Delta) changeBroker(r *record.BrokerRegistrationChangeRecord) error {
	broker, err := d.registered(r.BrokerID, r.BrokerEpoch)
	if err != nil {
		return err
	}
	d.setBroker(broker.changed(r))
	return nil
}

// fence converts a legacy FenceBrokerRecord or UnfenceBrokerRecord to a registration change.
func fence(id kafka.BrokerID, epoch kafka.BrokerEpoch,
	change record.Change) *record.BrokerRegistrationChangeRecord {
	return &record.BrokerRegistrationChangeRecord{BrokerID: id, BrokerEpoch: epoch, Fenced: change}
}

func (d *Delta) setFeature(r *record.FeatureLevelRecord) {
	if r.Level == 0 {
		d.next.features = tree.Delete(d.next.features, r.Name)
	} else {
		d.next.features = tree.Set(d.next.features, r.Name, r.Level)
	}
}

func (d *Delta) setNextProducerID(r *record.ProducerIDsRecord) error {
	if r.NextProducerID < d.next.nextProducerID {
		return contradiction("the next producer ID decreases from %d to %d",
			d.next.nextProducerID, r.NextProducerID)
	}
	d.next.nextProducerID = r.NextProducerID
	return nil
}

// addName indexes a topic by name. A name with a dot or an underscore is also added to
// i.collisions, which finds names that differ only in those two characters.
func (i *Image) addName(topic *Topic) {
	i.topics = tree.Set(i.topics, topic.Name, topic)
	if !hasCollisionChars(topic.Name) {
		return
	}
	unified := unifyCollisionChars(topic.Name)
	names, _ := tree.Get(i.collisions, unified)
	at, listed := slices.BinarySearch(names, topic.Name)
	if listed {
		return
	}
	i.collisions = tree.Set(i.collisions, unified, slices.Insert(slices.Clone(names), at, topic.Name))
}

func (i *Image) removeName(name string) {
	i.topics = tree.Delete(i.topics, name)
	if !hasCollisionChars(name) {
		return
	}
	unified := unifyCollisionChars(name)
	names, _ := tree.Get(i.collisions, unified)
	rest := slices.DeleteFunc(slices.Clone(names), func(other string) bool { return other == name })
	if len(rest) == 0 {
		i.collisions = tree.Delete(i.collisions, unified)
	} else {
		i.collisions = tree.Set(i.collisions, unified, rest)
	}
}
