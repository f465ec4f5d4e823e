package recovery

import (
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
)

// isManifestOutdated reports whether the manifest names a topic that a restore has replaced, or was
// itself lost in one.
func (c *Check) isManifestOutdated() bool {
	m := c.Log.Latest
	if m == nil {
		return slices.ContainsFunc(c.Names, func(name string) bool {
			return c.isInternal(name) && len(c.Ancestry[name].Ancestors) > 0
		})
	}
	return slices.ContainsFunc(m.Topics, c.isReplaced) ||
		slices.ContainsFunc(m.Discarded, c.isResurrected)
}

func (c *Check) isReplaced(b manifest.Binding) bool {
	return restoresSince(c.Ancestry[b.Topic], b.ID) > 0
}

// isResurrected reports whether a discarded topic is back under an ID that is not discarded.
func (c *Check) isResurrected(b manifest.Binding) bool {
	return c.isReplaced(b) && !c.Log.Latest.IsDiscarded(c.Ancestry[b.Topic].ID)
}

// isUnrestored reports whether the manifest binds an internal topic that no longer exists.
func (c *Check) isUnrestored(b manifest.Binding) bool {
	return c.isInternal(b.Topic) && b.ID != manifest.ID{} && !c.Ancestry[b.Topic].Continues(b.ID)
}

// mayBeUnrecorded reports whether a pattern may have read a restored topic before it was deleted,
// which has removed its binding.
func (c *Check) mayBeUnrecorded(topic string) bool {
	m := c.Log.Latest
	if m == nil || len(c.Ancestry[topic].Ancestors) == 0 {
		return false
	}
	_, bound := m.Binding(topic)
	return !bound && slices.ContainsFunc(m.Topology.Patterns, func(pattern string) bool {
		matches, err := manifest.CompilePattern(c.Graph.Application, pattern)
		return err == nil && matches(topic)
	})
}

// rebound returns the manifest with the IDs of the restored topics.
func (c *Check) rebound() *manifest.Manifest {
	next := c.Log.Latest.Clone()
	for _, b := range c.Log.Latest.Discarded {
		if c.isResurrected(b) {
			b.ID = c.Ancestry[b.Topic].ID
			next.Discarded = append(next.Discarded, b)
		}
	}
	for i, b := range c.Log.Latest.Topics {
		if c.isUnrestored(b) {
			next.Discard(gateway.Topic{Name: b.Topic})
		} else if c.isReplaced(b) {
			next.Topics[i].ID = c.Ancestry[b.Topic].ID
			next.Topics[i].Partitions = min(b.Partitions, c.Partitions[b.Topic])
		}
	}
	return next
}

// compareTopics finds the differences that concern whole topics.
func (c *comparison) compareTopics(names []string) {
	restores := 0
	for _, t := range c.commits {
		restores = max(restores, t.restores)
	}
	for _, name := range names {
		loads := func(s *graph.Store) bool { return s.Changelog == name }
		ancestors := c.topics[name].Ancestors
		for _, a := range ancestors[max(len(ancestors)-restores, 0):] {
			if a.HasLoss {
				c.differ(name, "topic %q was restored from a damaged backup, and lacks records", name)
			}
			if a.NotBackedUp && slices.ContainsFunc(c.Graph.Stores, loads) {
				c.differ(name, "topic %q had no backup, so its store or global table is empty", name)
			}
		}
	}
	if c.Log.Latest == nil {
		return
	}
	for _, b := range c.Log.Latest.Topics {
		if c.isUnrestored(b) {
			c.differ(b.Topic, "topic %q was not restored, so its data is lost", b.Topic)
		} else if count := c.Partitions[b.Topic]; c.isReplaced(b) && count < b.Partitions {
			c.differ(b.Topic, "topic %q has only %d of its %d partitions", b.Topic, count, b.Partitions)
		}
	}
}

// isInternal goes by the topology, because a user's topic may be named like an internal one.
func (c *Check) isInternal(name string) bool {
	for _, s := range c.Graph.Stores {
		if !s.Global && s.Changelog == name {
			return true
		}
	}
	return c.isRepartition(name) || name == manifest.LogTopic(c.Graph.Application)
}

func (c *Check) isRepartition(name string) bool {
	for _, t := range c.Graph.Topics {
		if t.Name == name {
			return t.Repartition
		}
	}
	return false
}
