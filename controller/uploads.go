package controller

import (
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/protocol/statetopic"
	"odradek/core/shard"
)

// Uploads is the set of topics that are copied to the object store: the tiered topics, and the
// state topics that are backed up. The zero value is empty.
type Uploads struct {
	view          View
	tiered, state bool
}

// UploadsOf returns a shard's set for an image.
func UploadsOf(c *shard.Context, img *image.Image) Uploads {
	view := ViewOf(c).At(img)
	tiered := view.HasTieredTopics()
	hasStore := c.World.Objects != nil && (tiered || !c.Node.Remote.IsDefault)
	return Uploads{view, tiered, hasStore && view.BacksUpState()}
}

// BacksUpState reports whether the set has the state topics.
func (u Uploads) BacksUpState() bool { return u.state }

// IsOff reports, in constant time, that no topic is tiered and state is not backed up.
func (u Uploads) IsOff() bool { return !u.tiered && !u.state }

// Includes reports whether a topic is in the set.
func (u Uploads) Includes(topic string) bool {
	if u.tiered && (topic == kafka.ConsumerOffsetsTopic || u.view.IsTiered(topic)) {
		return true
	}
	return u.state && StateKind(u.view.Image, topic).IsBackedUp()
}

// IncludesID reports whether a topic exists and is in the set.
func (u Uploads) IncludesID(id kafka.TopicID) bool {
	if u.IsOff() {
		return false
	}
	topic := u.view.Image.TopicByID(id)
	return topic != nil && u.Includes(topic.Name)
}

// IsEmpty reports whether no existing topic is in the set.
func (u Uploads) IsEmpty() bool {
	if u.IsOff() {
		return true
	}
	if u.tiered || u.view.Image.Topic(kafka.ConsumerOffsetsTopic) != nil {
		return false
	}
	for topic := range u.view.Image.Topics() {
		if u.Includes(topic.Name) {
			return false
		}
	}
	return true
}

// StateKind returns the state that a topic holds, if any.
func StateKind(img *image.Image, topic string) statetopic.Kind {
	setting, _ := img.Config(image.TopicResource(topic)).Get(statetopic.Setting)
	return statetopic.Of(topic, setting)
}
