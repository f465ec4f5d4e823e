package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/remote"
)

// The election types of ElectLeaders (KIP-460).
const (
	preferredElection = 0
	uncleanElection   = 1
)

// electionMessageBytesMax limits the total size of the error messages in one response. Beyond it,
// partitions get only an error code. Without the limit, a small request that lists 200,000
// partitions of an unknown topic would get the topic's name, which may be long, repeated for each.
const electionMessageBytesMax = 16 << 20

// ElectLeaders handles an ElectLeaders request, versions 0 to 2. A preferred election moves
// leadership to the preferred leader if it is in the ISR. An unclean election gives a leaderless
// partition a leader that may lack records, or that starts with an empty log if no running broker
// has one. Each partition gets one of:
//   - NONE: it has a new leader;
//   - ELECTION_NOT_NEEDED: it already has the requested leader;
//   - PREFERRED_LEADER_NOT_AVAILABLE, ELIGIBLE_LEADERS_NOT_AVAILABLE: no replica qualifies;
//   - UNKNOWN_TOPIC_OR_PARTITION;
//   - INVALID_REQUEST, for all partitions: the election type is unknown;
//   - REQUEST_TIMED_OUT, for all partitions: the timeout is not positive.
//
// If Topics is nil, the request covers all partitions. The response then lists every topic, but
// omits the partitions that need no election.
//
// Version 1 adds unclean elections and a top-level error (KIP-460). Odradek adds an election
// type with which an operator accepts the loss of records; see accept_loss.go.
func ElectLeaders(v View, _ *kafka.Caller,
	request *kmsg.ElectLeadersRequest) ([]record.Record, *kmsg.ElectLeadersResponse) {
	response := request.ResponseKind().(*kmsg.ElectLeadersResponse)
	if acceptance, ok := remote.ReadAcceptance(request); ok {
		records, result := v.acceptLosses(request.Topics[0].Topic, acceptance)
		response.Topics = append(response.Topics, result)
		return records, response
	}
	problem := checkElection(request)
	response.ErrorCode, _ = problem.fields()
	e := &election{view: v, kind: request.ElectionType}
	if request.Topics == nil {
		if problem == nil {
			response.Topics = e.electAll()
		}
		return e.records, response
	}
	messageBytes := 0
	for _, wanted := range request.Topics {
		topic := kmsg.NewElectLeadersResponseTopic()
		topic.Topic = wanted.Topic
		found, problem := v.Image.Topic(wanted.Topic), problem
		if problem == nil && found == nil {
			problem = faultf(kafka.ErrUnknownTopicOrPartition, "No such topic as %s", wanted.Topic)
		}
		for _, p := range wanted.Partitions {
			reason := problem
			if reason == nil {
				reason = e.elect(found, kafka.Partition(p))
			}
			result := electionResult(p, reason)
			if result.ErrorMessage != nil {
				messageBytes += len(*result.ErrorMessage)
			}
			if messageBytes > electionMessageBytesMax {
				result.ErrorMessage = nil
			}
			topic.Partitions = append(topic.Partitions, result)
		}
		response.Topics = append(response.Topics, topic)
	}
	return e.records, response
}

// checkElection returns the request's top-level error, if any.
func checkElection(request *kmsg.ElectLeadersRequest) *fault {
	if kind := request.ElectionType; kind != preferredElection && kind != uncleanElection {
		return faultf(kafka.ErrInvalidRequest, "Unknown election type %d", kind)
	}
	if request.TimeoutMillis <= 0 {
		return &fault{code: kafka.ErrRequestTimedOut}
	}
	return nil
}

// election is the state of one ElectLeaders request.
type election struct {
	view    View
	kind    int8
	records []record.Record
	// automatic is set if the topics' settings have caused the elections.
	automatic bool
}

// electAll elects leaders for all partitions that need one.
func (e *election) electAll() []kmsg.ElectLeadersResponseTopic {
	var topics []kmsg.ElectLeadersResponseTopic
	for found := range e.view.Image.Topics() {
		topic := kmsg.NewElectLeadersResponseTopic()
		topic.Topic = found.Name
		for p := range found.Partitions() {
			problem := e.elect(found, kafka.Partition(p))
			if problem == nil || problem.code != kafka.ErrElectionNotNeeded {
				topic.Partitions = append(topic.Partitions, electionResult(int32(p), problem))
			}
		}
		topics = append(topics, topic)
	}
	return topics
}

// elect elects a new leader for a partition, or returns an error.
func (e *election) elect(topic *image.Topic, id kafka.Partition) *fault {
	p := topic.Partition(id)
	switch {
	case p == nil:
		return faultf(kafka.ErrUnknownTopicOrPartition, "No such partition as %s-%d", topic.Name, id)
	case e.kind == uncleanElection && e.view.hasLeader(p),
		e.kind == preferredElection && p.Leader == p.Replicas[0]:
		return plainFault(kafka.ErrElectionNotNeeded)
	case len(e.records) >= recordsPerRequestMax:
		return plainFault(kafka.ErrRequestTimedOut)
	}
	c := e.view.changeOf(topic.ID, id, p)
	c.preferred, c.unclean = e.kind == preferredElection, e.kind == uncleanElection
	c.endsRecovery = !e.automatic
	if c.unclean && !e.automatic && c.hasLostAllLogs() {
		if len(e.records)+2 > recordsPerRequestMax {
			return plainFault(kafka.ErrRequestTimedOut)
		}
		e.records = append(e.records, c.startEmpty()...)
		return nil
	}
	// Ignore a change that does not elect the requested leader, such as one that only clears the ELR.
	if change := c.record(); change != nil && change.Leader >= 0 &&
		(c.unclean || change.Leader == c.replicas[0]) {
		e.records = append(e.records, change)
		return nil
	}
	if e.kind == uncleanElection {
		return plainFault(kafka.ErrEligibleLeadersNotAvailable)
	}
	return plainFault(kafka.ErrPreferredLeaderNotAvailable)
}

// hasLeader reports whether a partition has a leader whose replica is online. A standalone node
// remains the leader of its offline replicas.
func (v View) hasLeader(p *image.Partition) bool {
	if b := v.Image.Broker(p.Leader); b != nil {
		return b.HasOnlineDir(p.Directory(b.ID))
	}
	return p.Leader != kafka.NoBroker
}

func electionResult(p int32, problem *fault) kmsg.ElectLeadersResponseTopicPartition {
	result := kmsg.NewElectLeadersResponseTopicPartition()
	result.Partition = p
	result.ErrorCode, result.ErrorMessage = problem.fields()
	return result
}
