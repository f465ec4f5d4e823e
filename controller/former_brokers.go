package controller

import (
	"slices"
	"strconv"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// A node that changes its roles leaves its old registration in the metadata, and a snapshot does
// not show which of the two is newer. A controller registration therefore names the broker
// registration that it replaces. It does so in a feature, which the snapshots of Apache Kafka
// preserve.

// replacementOf returns the feature that names a broker registration. It lacks OwnFeaturePrefix,
// because the node may run Apache Kafka.
func replacementOf(b *image.Broker) record.Feature {
	return record.Feature{Name: "replaces.broker.epoch." + strconv.FormatInt(int64(b.Epoch), 10)}
}

// isFormerBroker reports whether a node has registered as a controller after its broker stopped.
func isFormerBroker(img *image.Image, id kafka.BrokerID) bool {
	b, c := img.Broker(id), img.Controller(id)
	return b != nil && c != nil && !b.Active() && slices.Contains(c.Features, replacementOf(b))
}

// latestFeatures returns the features in a node's latest registration.
func latestFeatures(img *image.Image, id kafka.BrokerID) (_ []record.Feature, registered bool) {
	if b := img.Broker(id); b != nil && !isFormerBroker(img, id) {
		return b.Features, true
	}
	if c := img.Controller(id); c != nil {
		return c.Features, true
	}
	return nil, false
}

// hasBrokerRole reports whether a registered broker may still have that role. Apache Kafka
// registers a node with both roles twice, in either order.
func hasBrokerRole(img *image.Image, id kafka.BrokerID) bool {
	return !isFormerBroker(img, id) || RunsKafka(img, id)
}
