package kraft

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// RemoveRaftVoter (key 81) removes a controller from the voter set; the node keeps running. A
// static quorum rejects it, like AddRaftVoter.
func (m *Manager) removeRaftVoter(t *task.Task, q *session.Request,
	body *kmsg.RemoveRaftVoterRequest) kmsg.Response {
	response := kmsg.NewPtrRemoveRaftVoterResponse()
	if response.ErrorCode, response.ErrorMessage = m.validateVoter("Remove", "removing",
		body.ClusterID,
		body.VoterID, body.VoterDirectoryID); response.ErrorCode != 0 {
		return response
	}
	if !q.Session.ControllerListener {
		return m.forwardToQuorumLeader(t, q,
			func(t *task.Task, first *Manager, q *session.Request) kmsg.Response {
				return first.removeRaftVoter(t, q, body)
			})
	}
	voter := record.Voter{ID: kafka.BrokerID(body.VoterID), DirectoryID: body.VoterDirectoryID}
	response.ErrorCode, response.ErrorMessage = voterChangeError(m.quorum.Remove(t, voter), voter)
	return response
}
