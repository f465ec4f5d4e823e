package coordination

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/authorize"
	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/task"
)

// FindCoordinator (key 10) returns the broker that coordinates a group, a transactional ID or a
// share partition.
//
// The first lookup creates the coordinator's internal topic; see Kind. Kafka returns
// COORDINATOR_NOT_AVAILABLE during the creation, whereas this response waits for it.
//
// Version 1 adds the coordinator type (KIP-98), version 4 batched keys (KIP-699), and version 6
// share groups (KIP-932).
func (r *Router) findCoordinator(t *task.Task, q *session.Request,
	body *kmsg.FindCoordinatorRequest) kmsg.Response {
	response := kmsg.NewPtrFindCoordinatorResponse()
	known := map[Location]foundCoordinator{}
	if body.Version < 4 {
		found := r.coordinatorOf(t, q, body.CoordinatorType, body.CoordinatorKey, body.Version, known)
		response.ErrorCode = int16(found.code)
		response.NodeID, response.Host, response.Port = found.node.ID, found.node.Host, found.node.Port
		response.ErrorMessage = found.message
		if found.code == kafka.None {
			response.ErrorMessage = kmsg.StringPtr("NONE") // as Kafka does
		}
		return response
	}
	for _, key := range body.CoordinatorKeys {
		t.Pace(1)
		found := r.coordinatorOf(t, q, body.CoordinatorType, key, body.Version, known)
		c := kmsg.NewFindCoordinatorResponseCoordinator()
		c.Key, c.NodeID, c.Host, c.Port = key, found.node.ID, found.node.Host, found.node.Port
		c.ErrorCode, c.ErrorMessage = int16(found.code), found.message
		if found.code == kafka.None {
			c.ErrorMessage = new(string) // as Kafka does
		}
		response.Coordinators = append(response.Coordinators, c)
	}
	return response
}

// foundCoordinator is the result for one key.
type foundCoordinator struct {
	node    session.ReachableBroker
	code    kafka.ErrorCode
	message *string
}

func noCoordinator(code kafka.ErrorCode, message string) foundCoordinator {
	return foundCoordinator{session.ReachableBroker{ID: int32(kafka.NoBroker), Port: -1}, code,
		&message}
}

// coordinatorOf looks up one key. known holds the request's earlier results; the zero Location
// stands for an internal topic that could not be created.
func (r *Router) coordinatorOf(t *task.Task, q *session.Request, keyType int8, key string,
	version int16, known map[Location]foundCoordinator) foundCoordinator {
	kind := r.Kinds.byKeyType(keyType)
	switch {
	case kind == nil || keyType == shareKeyType && version < 4:
		return noCoordinator(kafka.ErrInvalidRequest, "This most likely occurs because of a request"+
			" being malformed by the client library or the message was sent to an incompatible"+
			" broker. See the broker logs for more details.")
	case kind.ValidKey != nil && !kind.ValidKey(key, version):
		return noCoordinator(kafka.ErrInvalidRequest, "")
	}
	location, _ := r.Locate(kind, key)
	if found, ok := known[location]; ok {
		return found
	}
	location, ok := r.LocateOrCreate(t, q, kind, key)
	if ok {
		known[location] = r.leaderOf(q, location)
	} else { // the client retries
		known[location] = noCoordinator(kafka.ErrCoordinatorNotAvailable, coordinatorNotAvailable)
	}
	return known[location]
}

func (r *Router) leaderOf(q *session.Request, location Location) foundCoordinator {
	leader := r.Image.Partition(location.Partition).Leader
	for _, b := range q.Session.ReachableBrokers() {
		if b.ID == int32(leader) {
			return foundCoordinator{node: b}
		}
	}
	return noCoordinator(kafka.ErrCoordinatorNotAvailable, coordinatorNotAvailable)
}

// LocateOrCreate is like Locate, but creates the internal topic if it is missing.
func (r *Router) LocateOrCreate(t *task.Task, q *session.Request, kind *Kind, key string) (
	location Location, ok bool) {
	if location, ok = r.Locate(kind, key); !ok {
		creation := kind.Creation(controller.ViewOf(r.Context))
		r.cluster.SendToController(t, authorize.AsNode(q.Caller), creation)
		location, ok = r.Locate(kind, key)
	}
	return location, ok
}

const coordinatorNotAvailable = "The coordinator is not available."
