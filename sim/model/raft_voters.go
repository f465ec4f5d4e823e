package model

import (
	"strconv"
	"strings"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// addRaftVoter always fails, because the voter set cannot change at kraft.version 0 (KIP-853). An
// invalid cluster ID or voter is reported in preference to that error.

func (k *Kafka) addRaftVoter(x *Exchange, q *kmsg.AddRaftVoterRequest) kmsg.Response {
	response := kmsg.NewPtrAddRaftVoterResponse()
	var message *string
	if seen, ok := x.Seen.(*kmsg.AddRaftVoterResponse); ok {
		message = seen.ErrorMessage
	}
	response.ErrorCode, response.ErrorMessage = k.voterError(q.ClusterID, q.VoterID,
		q.VoterDirectoryID, message, "Add", "adding").fields()
	return response
}

func (k *Kafka) removeRaftVoter(x *Exchange, q *kmsg.RemoveRaftVoterRequest) kmsg.Response {
	response := kmsg.NewPtrRemoveRaftVoterResponse()
	var message *string
	if seen, ok := x.Seen.(*kmsg.RemoveRaftVoterResponse); ok {
		message = seen.ErrorMessage
	}
	response.ErrorCode, response.ErrorMessage = k.voterError(q.ClusterID, q.VoterID,
		q.VoterDirectoryID, message, "Remove", "removing").fields()
	return response
}

// voterError returns the error for a voter change. If the cluster ID is still unknown, it is
// learned from the observed message.
func (k *Kafka) voterError(cluster *string, voter int32, directory [16]byte, seen *string,
	verb, gerund string) *apiError {
	const matches = "doesn't match the cluster id "
	if seen != nil && k.Broker.ClusterID == "" {
		_, quoted, _ := strings.Cut(*seen, matches)
		if id, err := strconv.Unquote(quoted); err == nil {
			k.Broker.learnCluster(&id)
		}
	}
	switch {
	case cluster != nil && k.Broker.isOtherCluster(*cluster, false):
		return errorf(kafka.ErrInconsistentClusterID, `The given id "%s" `+matches+`"%s"`, *cluster,
			k.Broker.ClusterID)
	case voter < 0 || directory == [16]byte{}:
		return errorf(kafka.ErrInvalidRequest, "%s voter request didn't include a valid voter", verb)
	}
	return errorf(kafka.ErrUnsupportedVersion,
		"Cluster doesn't support %s voter because the kraft.version feature is 0", gerund)
}
