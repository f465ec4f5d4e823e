package kraft

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/membership"
	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// UpdateRaftVoter (key 82) reports a voter's changed endpoints to the quorum leader. Source:
// KIP-853.
func (m *Manager) updateRaftVoter(t *task.Task, _ *session.Request,
	body *kmsg.UpdateRaftVoterRequest) kmsg.Response {
	response := kmsg.NewPtrUpdateRaftVoterResponse()
	epoch := kafka.LeaderEpoch(body.CurrentLeaderEpoch)
	rejection, _ := m.validateVoter("Update", "updating", body.ClusterID, body.VoterID,
		body.VoterDirectoryID)
	switch {
	case kafka.ErrorCode(rejection) == kafka.ErrInconsistentClusterID:
		response.ErrorCode = rejection
	case epoch < m.quorum.Epoch():
		response.ErrorCode = int16(kafka.ErrFencedLeaderEpoch)
	case epoch > m.quorum.Epoch():
		response.ErrorCode = int16(kafka.ErrUnknownLeaderEpoch)
	case rejection != 0:
		response.ErrorCode = rejection
	default:
		node := record.VoterNode{Voter: record.Voter{ID: kafka.BrokerID(body.VoterID),
			DirectoryID: body.VoterDirectoryID}, KRaftMin: body.KRaftVersionFeature.MinSupportedVersion,
			KRaftMax: body.KRaftVersionFeature.MaxSupportedVersion}
		for _, l := range body.Listeners {
			node.Endpoints = append(node.Endpoints,
				record.Endpoint{Name: l.Name, Host: l.Host, Port: l.Port})
		}
		code := kafka.ErrInvalidRequest
		if at, ok := m.quorum.AddressOf(node); ok && node.KRaftMax >= membership.KRaftVersion {
			if code = kafka.ErrRequestTimedOut; m.dialer.Reachable(t, at) {
				code = m.quorum.Update(t, node)
			}
		}
		response.ErrorCode = int16(code)
	}
	leader := &response.CurrentLeader
	leader.LeaderID, leader.LeaderEpoch = int32(m.quorum.Leader()), int32(m.quorum.Epoch())
	if host, port, known := m.quorum.Endpoint(m.quorum.Leader()); known {
		leader.Host, leader.Port = host, int32(port)
	}
	return response
}
