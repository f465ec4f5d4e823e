package remote

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/protocol/ancestry"
	"odradek/core/protocol/wiretag"
)

// FeatureLevel is the level of controller.TieringFeature that nodes register. Release 0.6
// requires it of every node before a restore.
const FeatureLevel = 2

// Succession is a tagged field of a topic in CreateTopics. It gives a restored topic its ancestry.
type Succession struct {
	// ID is chosen by the restore, so that the bucket has it before any client does.
	ID kafka.TopicID
	// Replaces, unless zero, is a topic with the same name that is deleted in the same step.
	Replaces  kafka.TopicID
	Ancestors []ancestry.Ancestor
}

// Write adds the field to a topic.
func (s Succession) Write(topic *kmsg.CreateTopicsRequestTopic) {
	value := slices.Concat(s.ID[:], s.Replaces[:], ancestry.EncodeAncestors(s.Ancestors))
	topic.UnknownTags.Set(wiretag.Succession, value)
}

// ReadSuccession returns a topic's field. A malformed one is present, and has the zero value.
func ReadSuccession(topic *kmsg.CreateTopicsRequestTopic) (_ Succession, present bool) {
	const idBytes = len(kafka.TopicID{})
	value, present := wiretag.Read(&topic.UnknownTags, wiretag.Succession)
	if len(value) < 2*idBytes {
		return Succession{}, present
	}
	ancestors, err := ancestry.DecodeAncestors(value[2*idBytes:])
	if err != nil {
		return Succession{}, true
	}
	return Succession{kafka.TopicID(value), kafka.TopicID(value[idBytes:]), ancestors}, true
}

// Announcement returns an entry of CreateTopics that creates nothing, but sets the cluster's
// ancestry. It names the metadata topic, so a controller that ignores the field rejects it with
// INVALID_REQUEST.
func Announcement(cluster ancestry.Cluster) kmsg.CreateTopicsRequestTopic {
	topic := kmsg.CreateTopicsRequestTopic{Topic: kafka.MetadataTopic, NumPartitions: 1}
	topic.UnknownTags.Set(wiretag.Announcement, cluster.Encode())
	return topic
}

// ReadAnnouncement is the inverse of Announcement. A malformed one has the zero value.
func ReadAnnouncement(topic *kmsg.CreateTopicsRequestTopic) (_ ancestry.Cluster, present bool) {
	value, present := wiretag.Read(&topic.UnknownTags, wiretag.Announcement)
	cluster, _ := ancestry.DecodeCluster(value)
	return cluster, present && topic.Topic == kafka.MetadataTopic
}
