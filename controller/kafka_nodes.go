package controller

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// Features that a node registers only to describe itself. They are never finalized.
const (
	// OwnFeaturePrefix is the name prefix of features that Apache Kafka does not have.
	OwnFeaturePrefix = "odradek."
	// ControllerFeature distinguishes an Odradek controller from one of Apache Kafka.
	ControllerFeature = OwnFeaturePrefix + "controller"
	// SlowHeartbeatFeature is registered by a broker whose heartbeat interval is too long for the
	// default session timeout.
	SlowHeartbeatFeature = OwnFeaturePrefix + "slow.heartbeats"
)

// RunsKafka reports whether a node's latest registration is from Apache Kafka.
func RunsKafka(img *image.Image, id kafka.BrokerID) bool {
	features, _ := latestFeatures(img, id)
	return registeredByKafka(features)
}

// registeredByKafka reports whether a registration's features are those of Apache Kafka. Most
// Odradek nodes register a feature with OwnFeaturePrefix. The remaining Odradek nodes are
// recognized because they lack a feature that Kafka registers: a standalone node lacks
// kraft.version, and Odradek 0.2 and earlier lack share.version.
func registeredByKafka(features []record.Feature) bool {
	newest := rangeOf(features, MetadataVersionFeature).Max
	if newest == 0 || slices.ContainsFunc(features,
		func(f record.Feature) bool { return strings.HasPrefix(f.Name, OwnFeaturePrefix) }) {
		return false
	}
	return newest < ownMetadataFrom ||
		rangeOf(features, ShareVersionFeature).Max > 0 && rangeOf(features, "kraft.version").Max > 0
}

// hasKafkaVoter reports whether Apache Kafka may become the active controller.
func (v View) hasKafkaVoter() bool {
	for c := range v.Image.Controllers() {
		if RunsKafka(v.Image, c.ControllerID) && v.isVoter(c.ControllerID) {
			return true
		}
	}
	return false
}

// featuresOf returns the features in a registration request.
func featuresOf(q *kmsg.BrokerRegistrationRequest) (features []record.Feature) {
	for _, f := range q.Features {
		features = append(features, record.Feature{Name: f.Name, Min: f.MinSupportedVersion,
			Max: f.MaxSupportedVersion})
	}
	return features
}
