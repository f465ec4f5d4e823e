package controller

import (
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
)

// IsTiered reports whether a topic has tiered storage enabled. It costs one lookup.
func (v View) IsTiered(topic string) bool {
	return !IsInternal(topic) && config.IsTiered(v.Image.Config(image.TopicResource(topic)))
}

// HasTieredTopics reports whether any topic has tiered storage enabled. It takes constant time if
// none has, and otherwise three lookups.
func (v View) HasTieredTopics() bool {
	count := v.Image.TieredTopicCount()
	for _, name := range [...]string{kafka.ConsumerOffsetsTopic, kafka.TransactionStateTopic,
		kafka.ShareGroupStateTopic} {
		if count > 0 && config.IsTiered(v.Image.Config(image.TopicResource(name))) {
			count--
		}
	}
	return count > 0
}
