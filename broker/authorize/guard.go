package authorize

import (
	"odradek/controller"
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Guard authorizes one request, by one image of the metadata.
type Guard struct {
	Authorizer acl.Authorizer
	Caller     *kafka.Caller
	// View resolves topic ids and has the node's settings.
	View  controller.View
	Audit *Audit
	// AtControllers is set if the request came in at a listener for controllers, and Forwarded if it
	// came in an Envelope: the node that sent it has logged what it changes.
	AtControllers, Forwarded bool

	who    acl.Subject
	key    int16
	rights wire.Rights
	// instead is the decision about rights.Instead.
	instead acl.Decision
	handle  func() kmsg.Response
}

// Answer authorizes a request and returns its answer; nil closes the connection. It removes the
// refused parts from q itself, and calls handle at most once to answer what is left.
func (g *Guard) Answer(q kmsg.Request, handle func() kmsg.Response) kmsg.Response {
	g.begin(q.Key())
	g.handle = handle
	if g.Authorizer.IsSuperUser(&g.who) && !g.Audit.LogChanges {
		return handle()
	}
	if check := checkOf(g.key); check != nil {
		return check(g, q)
	}
	switch r := g.rights; {
	case r.Open:
		return handle()
	case r.Cluster == 0 || r.TransactionalID != 0 || r.Group != 0 || r.Topic != 0:
		return nil
	case !g.cluster():
		return g.refuseCluster(q)
	}
	response := handle()
	if !g.Forwarded {
		g.Audit.changedACLs(g.Caller, q, response)
	}
	return response
}

func (g *Guard) begin(key int16) {
	g.who, g.key, g.rights = acl.NewSubject(g.Caller.Principal, g.Caller.Host), key, wire.RightsOf(key)
	if g.rights.Instead != 0 {
		g.instead = g.Authorizer.Authorize(&g.who, OnCluster(g.rights.Instead))
	}
}

// OnCluster is an operation on the cluster.
func OnCluster(operation acl.Operation) acl.Action {
	return acl.Action{Operation: operation, Resource: acl.Cluster, Name: acl.ClusterName}
}

// cluster, transactionalID, group and topic report whether the caller has the API's right to a
// resource that it has named. A refusal is counted and logged.

func (g *Guard) cluster() bool { return g.require(g.rights.Cluster, acl.Cluster, acl.ClusterName) }

func (g *Guard) transactionalID(id string) bool {
	return g.require(g.rights.TransactionalID, acl.TransactionalID, id)
}

func (g *Guard) group(id string) bool { return g.require(g.rights.Group, acl.Group, id) }

func (g *Guard) topic(name string) bool { return g.require(g.rights.Topic, acl.Topic, name) }

func (g *Guard) deniesTopic(name string) bool { return !g.topic(name) }

func (g *Guard) require(operation acl.Operation, resource acl.ResourceType, name string) bool {
	action := acl.Action{Operation: operation, Resource: resource, Name: name}
	decision := g.instead
	if !decision.Allowed {
		decision = g.Authorizer.Authorize(&g.who, action)
	}
	if !decision.Allowed || !g.Forwarded {
		g.Audit.record(g.Caller, g.key, action, decision)
	}
	return decision.Allowed
}

// may is for resources that the caller has not named: leaving them out is not logged.
func (g *Guard) may(operation acl.Operation, resource acl.ResourceType, name string) bool {
	action := acl.Action{Operation: operation, Resource: resource, Name: name}
	return g.Authorizer.Authorize(&g.who, action).Allowed
}

// notLoaded reports whether the caller has no rights because the node is still starting. Handlers
// that ask the view's ACLs themselves do not know that.
func (g *Guard) notLoaded() bool {
	return g.Authorizer.Entries == nil && !g.Authorizer.IsSuperUser(&g.who)
}

func (g *Guard) hidesTopic(name string) bool { return !g.may(acl.Describe, acl.Topic, name) }

// topicError is topic for one that is named by its id in some versions. It returns the error to
// answer with, or None.
func (g *Guard) topicError(byID bool, name string, id kafka.TopicID) kafka.ErrorCode {
	if byID {
		topic := g.View.Image.TopicByID(id)
		if topic == nil {
			return kafka.ErrUnknownTopicID
		}
		name = topic.Name
	}
	if !g.topic(name) {
		return kafka.ErrTopicAuthorizationFailed
	}
	return kafka.None
}

// operationsNotAsked is the value of authorized operations that an answer does not tell.
const operationsNotAsked = -1 << 31

// limitOperations reduces the authorized operations in an answer, which handlers fill in for a
// caller who may do everything.
func (g *Guard) limitOperations(bits *int32, resource acl.ResourceType, name string) {
	switch {
	case *bits == operationsNotAsked:
	case resource == acl.Cluster && !g.may(acl.Describe, resource, name):
		*bits = 0
	default:
		*bits = g.Authorizer.Operations(&g.who, resource, name)
	}
}

// take removes the elements from a list that are not allowed, and returns them. A list that was not
// null stays so, since null means "all" in many requests.
func take[T any](list *[]T, allowed func(T) bool) (refused []T) {
	kept := (*list)[:0]
	for _, one := range *list {
		if allowed(one) {
			kept = append(kept, one)
		} else {
			refused = append(refused, one)
		}
	}
	*list = kept
	return refused
}

// amend has the handler answer, and changes its answer if there is one.
func amend[R kmsg.Response](g *Guard, change func(R)) kmsg.Response {
	response := g.handle()
	if response != nil {
		change(response.(R))
	}
	return response
}

// amendRest is amend for a request that is not handled at all if nothing of it is left.
func amendRest[R kmsg.Response](g *Guard, q kmsg.Request, left int, change func(R)) kmsg.Response {
	if left == 0 {
		g.handle = q.ResponseKind
	}
	return amend(g, change)
}

// Error codes as responses have them.
const (
	topicDenied   = int16(kafka.ErrTopicAuthorizationFailed)
	groupDenied   = int16(kafka.ErrGroupAuthorizationFailed)
	clusterDenied = int16(kafka.ErrClusterAuthorizationFailed)
	idDenied      = int16(kafka.ErrTransactionalIDAuthorizationFailed)
)

// sentence is Kafka's message for one of these codes.
func sentence(code int16) *string {
	switch code {
	case topicDenied:
		return kmsg.StringPtr("Topic authorization failed.")
	case groupDenied:
		return kmsg.StringPtr("Group authorization failed.")
	case idDenied:
		return kmsg.StringPtr("Transactional Id authorization failed.")
	}
	return kmsg.StringPtr("Cluster authorization failed.")
}
