package broker

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/kraft"
	"odradek/broker/internal/membership"
	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/peer"
	"odradek/core/task"
	"odradek/core/wire"
)

// clientNameBytesMax limits the length of a client's software name and version (KIP-511).
const clientNameBytesMax = 255

// ApiVersions (key 18) returns the supported API versions and the finalized feature levels. It is
// the first request of every client.
//
// An unsupported version gets a version 0 response with UNSUPPORTED_VERSION and the version range
// of ApiVersions itself.
//
// Version 3 adds the client's software name and version (KIP-511), and features (KIP-584). Version
// 4 adds features with minimum level 0 (KIP-1022). Version 5 adds the cluster ID and node ID that
// the client expects (KIP-1242); it must send both or neither.
func (s *Shard) apiVersions(t *task.Task, q *session.Request,
	body *kmsg.ApiVersionsRequest) kmsg.Response {
	response := kmsg.NewPtrApiVersionsResponse()
	if body.Version >= 3 {
		if !isClientName(body.ClientSoftwareName) || !isClientName(body.ClientSoftwareVersion) ||
			body.Version >= 5 && (body.ClusterID == nil) != (body.NodeID == -1) {
			response.ErrorCode = int16(kafka.ErrInvalidRequest)
			response.FinalizedFeaturesEpoch = -1
			return response
		}
		q.Session.SoftwareName = body.ClientSoftwareName
		q.Session.SoftwareVersion = body.ClientSoftwareVersion
	}
	// Check the IDs even before authentication: a node verifies its peer before it sends credentials.
	if body.Version >= 5 && body.ClusterID != nil &&
		(*body.ClusterID != s.ctx.ClusterID || body.NodeID != int32(s.ctx.Node.NodeID)) {
		response.ErrorCode = int16(kafka.ErrRebootstrapRequired)
		return response
	}
	q.Session.VersionsNegotiated()
	response.ApiKeys = s.servedKeys(q.Session.ControllerListener)
	s.addFeatures(response, body.Version)
	if body.ClientSoftwareName == peer.SoftwareName {
		response.UnknownTags.Set(peer.SoftwareTag, nil)
		s.timekeeper.Respond(t, &body.UnknownTags, &response.UnknownTags)
	}
	return response
}

// servedKeys returns the client APIs and, on the controller listener, the inter-node APIs.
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

// addFeatures adds the supported and finalized features. Before version 4 it omits features with
// minimum level 0, because older clients reject them (KIP-1022).
func (s *Shard) addFeatures(response *kmsg.ApiVersionsResponse, version int16) {
	response.FinalizedFeaturesEpoch = int64(s.ctx.Image.Provenance().LastOffset)
	var supported []record.Feature
	if broker := s.ctx.Image.Broker(s.ctx.Node.NodeID); broker != nil && s.ctx.IsBroker() {
		supported = broker.Features
	} else if s.ctx.Node.Cluster != nil {
		supported = kraft.Features()
	}
	for _, f := range supported {
		if f.Min == 0 && version < 4 || strings.HasPrefix(f.Name, controller.OwnFeaturePrefix) {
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

// isClientName reports whether name follows KIP-511: letters, digits, dots and dashes, beginning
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
