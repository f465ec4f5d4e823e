package controller

import (
	"odradek/core/acl"
	"odradek/core/kafka"
)

// Authorizer returns an authorizer for the image's ACLs, or nil if none is configured.
func (v View) Authorizer() *acl.Authorizer {
	settings := v.Layers().Authorization()
	if settings == nil {
		return nil
	}
	return &acl.Authorizer{Settings: settings.Settings, Entries: v.Image.ACLs()}
}

// Allows returns a function that reports whether the caller may perform an operation on a named
// resource. Without an authorizer it allows everything. Requests are authorized before they reach
// this package, so only handlers with further per-resource checks need it.
func (v View) Allows(caller *kafka.Caller, operation acl.Operation,
	resource acl.ResourceType) func(name string) bool {
	authorizer := v.Authorizer()
	if authorizer == nil {
		return func(string) bool { return true }
	}
	subject := acl.NewSubject(caller.Principal, caller.Host)
	return func(name string) bool {
		action := acl.Action{Operation: operation, Resource: resource, Name: name}
		return authorizer.Authorize(&subject, action).Allowed
	}
}
