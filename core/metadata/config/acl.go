package config

import (
	"fmt"
	"strings"

	"odradek/core/acl"
)

// Names of the authorization settings.
const (
	AuthorizerClass      = "authorizer.class.name"
	AuthorizerLogChanges = "authorizer.log.changes"
	AllowIfNoACL         = "allow.everyone.if.no.acl.found"
	SuperUsers           = "super.users"
)

// StandardAuthorizer is the value of AuthorizerClass that turns authorization on.
const StandardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

// aclDefinitions returns the authorization settings.
func aclDefinitions() []Definition {
	return []Definition{
		{Name: AllowIfNoACL, Type: Boolean, Default: "false",
			Doc: "Whether a resource without any ACL is open to all principals. This includes the cluster" +
				" resource: until it has an ACL, any principal can change ACLs."},
		{Name: AuthorizerClass, Type: String,
			Doc: StandardAuthorizer + " enables ACL authorization of every request. If empty, any client" +
				" that can connect has full access."},
		{Name: AuthorizerLogChanges, Type: Boolean, Default: "false",
			Doc: "Whether the audit log records allowed create, delete and alter operations in" +
				" addition to denials. Apache Kafka has no such setting. It also records each ACL that" +
				" is created or deleted, and at most 1,000 changes per shard in 10 seconds."},
		{Name: SuperUsers, Type: String,
			Doc: "Semicolon-separated principals that bypass ACLs, such as User:admin;User:broker. The" +
				" list must include the principals that nodes use to connect to each other." +
				" An ACL cannot replace that, because nodes elect a controller before they read ACLs."},
	}
}

// Authorization holds a node's authorizer settings.
type Authorization struct {
	acl.Settings
	// LogChanges is authorizer.log.changes.
	LogChanges bool
}

// Authorization returns the authorizer's settings, or nil if there is no authorizer. It reads only
// the static configuration, so that dynamic settings cannot override authorization.
func (l Layers) Authorization() *Authorization {
	if l.staticValue(AuthorizerClass) == "" {
		return nil
	}
	return &Authorization{LogChanges: l.staticValue(AuthorizerLogChanges) == "true",
		Settings: acl.Settings{SuperUsers: acl.ParseSuperUsers(l.staticValue(SuperUsers)),
			AllowIfNoACL: l.staticValue(AllowIfNoACL) == "true"}}
}

func (l Layers) staticValue(name string) string {
	value, _, _ := Layers{Broker: Nothing{}, AllBrokers: Nothing{}, Static: l.Static}.BrokerValue(name)
	return value
}

// checkAuthorization rejects settings that appear to protect the cluster but do not, or that would
// prevent it from starting.
func (l Layers) checkAuthorization(clustered bool) error {
	class, users := l.staticValue(AuthorizerClass), acl.ParseSuperUsers(l.staticValue(SuperUsers))
	open, _ := l.Static.Get(AllowIfNoACL)
	switch {
	case class != "" && class != StandardAuthorizer:
		return fmt.Errorf("%s=%s: the only supported authorizer is %s", AuthorizerClass, class,
			StandardAuthorizer)
	case class == "" && (len(users) > 0 || open == "false"):
		return fmt.Errorf("%s and %s have no effect without an authorizer: set %s=%s", SuperUsers,
			AllowIfNoACL, AuthorizerClass, StandardAuthorizer)
	case class != "" && clustered && len(users) == 0:
		return fmt.Errorf("%s must include the principal of the cluster's nodes, because they elect a"+
			" controller before the ACLs are loaded", SuperUsers)
	}
	for _, user := range users {
		if !strings.Contains(user, ":") {
			return fmt.Errorf("%s: %q is not a principal; use User:%s", SuperUsers, user, user)
		}
	}
	return nil
}
