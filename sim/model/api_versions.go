package model

import (
	"regexp"

	"odradek/core/kafka"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// apiVersions tells which APIs are served, in which versions, and which features there are:
//
//  0. a version that is not served is answered in version 0 with the range of this API alone
//  1. from version 3 on the client says what it is, in letters, digits, dots and dashes that begin
//     and end with a letter or digit: INVALID_REQUEST. Source: KIP-511
//  2. from version 5 on it may say which cluster and node it wants: REBOOTSTRAP_REQUIRED if it has
//     come to another. Source: KIP-1242
//
// Features that begin with level 0 are told from version 4 on. Source: KIP-1022.
func (k *Kafka) apiVersions(x *Exchange, q *kmsg.ApiVersionsRequest) kmsg.Response {
	answer := kmsg.NewPtrApiVersionsResponse()
	answer.FinalizedFeaturesEpoch = -1
	if api, _ := wire.Lookup(wire.KeyAPIVersions); !api.Serves(q.Version) {
		answer.ErrorCode = int16(kafka.ErrUnsupportedVersion)
		answer.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: api.Key, MinVersion: api.Min,
			MaxVersion: api.Max}}
		return answer
	}
	if q.Version >= 3 && !(isSoftware(q.ClientSoftwareName) && isSoftware(q.ClientSoftwareVersion)) {
		answer.ErrorCode = int16(kafka.ErrInvalidRequest)
		return answer
	}
	seen, _ := x.Seen.(*kmsg.ApiVersionsResponse)
	if seen == nil {
		seen = answer
	}
	refused := seen.ErrorCode == int16(kafka.ErrRebootstrapRequired)
	if q.Version >= 5 && q.ClusterID != nil && (q.NodeID != int32(k.Broker.ID) ||
		k.Broker.isAnother(*q.ClusterID, refused)) {
		answer.ErrorCode = int16(kafka.ErrRebootstrapRequired)
		return answer
	}
	k.Broker.FeaturesEpoch = max(k.Broker.FeaturesEpoch, seen.FinalizedFeaturesEpoch)
	answer.FinalizedFeaturesEpoch = k.Broker.FeaturesEpoch
	if k.Broker.Apache { // it serves more, and has more features
		answer.ApiKeys, answer.SupportedFeatures = seen.ApiKeys, seen.SupportedFeatures
		answer.FinalizedFeatures = seen.FinalizedFeatures
		return answer
	}
	for _, api := range wire.Table() {
		if wire.ForTelemetry(api.Key) {
			continue
		}
		answer.ApiKeys = append(answer.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: api.Key,
			MinVersion: api.Min, MaxVersion: api.Max})
	}
	for _, f := range features() {
		if f.least > 0 || q.Version >= 4 {
			answer.SupportedFeatures = append(answer.SupportedFeatures,
				kmsg.ApiVersionsResponseSupportedFeature{Name: f.name, MinVersion: f.least,
					MaxVersion: f.most})
		}
		answer.FinalizedFeatures = append(answer.FinalizedFeatures,
			kmsg.ApiVersionsResponseFinalizedFeature{Name: f.name, MinVersionLevel: f.most,
				MaxVersionLevel: f.most})
	}
	return answer
}

// isSoftware reports whether a client may give itself a name or version.
func isSoftware(name string) bool {
	return regexp.MustCompile(`^[a-zA-Z0-9]([a-zA-Z0-9.-]*[a-zA-Z0-9])?$`).MatchString(name)
}
