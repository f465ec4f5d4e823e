package controller

import (
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// The features that enable share groups (KIP-932) and streams groups (KIP-1071) at level 1.
const (
	ShareVersionFeature   = "share.version"
	StreamsVersionFeature = "streams.version"
)

// ShareVersionMax is the share.version at which Apache Kafka writes dead letters (KIP-1191).
const ShareVersionMax = 2

// ownMetadataFrom is the lowest metadata.version of a cluster that Odradek has created.
const ownMetadataFrom = 30

// ShareGroupsEnabled reports whether the share group APIs are enabled.
func (v View) ShareGroupsEnabled() bool {
	level, _ := v.Image.Feature(ShareVersionFeature)
	return level > 0
}

// StreamsGroupsEnabled reports whether both the feature and this node's
// group.coordinator.rebalance.protocols enable the streams group APIs.
func (v View) StreamsGroupsEnabled() bool {
	level, _ := v.Image.Feature(StreamsVersionFeature)
	return level > 0 && v.Layers().StreamsSettings().Protocol
}

// ConsumerGroupsEnabled reports whether every broker can coordinate groups of the consumer
// protocol. An Odradek broker always can; an Apache Kafka broker only if group.version is 1.
func ConsumerGroupsEnabled(img *image.Image) bool {
	if level, _ := img.Feature(GroupVersionFeature); level > 0 {
		return true
	}
	for b := range img.Brokers() {
		if !b.Fenced && registeredByKafka(b.Features) {
			return false
		}
	}
	return true
}

func isGroupFeature(name string) bool {
	return name == ShareVersionFeature || name == StreamsVersionFeature
}

// completeUpgrade returns the records that enable share.version and streams.version in the
// metadata of Odradek 0.1 or 0.2, when the last node that lacked them registers with support for
// them. previous holds the features of that node's old registration.
//
// Snapshots do not distinguish a disabled feature from one that was never enabled. The features are
// therefore enabled only at the moment when the upgrade completes, so that one that an operator
// disables later stays off.
func (v View) completeUpgrade(previous []record.Feature,
	registration record.Record) (records []record.Record) {
	for _, name := range []string{ShareVersionFeature, StreamsVersionFeature} {
		if _, on := v.Image.Feature(name); on || rangeOf(previous, name).Max > 0 ||
			comesFromKafka(v.Image) {
			continue
		}
		if v.with([]record.Record{registration}).unsupportedReason(name, 1) == "" {
			records = append(records, &record.FeatureLevelRecord{Name: name, Level: 1})
		}
	}
	return records
}

// comesFromKafka reports whether Apache Kafka has run the cluster. The evidence is a
// metadata.version below ownMetadataFrom, or a node that registered both as a broker and as a
// controller. An Odradek node with both roles registers only as a broker.
func comesFromKafka(img *image.Image) bool {
	for c := range img.Controllers() {
		if img.Broker(c.ControllerID) != nil {
			return true
		}
	}
	level, _ := img.Feature(MetadataVersionFeature)
	return level < ownMetadataFrom
}
