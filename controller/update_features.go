package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// The upgrade types of UpdateFeatures (KIP-778).
const (
	upgrade         = 1
	safeDowngrade   = 2
	unsafeDowngrade = 3
)

// UpdateFeatures handles an UpdateFeatures request, versions 0 to 2. Any supported feature can be
// raised, since a directory from Apache Kafka may have older levels. metadata.version is
// lowered only from 4.4-IV0, which has the records of 4.3-IV0; Kafka also rejects nearly all such
// downgrades. The update is atomic: the first invalid feature fails the request with
// INVALID_UPDATE_VERSION.
//   - v1: safe and unsafe downgrades (KIP-778), and validate_only.
//   - v2: no per-feature results (KIP-1022).
func UpdateFeatures(v View, _ *kafka.Caller,
	request *kmsg.UpdateFeaturesRequest) ([]record.Record, *kmsg.UpdateFeaturesResponse) {
	response := request.ResponseKind().(*kmsg.UpdateFeaturesResponse)
	var records []record.Record
	levels := map[string]int16{}
	for _, update := range request.FeatureUpdates {
		kind := update.UpgradeType
		if request.Version == 0 {
			kind = upgrade // version 0 has only AllowDowngrade, which Kafka also ignores
		}
		if problem := v.checkFeature(update.Feature, update.MaxVersionLevel, kind); problem != nil {
			response.ErrorCode, response.ErrorMessage = problem.fields()
			response.Results = nil
			return nil, response
		}
		level := update.MaxVersionLevel
		written, repeated := levels[update.Feature]
		if current, _ := v.Image.Feature(update.Feature); level != current &&
			(!repeated || level != written) {
			levels[update.Feature] = level
			records = append(records, &record.FeatureLevelRecord{Name: update.Feature, Level: level})
		}
		response.Results = append(response.Results, kmsg.UpdateFeaturesResponseResult{
			Feature: update.Feature, ErrorMessage: kmsg.StringPtr("NONE")}) // Kafka's message on success
	}
	if request.ValidateOnly {
		return nil, response
	}
	return records, response
}

// checkFeature validates a change of a feature's level. Source: Kafka, FeatureControlManager.
func (v View) checkFeature(name string, level int16, kind int8) *fault {
	const all = "The update failed for all features since the following feature had an error: "
	invalid := func(reason string, arguments ...any) *fault {
		return faultf(kafka.ErrInvalidUpdateVersion, all+"Invalid update version %d for feature %s. "+
			reason, append([]any{level, name}, arguments...)...)
	}
	current, _ := v.Image.Feature(name)
	features := Features()
	if v.Layers().Clustered() {
		features = ClusterFeatures()
	}
	supported := slices.IndexFunc(features, func(f record.Feature) bool { return f.Name == name })
	switch {
	case kind < upgrade || kind > unsafeDowngrade:
		return invalid("The controller does not support the given upgrade type.")
	case level < 0:
		return invalid("A feature version cannot be less than 0.")
	case supported < 0:
		return invalid("Local controller %d does not support this feature.", v.NodeID)
	}
	if f := features[supported]; level < f.Min || level > f.Max {
		return invalid("Local controller %d only supports versions %d-%d", v.NodeID, f.Min, f.Max)
	}
	metadata, _ := v.Image.Feature(MetadataVersionFeature)
	switch lacking := v.unsupportedReason(name, level); {
	case name == TransactionVersionFeature && level == TransactionVersionMax &&
		metadata < transactionVersionFrom:
		return invalid("This level requires metadata.version %d.", transactionVersionFrom)
	case name == EligibleFeature && level > 0 && metadata < eligibleFrom:
		return invalid("This level requires metadata.version %d.", eligibleFrom)
	case name == EligibleFeature && level > 0 && !othersSupport(v.Image, kafka.NoBroker, name):
		return invalid("At least one broker has not registered support for this feature.")
	case level != current && lacking != "":
		return invalid("%s", lacking)
	case level >= current:
		return nil
	case kind == upgrade:
		return invalid("Can't downgrade the version of this feature without setting the upgrade type" +
			" to either safe or unsafe downgrade.")
	case name == TransactionVersionFeature && level == 0:
		// Level 0 differs only in its transaction records, which lack the tagged fields.
		return invalid("Use level 1: clients behave the same.")
	case name == TransactionVersionFeature:
		return nil // safe to lower: the broker serves clients of every level
	case isGroupFeature(name):
		return nil // safe to disable: the groups keep their state
	case name == EligibleFeature:
		return nil // safe to disable: SettleEligible then clears the ELRs
	case name == MetadataVersionFeature && level >= MetadataVersionMax && current < networkACLsFrom:
		return nil // safe to lower: both levels have the same records
	case name == GroupVersionFeature:
		return invalid("To disable the consumer protocol, remove it from" +
			" group.coordinator.rebalance.protocols.")
	}
	reason := "Refusing to perform the requested downgrade because it might delete metadata" +
		" information."
	if kind == unsafeDowngrade {
		reason = "Unsafe metadata downgrade is not supported in this version."
	}
	return faultf(kafka.ErrInvalidUpdateVersion, all+"Unsupported metadata.version downgrade from %d"+
		" to %d. %s", current, level, reason)
}
