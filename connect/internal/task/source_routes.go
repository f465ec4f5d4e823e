package task

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/ledger"
)

const (
	// routeRefreshInterval is how often a source checks its topics for new partitions.
	routeRefreshInterval = time.Minute
	// routesMax bounds the topics of one session, since a transform can derive topic names from dates
	// or record contents.
	routesMax = 100_000
)

// errTopicChanged ends a session, because its producer may not know the new topic or partitions.
var errTopicChanged = errors.New("a topic was recreated or has new partitions")

// topicUse is a topic that a batch writes to.
type topicUse struct {
	name          string
	partitionsMin int32
	written       ledger.Written
	last          int // the index of its last record in sourceBatch.records
	largest       largestRecord
}

// routes caches the IDs and partition counts of a source's topics.
type routes struct {
	*runner
	topics     map[string]gateway.Topic
	continues  bool // the source has not started over
	refreshed  time.Time
	roundRobin uint32 // round-robin counter for records without keys; advances per batch
}

func newRoutes(r *runner, continues bool) routes {
	return routes{runner: r, topics: map[string]gateway.Topic{}, continues: continues,
		refreshed: r.gateway.Now()}
}

func (r *routes) cover(topics []topicUse) bool {
	return !slices.ContainsFunc(topics,
		func(t topicUse) bool { return r.topics[t.name].Partitions < t.partitionsMin })
}

// add looks up or creates each topic that is not cached with enough partitions. l may be nil.
func (r *routes) add(topics []topicUse, l *ledger.Ledger) error {
	for _, t := range topics {
		known := r.topics[t.name].Partitions
		if known >= t.partitionsMin {
			continue
		}
		if len(r.topics) >= routesMax {
			return recordError{fmt.Errorf("the task writes to more than %d topics", routesMax)}
		}
		topic, err := r.ensureTopic(r.topicSpec(t.name), t.partitionsMin)
		if concernsTopic(err) {
			return t.blame(err)
		} else if err != nil {
			return err
		} else if known > 0 {
			return errTopicChanged
		}
		if err := r.checkReplaced(t, topic, l); err != nil {
			return err
		}
		r.topics[t.name] = topic
	}
	return nil
}

// checkReplaced halts the writers of a topic that has another ID than before, and was not restored.
// A change of the offsets ends the halt, because the ledger then adopts the current IDs.
func (r *routes) checkReplaced(use topicUse, topic gateway.Topic, l *ledger.Ledger) error {
	var recorded [16]byte // like the offsets, the ledger outlives a deleted connector
	if l != nil {
		recorded = l.TopicID(topic.Name)
	}
	known := cmp.Or(r.Owner.TopicID(topic.Name), recorded)
	if !r.continues || !differ(known, topic.ID) {
		return nil
	}
	report, err := r.gateway.DescribeAncestry([]string{topic.Name})
	if err != nil || report.Topics[0].Continues(known) {
		return err
	}
	if r.Spec.Plugin.ChecksOutput || recorded == topic.ID {
		r.reportRecreated(topic, "it lacks the connector's earlier records; to write them again, "+
			"reset the connector's offsets")
		return nil
	}
	keep := "--json | odradek connect offsets alter " + r.selector() + " -"
	return use.blame(connect.Halt(fmt.Errorf("topic %s was deleted and created again, so it lacks "+
		"the connector's earlier records; to write all its topics again, empty any copies of their "+
		"tables, %s; to continue without those records, %s",
		topic.Name, r.offsetsCommands("reset"), r.offsetsCommands("show", keep))))
}

func (r *routes) topicSpec(name string) gateway.TopicSpec {
	rule := r.Spec.NewTopic(name)
	spec := gateway.TopicSpec{Name: name,
		Partitions:        int32(rule.Partitions),
		ReplicationFactor: int16(rule.ReplicationFactor)}
	for _, key := range slices.Sorted(maps.Keys(rule.Configs)) {
		spec.Configs = append(spec.Configs, gateway.TopicConfig{Name: key, Value: rule.Configs[key]})
	}
	return spec
}

func (r *routes) refresh() error {
	// Ignore an error: the cached counts remain in use until the next refresh.
	topics, _ := r.gateway.DescribeTopics(slices.Sorted(maps.Keys(r.topics)))
	r.refreshed = r.gateway.Now()
	for _, t := range topics {
		if known := r.topics[t.Name]; t.Partitions > known.Partitions || differ(t.ID, known.ID) {
			return errTopicChanged
		}
	}
	return nil
}

func (r *routes) choosePartitions(records []sourceRecord) {
	r.roundRobin++
	topic, count := "", int32(0)
	for i := range records {
		record := &records[i]
		if record.to.Topic != topic {
			topic, count = record.to.Topic, r.topics[record.to.Topic].Partitions
		}
		switch {
		case record.to.Partition != anyPartition:
		case record.Key == nil || count == 1:
			record.to.Partition = int32(r.roundRobin % uint32(count))
		default:
			record.to.Partition = gateway.Partition(record.Key, count)
		}
	}
}
