package topics

import (
	"cmp"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/internal/gateway"
	"odradek/streams/internal/graph"
)

const (
	// replicationFactorDefault applies if the cluster has enough brokers.
	replicationFactorDefault = 3
	// A new topic takes a moment to appear in every broker's metadata, so Run polls for it.
	visibilityChecksMax = 40
	visibilityInterval  = 25 * time.Millisecond
)

// ErrPartitions is wrapped by errors about mismatched partition counts.
const ErrPartitions gateway.PermanentError = "mismatched partition counts"

// Setup prepares the topics of a topology.
type Setup struct {
	Gateway           gateway.Gateway
	Graph             *graph.Graph
	DeadLetterTopic   string
	ReplicationFactor int16 // 0 derives the factor from the number of brokers
	Logger            *slog.Logger
}

// Set describes all topics of a topology. It is read-only.
type Set struct {
	Partitions graph.Partitions
	IDs        map[string][16]byte
	Version    Version
	Configs    Configs
	names      []string
}

// Run creates the missing topics, and returns the set once all of them exist. A missing source
// topic is a retriable error. Run creates nothing until the sources exist and all partition counts
// match.
func (s Setup) Run() (*Set, error) {
	names := s.names()
	found, err := describe(s.Gateway, names)
	if err != nil {
		return nil, err
	}
	specs, err := s.plan(found)
	if err != nil {
		return nil, err
	}
	if len(specs) == 0 {
		return found, s.loadConfigs(found)
	}
	if err := s.create(specs); err != nil {
		return nil, err
	}
	for range visibilityChecksMax {
		if found, err = describe(s.Gateway, names); err != nil {
			return nil, err
		}
		// Check the partition counts again: another client may have created a topic first, with a
		// different count.
		if specs, err = s.plan(found); err != nil {
			return nil, err
		} else if len(specs) == 0 {
			return found, s.loadConfigs(found)
		}
		if err := s.Gateway.Sleep(visibilityInterval); err != nil {
			return nil, err
		}
	}
	return nil, fmt.Errorf("topic %q has not reached all brokers yet", specs[0].Name)
}

// Changed returns the name of a topic that has grown or has been recreated, or "".
func (s *Set) Changed(admin gateway.Admin) (string, error) {
	current, err := admin.DescribeTopics(s.names)
	for _, t := range current {
		if t.Partitions > s.Partitions[t.Name] || t.Partitions > 0 && t.ID != s.IDs[t.Name] {
			return t.Name, nil
		}
	}
	return "", err
}

// All returns the partitions of a topic.
func (s *Set) All(topic string) (all []gateway.TopicPartition) {
	for p := range s.Partitions[topic] {
		all = append(all, gateway.TopicPartition{Topic: topic, Partition: p})
	}
	return all
}

func (s Setup) names() (names []string) {
	for _, t := range s.Graph.Topics {
		names = append(names, t.Name)
	}
	for _, store := range s.Graph.Stores {
		names = append(names, store.Changelog)
	}
	if s.DeadLetterTopic != "" {
		names = append(names, s.DeadLetterTopic)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func describe(admin gateway.Admin, names []string) (*Set, error) {
	described, err := admin.DescribeTopics(names)
	if err != nil {
		return nil, fmt.Errorf("%w; check that a broker is running at the bootstrap address", err)
	}
	set := &Set{Partitions: graph.Partitions{}, IDs: map[string][16]byte{}, names: names}
	for _, t := range described {
		set.Partitions[t.Name], set.IDs[t.Name] = t.Partitions, t.ID
	}
	return set, nil
}

// plan returns the topics to create. An output topic gets the highest partition count among the
// source topics.
func (s Setup) plan(found *Set) (specs []gateway.TopicSpec, err error) {
	var missing []string
	highest := int32(1)
	for _, name := range found.names {
		if s.written(name) {
			continue
		}
		if found.Partitions[name] == 0 {
			missing = append(missing, strconv.Quote(name))
		} else if s.Graph.Reader(name) != nil {
			highest = max(highest, found.Partitions[name])
		}
	}
	if len(missing) > 0 {
		return nil, fmt.Errorf("missing source topic %s; create it", strings.Join(missing, " and "))
	}
	required := graph.Partitions{}
	for _, name := range found.names {
		required[name] = cmp.Or(found.Partitions[name], highest)
	}
	if required, err = s.Graph.Resolve(required); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrPartitions, err)
	}
	for _, name := range found.names {
		if has, needs := found.Partitions[name], required[name]; has == 0 {
			specs = append(specs,
				gateway.TopicSpec{Name: name, Partitions: needs, Configs: s.configs(name)})
		} else if has != needs {
			return nil, fmt.Errorf("%w: internal topic %q has %d partitions, but the topology needs "+
				"%d; to reprocess the input, use a new application ID, or delete the group %q and "+
				"its internal topics", ErrPartitions, name, has, needs, s.Graph.Application)
		}
	}
	return specs, nil
}

// written reports whether the application writes to a topic.
func (s Setup) written(name string) bool {
	sink := func(n *graph.Node) bool { return n.Writes != nil && n.Writes.Name == name }
	return name == s.DeadLetterTopic ||
		slices.ContainsFunc(s.Graph.Subtopologies, func(sub *graph.Subtopology) bool {
			return slices.ContainsFunc(sub.Nodes, sink) || restores(sub.Stores, name)
		})
}

func restores(stores []*graph.Store, topic string) bool {
	return slices.ContainsFunc(stores, func(s *graph.Store) bool { return s.Changelog == topic })
}

func (s Setup) create(specs []gateway.TopicSpec) error {
	factor := s.ReplicationFactor
	if factor == 0 {
		brokers, err := s.Gateway.CountBrokers()
		if err != nil {
			return err
		}
		// A single live broker may be the first of a larger cluster, so leave factor at 0, which selects
		// the broker's default.replication.factor. If that is above 1, CreateTopics fails until enough
		// brokers are up, instead of creating topics with one replica.
		if brokers > 1 {
			factor = int16(min(brokers, replicationFactorDefault))
		}
	}
	for i := range specs {
		specs[i].ReplicationFactor = factor
	}
	if err := s.Gateway.CreateTopics(specs); err != nil {
		return fmt.Errorf("%w; check Config.ReplicationFactor, or create the topic yourself", err)
	}
	for _, spec := range specs {
		s.Logger.Info("created topic", "topic", spec.Name, "partitions", spec.Partitions)
	}
	return nil
}
