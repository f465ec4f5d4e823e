package model

import (
	"regexp"

	"odradek/core/kafka"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// apiVersions returns the supported API versions and features:
//  1. An unsupported version gets a version 0 response with only the range of ApiVersions.
//  2. From version 3, the client software name and version must consist of letters, digits, dots
//     and dashes, and begin and end with a letter or digit: INVALID_REQUEST (KIP-511).
//  3. From version 5, the client may name the expected cluster and node. A mismatch is
//     REBOOTSTRAP_REQUIRED, and naming only one of them is INVALID_REQUEST (KIP-1242).
//
// Features whose minimum level is 0 are listed from version 4 (KIP-1022).
func (k *Kafka) apiVersions(x *Exchange, q *kmsg.ApiVersionsRequest) kmsg.Response {
	response := kmsg.NewPtrApiVersionsResponse()
	response.FinalizedFeaturesEpoch = -1
	if api, _ := wire.Lookup(wire.KeyAPIVersions); !api.Serves(q.Version) {
		response.ErrorCode = int16(kafka.ErrUnsupportedVersion)
		response.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: api.Key, MinVersion: api.Min,
			MaxVersion: api.Max}}
		return response
	}
	if q.Version >= 3 && !(isSoftware(q.ClientSoftwareName) && isSoftware(q.ClientSoftwareVersion)) ||
		q.Version >= 5 && (q.ClusterID != nil) != (q.NodeID != -1) {
		response.ErrorCode = int16(kafka.ErrInvalidRequest)
		return response
	}
	seen, _ := x.Seen.(*kmsg.ApiVersionsResponse)
	if seen == nil {
		seen = response
	}
	rejected := seen.ErrorCode == int16(kafka.ErrRebootstrapRequired)
	if q.Version >= 5 && q.ClusterID != nil && (q.NodeID != int32(k.Broker.ID) ||
		k.Broker.isOtherCluster(*q.ClusterID, rejected)) {
		response.ErrorCode = int16(kafka.ErrRebootstrapRequired)
		return response
	}
	k.Broker.FeaturesEpoch = max(k.Broker.FeaturesEpoch, seen.FinalizedFeaturesEpoch)
	response.FinalizedFeaturesEpoch = k.Broker.FeaturesEpoch
	if k.Broker.Apache { // it has more APIs and features: expect whatever it returned
		response.ApiKeys, response.SupportedFeatures = seen.ApiKeys, seen.SupportedFeatures
		response.FinalizedFeatures = seen.FinalizedFeatures
		return response
	}
	for _, api := range wire.Table() {
		if wire.ForTelemetry(api.Key) {
			continue
		}
		response.ApiKeys = append(response.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: api.Key,
			MinVersion: api.Min, MaxVersion: api.Max})
	}
	for _, f := range features() {
		if f.least > 0 || q.Version >= 4 {
			response.SupportedFeatures = append(response.SupportedFeatures,
				kmsg.ApiVersionsResponseSupportedFeature{Name: f.name, MinVersion: f.least,
					MaxVersion: f.most})
		}
		response.FinalizedFeatures = append(response.FinalizedFeatures,
			kmsg.ApiVersionsResponseFinalizedFeature{Name: f.name, MinVersionLevel: k.Broker.level(f),
				MaxVersionLevel: k.Broker.level(f)})
	}
	return response
}

// isSoftware reports whether name is a valid client software name or version.
func isSoftware(name string) bool {
	return regexp.MustCompile(`^[a-zA-Z0-9]([a-zA-Z0-9.-]*[a-zA-Z0-9])?$`).MatchString(name)
}
