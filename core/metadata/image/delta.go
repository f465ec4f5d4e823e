package image

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/metadata/image/internal/tree"
	"odradek/core/metadata/record"
)

// Errors of Apply and Finish: the log contradicts itself, so that it must have
// been damaged or written by something else. The node must not go on with it.
var (
	// ErrContradiction: a record cannot follow those before it.
	ErrContradiction = errors.New("metadata record conflicts with earlier records")
	// ErrUnknown: a record of a kind that this image has no place for.
	ErrUnknown = errors.New("unsupported metadata record type")
)

// Delta takes in records that follow an image. It belongs to one owner, and
// after Finish nobody may use it.
type Delta struct {
	base *Image
	// next is the base with all changes except those of topics in hand.
	next Image
	// topics in hand are private copies that may still be changed; nil is a
	// topic that was removed. They are looked up, never ranged over.
	topics map[kafka.TopicID]*Topic
	// named are the ids of the topics in hand that were made here.
	named map[string]kafka.TopicID
	// touched are the topics, resources and brokers that changed.
	touched   keySet[kafka.TopicID]
	resources keySet[Resource]
	brokers   keySet[kafka.BrokerID]
	// saved is the delta as the open transaction found it, nil when none is.
	saved *Delta
}

// Begin makes a delta that follows the image.
func (i *Image) Begin() *Delta {
	return &Delta{base: i, next: *i,
		topics: map[kafka.TopicID]*Topic{}, named: map[string]kafka.TopicID{}}
}

// InTransaction reports whether a transaction is open, within which Finish
// must not be called: its records are to take effect together.
func (d *Delta) InTransaction() bool { return d.saved != nil }

// Apply takes in one record. After an error the delta is of no use.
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

// Finish ends the delta in the next image. It fails with ErrContradiction when
// a topic has a hole among its partitions or a transaction is open.
func (d *Delta) Finish(provenance Provenance) (*Image, Changes, error) {
	if d.InTransaction() {
		return nil, Changes{}, contradiction("unfinished metadata transaction")
	}
	if err := d.settle(); err != nil {
		return nil, Changes{}, err
	}
	next := d.next
	next.provenance = provenance
	assert.That(tree.Len(next.topics) == tree.Len(next.topicsByID),
		"each topic has one name and one ID")
	return &next, d.changes(&next), nil
}

// settle moves the topics in hand into the trees. All old ones leave before a
// new one comes, since it may have the name of one that was removed.
func (d *Delta) settle() error {
	for _, id := range d.touched.keys {
		old, existed := tree.Get(d.next.topicsByID, id)
		if _, inHand := d.topics[id]; inHand && existed {
			d.next.partitionCount -= old.PartitionCount()
			d.next.dropName(old.Name)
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
	}
	clear(d.topics)
	clear(d.named)
	return nil
}

func (d *Delta) begin() error {
	if d.InTransaction() {
		return contradiction("nested metadata transaction")
	}
	if err := d.settle(); err != nil {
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
