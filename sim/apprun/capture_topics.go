package apprun

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/jepsen/history"
)

// capturedTopic is a topic that a client has named.
type capturedTopic struct {
	name string
	// id is zero until the topic exists. The history therefore identifies it by number.
	id     kafka.TopicID
	number int
	// rules are those of the last declaration.
	rules history.Rules
	// oldest is at most the timestamp of any batch, and retentionMillis the lowest retention.ms that
	// has applied. mayShrink is set once the rule Retention is declared.
	oldest          kafka.Timestamp
	retentionMillis int64
	mayShrink       bool
	// transactional is set if a client has sent a transactional batch.
	transactional bool
}

// call returns the start of an invocation.
func (t *capturedTopic) call(process string, partition int32) history.Event {
	return history.Event{Process: process, Topic: t.name, TopicID: strconv.Itoa(t.number),
		Partition: partition}
}

// resolve returns the topic that a message identifies by its name or its ID. It returns nil for an
// internal topic, and for an ID that no broker knows.
func (c *Capture) resolve(name string, id kafka.TopicID) *capturedTopic {
	if current := cmp.Or(c.metadata.Topic(name), c.metadata.TopicByID(id)); current != nil {
		name, id = current.Name, current.ID
	}
	if known := c.byID[id]; known != nil {
		return known
	}
	if name == "" || controller.IsInternal(name) {
		return nil
	}
	t := c.byName[name]
	recreated := t != nil && !t.id.IsZero() && !id.IsZero()
	if t == nil || recreated {
		t = &capturedTopic{name: name, number: len(c.topics) + 1, oldest: wallTime(),
			retentionMillis: unlimited}
		c.topics = append(c.topics, t)
		c.byName[name] = t
	}
	if !id.IsZero() {
		t.id = id
		c.byID[id] = t
		c.declare(t)
	}
	return t
}

// followMetadata notices topics that were created or reconfigured.
func (c *Capture) followMetadata() {
	newest := c.cluster.Metadata()
	if newest.Provenance().LastOffset <= c.metadata.Provenance().LastOffset {
		return
	}
	c.metadata = newest
	for _, t := range c.topics {
		if c.metadata.Topic(t.name) != nil {
			c.declare(c.resolve(t.name, kafka.TopicID{}))
		}
	}
}

// declare records a topic's rules if its settings have changed them.
func (c *Capture) declare(t *capturedTopic) {
	setting := c.settings(t, 0)
	fed := slices.Contains(c.config.Fed, t.name)
	rules := history.Rules{
		Compacted: strings.Contains(setting(config.CleanupPolicy), config.CleanupCompact),
		Foreign:   fed || setting(config.DeadLetterEnable) == "true",
	}
	if rules != t.rules {
		t.rules = rules
		c.writeRules(t, rules)
	}
	for i := range c.cluster.Nodes {
		c.followRetention(t, c.settings(t, i))
	}
}

// settings returns a lookup of a topic's settings on the broker with an index.
func (c *Capture) settings(t *capturedTopic, index int) func(name string) string {
	broker := c.cluster.Nodes[index]
	view := controller.View{NodeID: broker.ID, Static: broker.Static, Image: c.metadata}
	overrides := c.metadata.Config(image.TopicResource(t.name))
	return func(name string) string { return view.Layers().TopicValue(overrides, name) }
}

func (c *Capture) writeRules(t *capturedTopic, rules history.Rules) {
	declaration := t.call("", 0)
	declaration.Type = history.Topic
	declaration.Rules = rules
	c.recorder.Write(declaration)
}
