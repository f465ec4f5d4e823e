package authorize

import (
	"odradek/controller"
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Guard authorizes one request against one metadata image.
type Guard struct {
	Authorizer acl.Authorizer
	Caller     *kafka.Caller
	// View resolves topic IDs and provides the node's settings.
	View  controller.View
	Audit *Audit
	// AtControllers is set if the request arrived on a controller listener. Forwarded is set if it
	// arrived in an Envelope, in which case the forwarding node has already written the request's
	// changes to its audit log.
	AtControllers, Forwarded bool
	// Task, if set, is the task that calls Respond. It may then yield between two resources.
	Task *task.Task

	subject     acl.Subject
	key         int16
	permissions wire.Permissions
	// override is the decision on rights.Instead, the cluster permission that replaces per-resource
	// checks.
	override acl.Decision
	handle   func() kmsg.Response
	// topics is set for a request that names many topics.
	topics *TopicChecker
}

// Respond authorizes a request and returns its response, or nil to close the connection. It removes
// denied resources from q in place, and calls handle at most once for the rest.
func (g *Guard) Respond(q kmsg.Request, handle func() kmsg.Response) kmsg.Response {
	g.begin(q.Key())
	g.handle = handle
	g.topics = nil
	if g.Authorizer.IsSuperUser(&g.subject) && !g.Audit.LogChanges {
		return handle()
	}
	if check := checkOf(g.key); check != nil {
		return check(g, q)
	}
	switch r := g.permissions; {
	case r.Open:
		return handle()
	case r.Cluster == 0 || r.TransactionalID != 0 || r.Group != 0 || r.Topic != 0:
		return nil
	case !g.cluster():
		return g.denyCluster(q)
	}
	response := handle()
	if !g.Forwarded {
		g.Audit.logACLChanges(g.Caller, q, response)
	}
	return response
}

func (g *Guard) begin(key int16) {
	g.subject, g.key, g.permissions = acl.NewSubject(g.Caller.Principal, g.Caller.Host), key,
		wire.PermissionsOf(key)
	if g.permissions.Instead != 0 {
		g.override = g.Authorizer.Authorize(&g.subject, OnCluster(g.permissions.Instead))
	}
}

// OnCluster returns the action for an operation on the cluster resource.
func OnCluster(operation acl.Operation) acl.Action {
	return acl.Action{Operation: operation, Resource: acl.Cluster, Name: acl.ClusterName}
}

// cluster, transactionalID, group and topic report whether the caller has the API's permission on a
// resource named in the request. Denials are counted and logged.

func (g *Guard) cluster() bool {
	return g.require(g.permissions.Cluster, acl.Cluster, acl.ClusterName)
}

func (g *Guard) transactionalID(id string) bool {
	return g.require(g.permissions.TransactionalID, acl.TransactionalID, id)
}

func (g *Guard) group(id string) bool { return g.require(g.permissions.Group, acl.Group, id) }

func (g *Guard) topic(name string) bool { return g.require(g.permissions.Topic, acl.Topic, name) }

func (g *Guard) deniesTopic(name string) bool { return !g.topic(name) }

func (g *Guard) require(operation acl.Operation, resource acl.ResourceType, name string) bool {
	g.pace(resource)
	action := acl.Action{Operation: operation, Resource: resource, Name: name}
	decision := g.override
	if !decision.Allowed {
		decision = g.Authorizer.Authorize(&g.subject, action)
	}
	if !decision.Allowed || !g.Forwarded {
		g.Audit.record(g.Caller, g.key, action, decision)
	}
	return decision.Allowed
}

// may authorizes an action without logging it. It is used for resources that the request does not
// name; a denied one is silently omitted from the response.
func (g *Guard) may(operation acl.Operation, resource acl.ResourceType, name string) bool {
	g.pace(resource)
	action := acl.Action{Operation: operation, Resource: resource, Name: name}
	return g.Authorizer.Authorize(&g.subject, action).Allowed
}

// pace reports the work of one check. The cluster is a single resource, so its checks never yield.
func (g *Guard) pace(resource acl.ResourceType) {
	if g.Task != nil && resource != acl.Cluster {
		g.Task.Pace(1)
	}
}

// notLoaded reports whether the caller must be denied because the node has not loaded the ACLs yet.
// Handlers that read ACLs from the metadata image need this check, because they cannot distinguish
// "not loaded" from "no ACLs".
func (g *Guard) notLoaded() bool {
	return g.Authorizer.Entries == nil && !g.Authorizer.IsSuperUser(&g.subject)
}

func (g *Guard) hidesTopic(name string) bool { return !g.may(acl.Describe, acl.Topic, name) }

// topicError authorizes a topic given by name or, if byID is set, by ID. It returns the error code
// for the response, or None.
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

// operationsOmitted is Kafka's value for authorized operations that were not requested.
const operationsOmitted = -1 << 31

// limitOperations reduces a response's authorized-operations bit field to the operations that the
// caller may perform. Handlers fill in the field as if everything were allowed.
func (g *Guard) limitOperations(bits *int32, resource acl.ResourceType, name string) {
	switch {
	case *bits == operationsOmitted:
	case resource == acl.Cluster && !g.may(acl.Describe, resource, name):
		*bits = 0
	case resource == acl.Topic && g.topics != nil:
		g.pace(resource)
		*bits = g.topics.Operations(name)
	default:
		g.pace(resource)
		*bits = g.Authorizer.Operations(&g.subject, resource, name)
	}
}

// removeDenied removes the disallowed elements from a list and returns them. A non-nil list stays
// non-nil, because null means "all" in many requests.
func removeDenied[T any](list *[]T, allowed func(T) bool) (denied []T) {
	kept := (*list)[:0]
	for _, item := range *list {
		if allowed(item) {
			kept = append(kept, item)
		} else {
			denied = append(denied, item)
		}
	}
	*list = kept
	return denied
}

// amend calls the handler and applies change to its response, unless that is nil.
func amend[R kmsg.Response](g *Guard, change func(R)) kmsg.Response {
	response := g.handle()
	if response != nil {
		change(response.(R))
	}
	return response
}

// amendRest is like amend, but skips the handler if no resources are left in the request.
func amendRest[R kmsg.Response](g *Guard, q kmsg.Request, left int, change func(R)) kmsg.Response {
	if left == 0 {
		g.handle = q.ResponseKind
	}
	return amend(g, change)
}

// Error codes as int16, for response fields.
const (
	topicDenied   = int16(kafka.ErrTopicAuthorizationFailed)
	groupDenied   = int16(kafka.ErrGroupAuthorizationFailed)
	clusterDenied = int16(kafka.ErrClusterAuthorizationFailed)
	idDenied      = int16(kafka.ErrTransactionalIDAuthorizationFailed)
)

// errorMessage returns Kafka's message for an authorization error code.
func errorMessage(code int16) *string {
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
