package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/cluster"
	"odradek/broker/internal/membership"
	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/core/wire"
)

// clientNameBytesMax bounds what a client may call itself; the rule itself is
// KIP-511's.
const clientNameBytesMax = 255

// ApiVersions (key 18) tells which APIs are served in which versions, and at
// which levels features are finalized: the first request of every client.
//
// An unknown version of it is answered in version 0 with UNSUPPORTED_VERSION
// and the range of ApiVersions itself.
//
// Versions: 3 the client says what it is (KIP-511), features (KIP-584); 4
// features from level 0 (KIP-1022); 5 the client says which cluster and node it
// thinks it has reached (KIP-1242).
func (s *Shard) apiVersions(_ *task.Task, q *session.Request,
	body *kmsg.ApiVersionsRequest) kmsg.Response {
	response := kmsg.NewPtrApiVersionsResponse()
	if body.Version >= 3 {
		if !isClientName(body.ClientSoftwareName) || !isClientName(body.ClientSoftwareVersion) {
			response.ErrorCode = int16(kafka.ErrInvalidRequest)
			response.FinalizedFeaturesEpoch = -1
			return response
		}
		q.Session.SoftwareName = body.ClientSoftwareName
		q.Session.SoftwareVersion = body.ClientSoftwareVersion
	}
	if body.Version >= 5 && body.ClusterID != nil &&
		(*body.ClusterID != s.ctx.ClusterID || body.NodeID != int32(s.ctx.Node.NodeID)) {
		response.ErrorCode = int16(kafka.ErrRebootstrapRequired)
		return response
	}
	q.Session.VersionsNegotiated()
	response.ApiKeys = s.servedKeys(q.Session.ControllerListener)
	s.addFeatures(response, body.Version)
	return response
}

// servedKeys are the APIs for clients, and at a listener for controllers those for nodes, too.
func (s *Shard) servedKeys(peers bool) []kmsg.ApiVersionsResponseApiKey {
	var keys []kmsg.ApiVersionsResponseApiKey
	served := wire.Table()
	if peers {
		served = append(served, wire.PeerTable()...)
	}
	for _, api := range served {
		if wire.ForTelemetry(api.Key) && s.telemetry == nil {
			continue
		}
		keys = append(keys, kmsg.ApiVersionsResponseApiKey{
			ApiKey: api.Key, MinVersion: api.Min, MaxVersion: api.Max})
	}
	return keys
}

// addFeatures tells the features. Clients of before version 4 take a range that begins at 0 for
// broken (KIP-1022).
func (s *Shard) addFeatures(response *kmsg.ApiVersionsResponse, version int16) {
	response.FinalizedFeaturesEpoch = int64(s.ctx.Image.Provenance().LastOffset)
	var supported []record.Feature
	if broker := s.ctx.Image.Broker(s.ctx.Node.NodeID); broker != nil {
		supported = broker.Features
	} else if s.ctx.Node.Cluster != nil {
		supported = cluster.Features()
	}
	for _, f := range supported {
		if f.Min == 0 && version < 4 || f.Name == controller.DurableFeature ||
			f.Name == controller.RecoveryFeature {
			continue
		}
		response.SupportedFeatures = append(response.SupportedFeatures,
			kmsg.ApiVersionsResponseSupportedFeature{Name: f.Name,
				MinVersion: f.Min, MaxVersion: f.Max})
	}
	if level := s.ctx.Image.Quorum().KRaftVersion; level > 0 {
		response.FinalizedFeatures = append(response.FinalizedFeatures,
			kmsg.ApiVersionsResponseFinalizedFeature{Name: membership.KRaftVersionFeature,
				MinVersionLevel: level,
				MaxVersionLevel: level})
	}
	for name, level := range s.ctx.Image.Features() {
		response.FinalizedFeatures = append(response.FinalizedFeatures,
			kmsg.ApiVersionsResponseFinalizedFeature{Name: name,
				MinVersionLevel: level, MaxVersionLevel: level})
	}
}

// isClientName is KIP-511's rule: letters, digits, dots and dashes, beginning
// and ending with a letter or digit.
func isClientName(name string) bool {
	if name == "" || len(name) > clientNameBytesMax {
		return false
	}
	for i := range len(name) {
		c := name[i]
		word := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9'
		inner := (c == '.' || c == '-') && i > 0 && i < len(name)-1
		if !word && !inner {
			return false
		}
	}
	return true
}
