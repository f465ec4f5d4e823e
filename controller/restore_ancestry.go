package controller

import (
	"bytes"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/ancestry"
	"odradek/core/protocol/wiretag"
	"odradek/core/remote"
)

// A topic's ancestors are a tagged field of its TopicRecord, which Apache Kafka skips. The
// cluster's are in ancestry.Setting, which clients can neither see nor change.

// succession validates and returns a topic's remote.Succession, which is zero if it has none.
func (c *topicCreation) succession(topic *kmsg.CreateTopicsRequestTopic) (
	remote.Succession, *fault) {
	const code = kafka.ErrInvalidRequest
	s, present := remote.ReadSuccession(topic)
	if !present {
		return s, nil
	}
	if s.ID.IsZero() || s.ID == kafka.MetadataTopicID() || IsInternal(topic.Topic) {
		return s, faultf(code, "Invalid name, ID or ancestors of a restored topic.")
	}
	if other := c.sharingDirectory(s.ID); other != "" {
		return s, faultf(code, "The directory %s in remote storage belongs to topic '%s'.",
			remote.TopicPrefix(s.ID), other)
	}
	return s, c.view.checkNodesKeepAncestry()
}

// extraPartitions returns by how much a request may exceed partitionsPerRequestMax. A restored
// topic may have grown in several requests, but must come back in one.
func extraPartitions(request *kmsg.CreateTopicsRequest) int {
	if len(request.Topics) != 1 {
		return 0
	}
	if _, restores := wiretag.Read(&request.Topics[0].UnknownTags, wiretag.Succession); !restores {
		return 0
	}
	return partitionsPerTopicMax - partitionsPerRequestMax
}

// replaced returns the existing topic that a restored one replaces, or nil. A replacement deletes
// no data, so delete.topic.enable=false does not prevent it.
func (c *topicCreation) replaced(topic *kmsg.CreateTopicsRequestTopic) *image.Topic {
	s, _ := remote.ReadSuccession(topic)
	existing := c.view.Image.Topic(topic.Topic)
	if existing == nil || existing.ID != s.Replaces {
		return nil
	}
	return existing
}

// checkOnlyTopic enforces wiretag.OnlyTopic.
func (v View) checkOnlyTopic(resource *kmsg.IncrementalAlterConfigsRequestResource) *fault {
	id, present := wiretag.Read(&resource.UnknownTags, wiretag.OnlyTopic)
	topic := v.Image.Topic(resource.ResourceName)
	if present && (topic == nil || !bytes.Equal(topic.ID[:], id)) {
		return faultf(kafka.ErrInconsistentTopicID, "The topic has been deleted or replaced.")
	}
	return nil
}

// announce records the state of a restore; see remote.Announcement.
func (c *topicCreation) announce(cluster ancestry.Cluster) *fault {
	if cluster.Generation == 0 {
		return faultf(kafka.ErrInvalidRequest, "Invalid generation of a restore.")
	}
	if problem := c.view.checkNodesKeepAncestry(); problem != nil {
		return problem
	}
	c.records = append(c.records, &record.ConfigRecord{ResourceType: record.BrokerResource,
		Name: ancestry.Setting, Value: new(cluster.SettingValue())})
	return nil
}

// checkNodesKeepAncestry returns an error that names a node which would neither serve the ancestry
// nor keep it in its snapshots.
func (v View) checkNodesKeepAncestry() *fault {
	if !v.Layers().Clustered() {
		return nil
	}
	return v.checkNodesSupportTiering()
}
