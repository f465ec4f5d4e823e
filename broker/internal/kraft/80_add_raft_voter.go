package kraft

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/membership"
	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// AddRaftVoter (key 80) adds a caught-up controller to the voter set. A static quorum
// (kraft.version 0) returns UNSUPPORTED_VERSION, as in Kafka. Source: KIP-853.
//
// Version 1 lets the sender ask for a response before the change is committed (KIP-1186). This
// handler ignores that option and always waits for the commit, which cannot deadlock because the
// joining node keeps fetching the log while it waits.
func (m *Manager) addRaftVoter(t *task.Task, q *session.Request,
	body *kmsg.AddRaftVoterRequest) kmsg.Response {
	response := kmsg.NewPtrAddRaftVoterResponse()
	if response.ErrorCode, response.ErrorMessage = m.validateVoter("Add", "adding", body.ClusterID,
		body.VoterID, body.VoterDirectoryID); response.ErrorCode != 0 {
		return response
	}
	if !q.Session.ControllerListener {
		return m.forwardToQuorumLeader(t, q,
			func(t *task.Task, first *Manager, q *session.Request) kmsg.Response {
				return first.addRaftVoter(t, q, body)
			})
	}
	node := record.VoterNode{Voter: record.Voter{ID: kafka.BrokerID(body.VoterID),
		DirectoryID: body.VoterDirectoryID}, KRaftMax: membership.KRaftVersion}
	for _, l := range body.Listeners {
		node.Endpoints = append(node.Endpoints, record.Endpoint{Name: l.Name, Host: l.Host, Port: l.Port})
	}
	at, reachable := m.quorum.AddressOf(node)
	if !reachable {
		response.ErrorCode, response.ErrorMessage = int16(kafka.ErrInvalidRequest), kmsg.StringPtr(
			"Add voter request didn't include the endpoint for the default listener "+
				m.Node.Cluster.Controllers.Name)
		return response
	}
	response.ErrorCode, response.ErrorMessage = m.addVoterAt(t, node, at)
	return response
}

// addVoterAt adds a voter if it is reachable and supports the cluster's features.
func (m *Manager) addVoterAt(t *task.Task, node record.VoterNode, at env.Address) (int16, *string) {
	reported, unreachable := m.dialer.ControllerFeatures(t, at, node.ID)
	view := controller.ViewOf(m.Context).At(m.metadataLoader.image)
	if code, err := view.CheckNewVoter(node.ID, reported); err != nil {
		return int16(code), kmsg.StringPtr(err.Error())
	}
	if unreachable != nil {
		return int16(kafka.ErrRequestTimedOut), kmsg.StringPtr(
			fmt.Sprintf("node %d is unreachable at %s: %v", node.ID, at, unreachable))
	}
	return voterChangeError(m.quorum.Add(t, node), node.Voter)
}

// voterChangeError returns the error code and message for the result of a voter change.
func voterChangeError(code kafka.ErrorCode, voter record.Voter) (int16, *string) {
	text := ""
	key := fmt.Sprintf("ReplicaKey(id=%d, directoryId=%v)", voter.ID, kafka.TopicID(voter.DirectoryID))
	switch code {
	case kafka.None:
		return 0, nil
	case kafka.ErrDuplicateVoter:
		text = fmt.Sprintf("The voter id for %s is already part of the set of voters", key)
	case kafka.ErrVoterNotFound:
		text = fmt.Sprintf("Cannot remove voter %s: it is not in the voter set, or is the only voter",
			key)
	case kafka.ErrNotLeaderOrFollower:
		text = "This node is not the quorum leader"
	default:
		text = fmt.Sprintf("%s is unreachable or has not caught up with the metadata log, or another "+
			"voter change is in progress", key)
	}
	return int16(code), &text
}

// validateVoter checks the cluster ID, voter and kraft.version of a voter change. Code 0 means
// valid.
func (m *Manager) validateVoter(verb, gerund string, cluster *string, voter int32,
	directory [16]byte) (code int16, message *string) {
	reject := func(code kafka.ErrorCode, format string, arguments ...any) (int16, *string) {
		text := fmt.Sprintf(format, arguments...)
		return int16(code), &text
	}
	switch {
	case cluster != nil && *cluster != m.ClusterID:
		return reject(kafka.ErrInconsistentClusterID,
			`The given id "%s" doesn't match the cluster id "%s"`, *cluster, m.ClusterID)
	case voter < 0 || directory == [16]byte{}:
		return reject(kafka.ErrInvalidRequest, "%s voter request didn't include a valid voter", verb)
	case m.Node.Cluster == nil ||
		len(m.Node.Cluster.Voters) > 0 && m.Image.Quorum().KRaftVersion == 0:
		return reject(kafka.ErrUnsupportedVersion,
			"Cluster doesn't support %s voter because the kraft.version feature is 0", gerund)
	}
	return 0, nil
}
