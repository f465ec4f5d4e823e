package controller

import (
	"odradek/core/acl"
	"odradek/core/kafka"
)

// Authorizer decides by the ACLs of the view's image. It is nil if the node has none.
func (v View) Authorizer() *acl.Authorizer {
	settings := v.Layers().Authorization()
	if settings == nil {
		return nil
	}
	return &acl.Authorizer{Settings: settings.Settings, Entries: v.Image.ACLs()}
}

// Allows returns a function that reports whether a caller may do an operation on the resource of a
// name. Without an authorizer everybody may. It is for decisions that depend on rights in their
// middle; what a request needs as a whole was checked before it came here.
func (v View) Allows(caller *kafka.Caller, operation acl.Operation,
	resource acl.ResourceType) func(name string) bool {
	authorizer := v.Authorizer()
	if authorizer == nil {
		return func(string) bool { return true }
	}
	who := acl.NewSubject(caller.Principal, caller.Host)
	return func(name string) bool {
		action := acl.Action{Operation: operation, Resource: resource, Name: name}
		return authorizer.Authorize(&who, action).Allowed
	}
}
