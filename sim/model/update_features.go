package model

import (
	"strconv"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// feature is a cluster-wide feature flag.
type feature struct {
	name string
	// least and most are the lowest and highest supported levels. A new cluster has initial.
	least, initial, most int16
}

// features returns the supported features. Source: Kafka 4.4, Feature.
func features() []feature {
	return []feature{{"group.version", 0, 1, 1}, metadataVersion(),
		{"share.version", 0, 1, 2}, {"streams.version", 0, 1, 1}, {"transaction.version", 0, 2, 2}}
}

func metadataVersion() feature { return feature{"metadata.version", 7, 30, 33} }

// level returns the finalized level of a feature.
func (b *Broker) level(f feature) int16 {
	if text, raised := valueIn(b.Levels, f.name); raised {
		level, _ := strconv.Atoi(text)
		return int16(level)
	}
	if b.Apache {
		return f.most
	}
	return f.initial
}

// Upgrade types (KIP-778).
const (
	upgrade         = 1
	unsafeDowngrade = 3
)

// updateFeatures validates feature updates, which succeed or fail together. Package generate never
// raises a level. Downgrades are rejected, because Kafka could not read the
// existing metadata.
func (k *Kafka) updateFeatures(q *kmsg.UpdateFeaturesRequest) kmsg.Response {
	response := kmsg.NewPtrUpdateFeaturesResponse()
	for _, update := range q.FeatureUpdates {
		kind := update.UpgradeType
		if q.Version == 0 {
			kind = upgrade // AllowDowngrade is ignored
		}
		if err := k.validateLevel(update.Feature, update.MaxVersionLevel, kind); err != nil {
			response.ErrorCode, response.ErrorMessage = err.fields()
			response.Results = nil
			return response
		}
		one := kmsg.NewUpdateFeaturesResponseResult()
		one.Feature, one.ErrorMessage = update.Feature, kmsg.StringPtr("NONE")
		response.Results = append(response.Results, one)
	}
	for _, update := range q.FeatureUpdates {
		if !q.ValidateOnly {
			k.Broker.Levels = with(k.Broker.Levels, update.Feature,
				strconv.Itoa(int(update.MaxVersionLevel)))
		}
	}
	return response
}

// validateLevel checks one feature update.
func (k *Kafka) validateLevel(name string, level int16, kind int8) *apiError {
	const all = "The update failed for all features since the following feature had an error: "
	invalid := func(format string, arguments ...any) *apiError {
		return errorf(kafka.ErrInvalidUpdateVersion, all+"Invalid update version %d for feature %s. "+
			format, append([]any{level, name}, arguments...)...)
	}
	var known *feature
	for _, f := range features() {
		if f.name == name {
			known = &f
		}
	}
	switch {
	case kind < upgrade || kind > unsafeDowngrade:
		return invalid("The controller does not support the given upgrade type.")
	case level < 0:
		return invalid("A feature version cannot be less than 0.")
	case known == nil:
		return invalid("Local controller %d does not support this feature.", k.Broker.ID)
	case level < known.least || level > known.most:
		return invalid("Local controller %d only supports versions %d-%d", k.Broker.ID, known.least,
			known.most)
	case level >= k.Broker.level(*known):
		return nil
	case kind == upgrade:
		return invalid("Can't downgrade the version of this feature without setting the upgrade type " +
			"to either safe or unsafe downgrade.")
	case name == "group.version":
		return invalid("To disable the consumer protocol, remove it from" +
			" group.coordinator.rebalance.protocols.")
	}
	reason := "Refusing to perform the requested downgrade because it might delete metadata " +
		"information."
	if kind == unsafeDowngrade {
		reason = "Unsafe metadata downgrade is not supported in this version."
	}
	return errorf(kafka.ErrInvalidUpdateVersion, all+"Unsupported metadata.version downgrade from %d "+
		"to %d. %s", k.Broker.level(*known), level, reason)
}
