package image

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/metadata/image/internal/tree"
	"odradek/core/metadata/record"
)

// Apply and Finish return these errors if the metadata log is corrupt or was written by
// incompatible software. The node must not continue to use the log.
var (
	// ErrContradiction means that a record is inconsistent with earlier records.
	ErrContradiction = errors.New("metadata record conflicts with earlier records")
	// ErrUnknown means that the image does not support the record's type.
	ErrUnknown = errors.New("unsupported metadata record type")
)

// Delta applies records on top of an image. It has a single owner and must not be used after
// Finish.
type Delta struct {
	base *Image
	// next is base with all changes applied, except the topic changes that are still held in the
	// topics map.
	next Image
	// topics holds mutable copies of the changed topics until flushTopics stores them in next. A nil
	// value marks a deleted topic.
	topics map[kafka.TopicID]*Topic
	// named maps name to ID for the topics that were created since the last flushTopics.
	named map[string]kafka.TopicID
	// touched, resources and brokers collect the changed topics, configuration resources and brokers,
	// from which Finish builds Changes.
	touched   keySet[kafka.TopicID]
	resources keySet[Resource]
	brokers   keySet[kafka.BrokerID]
	// saved is the state to restore if the open metadata transaction aborts, or nil if none is open.
	saved *Delta
}

// Begin returns an empty delta on top of the image.
func (i *Image) Begin() *Delta {
	return &Delta{base: i, next: *i,
		topics: map[kafka.TopicID]*Topic{}, named: map[string]kafka.TopicID{}}
}

// InTransaction reports whether a metadata transaction is open. Finish must not be called then,
// because a transaction's records take effect atomically.
func (d *Delta) InTransaction() bool { return d.saved != nil }

// Features yields the finalized feature levels as of the last applied record.
func (d *Delta) Features() iter.Seq2[string, int16] { return d.next.Features() }

// Apply applies one record. After an error the delta must be discarded.
func (d *Delta) Apply(entry record.Record) error {
	var err error
	switch r := entry.(type) {
	case *record.NoOpRecord, *record.ZkMigrationStateRecord:
	case *record.TopicRecord:
		err = d.addTopic(r)
	case *record.RemoveTopicRecord:
		err = d.removeTopic(r)
	case *record.PartitionRecord:
		err = d.addPartition(r)
	case *record.PartitionChangeRecord:
		err = d.changePartition(r)
	case *record.ClearELRRecord:
		err = d.clearELR(r)
	case *record.ConfigRecord:
		d.setConfig(r)
	case *record.RegisterBrokerRecord:
		d.setBroker(newBroker(r))
	case *record.UnregisterBrokerRecord:
		err = d.unregister(r)
	case *record.BrokerRegistrationChangeRecord:
		err = d.changeBroker(r)
	case *record.FenceBrokerRecord:
		err = d.changeBroker(fence(r.BrokerID, r.BrokerEpoch, record.Set))
	case *record.UnfenceBrokerRecord:
		err = d.changeBroker(fence(r.BrokerID, r.BrokerEpoch, record.Clear))
	case *record.RegisterControllerRecord:
		d.next.controllers = tree.Set(d.next.controllers, r.ControllerID, r)
	case *record.UnregisterControllerRecord:
		d.next.controllers = tree.Delete(d.next.controllers, r.ControllerID)
	case *record.FeatureLevelRecord:
		d.setFeature(r)
	case *record.ProducerIDsRecord:
		err = d.setNextProducerID(r)
	case *record.BeginTransactionRecord:
		err = d.begin()
	case *record.EndTransactionRecord:
		err = d.end()
	case *record.AbortTransactionRecord:
		err = d.abort()
	default:
		if !d.setAccess(entry) {
			err = fmt.Errorf("%w: %s", ErrUnknown, entry.Key())
		}
	}
	return err
}

// Finish returns the new image and its changes. It fails with ErrContradiction if a topic is
// missing a partition or a transaction is open.
func (d *Delta) Finish(provenance Provenance) (*Image, Changes, error) {
	if d.InTransaction() {
		return nil, Changes{}, contradiction("unfinished metadata transaction")
	}
	if err := d.flushTopics(); err != nil {
		return nil, Changes{}, err
	}
	next := d.next
	next.provenance = provenance
	assert.That(tree.Len(next.topics) == tree.Len(next.topicsByID),
		"each topic has one name and one ID")
	return &next, d.changes(&next), nil
}

// flushTopics stores the changed topics in d.next. It releases the old names first, because a new
// topic may reuse the name of a deleted one.
func (d *Delta) flushTopics() error {
	for _, id := range d.touched.keys {
		old, existed := tree.Get(d.next.topicsByID, id)
		if topic, copied := d.topics[id]; copied && existed {
			d.next.partitionCount -= old.PartitionCount()
			d.next.usage.countTopic(old, -1)
			if topic != nil && topic.Name == old.Name {
				continue // it is replaced below
			}
			d.next.removeName(old.Name)
			d.next.topicsByID = tree.Delete(d.next.topicsByID, id)
		}
	}
	for _, id := range d.touched.keys {
		topic := d.topics[id]
		if topic == nil {
			continue
		}
		if slices.Contains(topic.partitions, nil) {
			return contradiction("topic %s (%s) is missing a partition", topic.Name, id)
		}
		d.next.addName(topic)
		d.next.topicsByID = tree.Set(d.next.topicsByID, id, topic)
		d.next.partitionCount += topic.PartitionCount()
		d.next.usage.countTopic(topic, 1)
	}
	clear(d.topics)
	clear(d.named)
	return nil
}

func (d *Delta) begin() error {
	if d.InTransaction() {
		return contradiction("nested metadata transaction")
	}
	if err := d.flushTopics(); err != nil {
		return err
	}
	saved := *d
	saved.topics = maps.Clone(d.topics)
	saved.named = maps.Clone(d.named)
	saved.touched = cloneKeys(d.touched)
	saved.resources = cloneKeys(d.resources)
	saved.brokers = cloneKeys(d.brokers)
	d.saved = &saved
	return nil
}

func (d *Delta) end() error {
	if !d.InTransaction() {
		return contradiction("no open metadata transaction to end")
	}
	d.saved = nil
	return nil
}

func (d *Delta) abort() error {
	if !d.InTransaction() {
		return contradiction("no open metadata transaction to abort")
	}
	quorum := d.next.quorum
	*d = *d.saved
	d.next.quorum = quorum
	return nil
}

func contradiction(format string, arguments ...any) error {
	return fmt.Errorf("%w: %s", ErrContradiction, fmt.Sprintf(format, arguments...))
}
