package config

import (
	"fmt"
	"strings"

	"odradek/core/acl"
)

// Names of the settings of authorization.
const (
	AuthorizerClass      = "authorizer.class.name"
	AuthorizerLogChanges = "authorizer.log.changes"
	AllowIfNoACL         = "allow.everyone.if.no.acl.found"
	SuperUsers           = "super.users"
)

// StandardAuthorizer is the value of AuthorizerClass that turns authorization on.
const StandardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

// aclDefinitions are the settings of authorization.
func aclDefinitions() []Definition {
	return []Definition{
		{Name: AllowIfNoACL, Type: Boolean, Default: "false", Importance: Medium,
			Doc: "Whether everybody may use a resource that no ACL covers. The cluster is such a" +
				" resource, too: until it has an ACL, everybody may change the ACLs."},
		{Name: AuthorizerClass, Type: String, Importance: High,
			Doc: StandardAuthorizer + " has every request authorized by the ACLs. Empty: whoever can" +
				" connect may do everything."},
		{Name: AuthorizerLogChanges, Type: Boolean, Default: "false", Importance: Low,
			Doc: "Whether the audit log has, besides what was denied, what was allowed to be created," +
				" deleted or altered. Apache Kafka has no such setting."},
		{Name: SuperUsers, Type: String, Importance: High,
			Doc: "Principals that may do everything, separated by semicolons: User:admin;User:broker." +
				" Those that the nodes of a cluster have at each other's listeners must be among them."},
	}
}

// Authorization is how a node authorizes requests.
type Authorization struct {
	acl.Settings
	// LogChanges is authorizer.log.changes.
	LogChanges bool
}

// Authorization returns the settings of the authorizer, nil if there is none. They are taken from
// what the node was started with only: the metadata may hold settings of any name.
func (l Layers) Authorization() *Authorization {
	if l.started(AuthorizerClass) == "" {
		return nil
	}
	return &Authorization{LogChanges: l.started(AuthorizerLogChanges) == "true",
		Settings: acl.Settings{SuperUsers: acl.ParseSuperUsers(l.started(SuperUsers)),
			AllowIfNoACL: l.started(AllowIfNoACL) == "true"}}
}

func (l Layers) started(name string) string {
	value, _, _ := Layers{Broker: Nothing{}, AllBrokers: Nothing{}, Static: l.Static}.BrokerValue(name)
	return value
}

// checkAuthorization refuses settings that promise a protection which they do not give, or with
// which a cluster could not start.
func (l Layers) checkAuthorization(clustered bool) error {
	class, users := l.started(AuthorizerClass), acl.ParseSuperUsers(l.started(SuperUsers))
	open, _ := l.Static.Get(AllowIfNoACL)
	switch {
	case class != "" && class != StandardAuthorizer:
		return fmt.Errorf("%s=%s: the only authorizer is %s", AuthorizerClass, class, StandardAuthorizer)
	case class == "" && (len(users) > 0 || open == "false"):
		return fmt.Errorf("%s and %s restrict nobody without an authorizer: set %s=%s", SuperUsers,
			AllowIfNoACL, AuthorizerClass, StandardAuthorizer)
	case class != "" && clustered && len(users) == 0:
		return fmt.Errorf("%s must name the principal of the cluster's nodes: they elect a controller"+
			" before they have the ACLs", SuperUsers)
	}
	for _, user := range users {
		if !strings.Contains(user, ":") {
			return fmt.Errorf("%s: %q is not a principal; write User:%s", SuperUsers, user, user)
		}
	}
	return nil
}
