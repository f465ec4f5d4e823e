package session

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// UncreatableTopics returns the names of those topics that the caller is not authorized to create.
// It is for handlers that create topics on the caller's behalf, and audits them as CreateTopics.
func (q *Request) UncreatableTopics(topics []kmsg.CreateTopicsRequestTopic) (names []string) {
	s := q.Session.server
	if s.Node.Authorization == nil {
		return nil
	}
	// Run a CreateTopics request through the ACL guard with a handler that returns an empty response.
	// The result then lists only the topics that the guard denied.
	probe := &kmsg.CreateTopicsRequest{Topics: slices.Clone(topics)}
	guard := s.access.Guard(q.Caller, q.Session.ControllerListener)
	response := guard.Respond(probe, probe.ResponseKind)
	for _, topic := range response.(*kmsg.CreateTopicsResponse).Topics {
		names = append(names, topic.Topic)
	}
	return names
}
