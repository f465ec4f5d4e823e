package topics

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
)

// ErrPartitions is wrapped by errors about inputs that are not co-partitioned.
const ErrPartitions gateway.PermanentError = "mismatched partition counts"

// checkSources fails with a retriable error if a source topic is missing.
func (s Setup) checkSources(found *Set) error {
	var missing []string
	for _, name := range found.names {
		if found.Partitions[name] == 0 && !s.written(name) {
			missing = append(missing, strconv.Quote(name))
		}
		if err := s.Graph.CheckPatterns(name); err != nil {
			return fmt.Errorf("%w: %w", gateway.ErrInvalid, err)
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("missing source topic %s; create it", strings.Join(missing, " and "))
	}
	return nil
}

// required returns the partition count that each topic has or needs. An output topic needs the
// highest count among the source topics.
func (s Setup) required(found *Set, m *manifest.Manifest) (graph.Partitions, error) {
	known, highest := graph.Partitions{}, s.outputPartitions(found)
	for _, name := range found.names {
		known[name] = cmp.Or(found.Partitions[name], highest)
	}
	for _, t := range s.Graph.Topics {
		if t.Repartition && found.Partitions[t.Name] == 0 {
			// A discarded topic returns with its former count, on which later stores depend.
			if known[t.Name] = 0; m != nil {
				if b, _ := m.Binding(t.Name); b.ID == (manifest.ID{}) {
					known[t.Name] = b.Partitions
				}
			}
		}
	}
	required, err := s.Graph.Resolve(known)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrPartitions, err)
	}
	required[s.logTopic()] = 1
	if i := slices.IndexFunc(found.names, func(n string) bool { return required[n] == 0 }); i >= 0 {
		return nil, fmt.Errorf("no topic matches the pattern that decides the partition count of %q; "+
			"create one", found.names[i])
	}
	return required, nil
}

// provide creates the missing topics, and reports whether there were any.
func (s Setup) provide(found *Set, required graph.Partitions) (bool, error) {
	var specs []gateway.TopicSpec
	for _, name := range found.names {
		if found.Partitions[name] == 0 {
			specs = append(specs,
				gateway.TopicSpec{Name: name, Partitions: required[name], Configs: s.configs(name)})
		}
	}
	if len(specs) == 0 {
		return false, nil
	}
	return true, s.create(specs)
}

// growChangelogs adds partitions to changelogs that have fewer than their subtopology has tasks,
// and reports whether there were any. That happens if an input grows on which the store does not
// depend.
func (s Setup) growChangelogs(found *Set, required graph.Partitions) (bool, error) {
	for _, store := range s.Graph.Stores {
		if name := store.Changelog; !store.Global && found.Partitions[name] < required[name] {
			return true, s.Gateway.CreatePartitions(name, required[name])
		}
	}
	return false, nil
}

// written reports whether the application writes to a topic.
func (s Setup) written(name string) bool {
	sink := func(n *graph.Node) bool { return n.Writes != nil && n.Writes.Name == name }
	return name == s.DeadLetterTopic || name == s.logTopic() ||
		slices.ContainsFunc(s.Graph.Subtopologies, func(sub *graph.Subtopology) bool {
			return slices.ContainsFunc(sub.Nodes, sink) || restores(sub.Stores, name)
		})
}

func restores(stores []*graph.Store, topic string) bool {
	return slices.ContainsFunc(stores, func(s *graph.Store) bool { return s.Changelog == topic })
}

func (s Setup) create(specs []gateway.TopicSpec) error {
	if err := gateway.CreateReplicated(s.Gateway, specs, s.ReplicationFactor); err != nil {
		return err
	}
	for _, spec := range specs {
		s.Logger.Info("created topic", "topic", spec.Name, "partitions", spec.Partitions)
	}
	return nil
}
