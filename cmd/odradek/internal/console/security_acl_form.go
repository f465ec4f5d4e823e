package console

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strings"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/core/acl"
)

// nameBytesMax is the length of the longest string in a Kafka request.
const nameBytesMax = math.MaxInt16

var (
	resourceTypes = []acl.ResourceType{acl.Topic, acl.Group, acl.Cluster, acl.TransactionalID,
		acl.DelegationToken, acl.User}
	patternTypes = []acl.PatternType{acl.Literal, acl.Prefixed}
	permissions  = []acl.Permission{acl.Allow, acl.Deny}
)

// aclForm is the form that creates ACLs, as typed.
type aclForm struct {
	// Preset is "producer", "consumer" or "custom".
	Preset, Principal, Host string
	// Topic, Group and TransactionalID are the resources of the producer and consumer presets.
	Topic, Group, TransactionalID string
	// The remaining fields describe custom ACLs.
	Resource         acl.ResourceType
	Name, Permission string
	Operations       []string
}

func readACLForm(values url.Values) aclForm {
	get := func(key string) string { return strings.TrimSpace(values.Get(key)) }
	f := aclForm{Preset: get("preset"), Principal: get("principal"),
		Host: cmp.Or(get("host"), acl.Wildcard), Topic: get("topic"), Group: get("group"),
		TransactionalID: get("transactional-id"), Name: get("name"),
		Resource:   named(resourceTypes, cmp.Or(get("resource"), acl.Topic.String())),
		Permission: cmp.Or(get("permission"), acl.Allow.String()), Operations: values["operation"]}
	if f.Preset != "consumer" && f.Preset != "custom" {
		f.Preset = "producer"
	}
	return f
}

// Selected reports whether an operation's box is checked.
func (f aclForm) Selected(operation acl.Operation) bool {
	return slices.Contains(f.Operations, operation.String())
}

// Choices returns the operations that the form offers for a resource type.
func (aclForm) Choices(resource acl.ResourceType) []acl.Operation {
	return append(resource.Operations(), acl.All)
}

// grant is a set of operations on one resource pattern.
type grant struct {
	resource   acl.ResourceType
	name       string
	operations []string
}

// grants expands the preset. The presets equal --producer and --consumer of kafka-acls.sh.
func (f aclForm) grants() []grant {
	switch {
	case f.Preset == "producer":
		all := []grant{{acl.Topic, f.Topic, []string{"write", "describe", "create"}}}
		if f.TransactionalID != "" {
			all = append(all, grant{acl.TransactionalID, f.TransactionalID, []string{"write", "describe"}})
		}
		return all
	case f.Preset == "consumer":
		return []grant{{acl.Topic, f.Topic, []string{"read", "describe"}},
			{acl.Group, f.Group, []string{"read"}}}
	case f.Resource == acl.Cluster:
		return []grant{{acl.Cluster, acl.ClusterName, f.Operations}}
	}
	return []grant{{f.Resource, f.Name, f.Operations}}
}

// entries validates the form and returns its distinct ACLs, which all have the same principal.
func (f aclForm) entries() (all []acl.Entry, err error) {
	principal := admin.ParsePrincipal(f.Principal)
	host, validHost := admin.ParseACLHost(f.Host)
	base := acl.Entry{Principal: principal.String(), Host: admin.PortableACLHost(host),
		Permission: named(permissions, f.Permission)}
	switch {
	case principal.Name == "" || len(base.Principal) > nameBytesMax:
		return nil, errors.New("enter a user name, or * for all users")
	case !validHost:
		return nil, errors.New("the host must be a single IP address, a CIDR range such as " +
			"10.0.0.0/8, or * for all hosts")
	case base.Permission == 0 || f.Resource == 0:
		return nil, errors.New("select a permission and a resource type")
	}
	for _, g := range f.grants() {
		pattern := admin.ParseACLPattern(g.resource, g.name)
		switch {
		case g.name == "" || len(g.name) > nameBytesMax:
			return nil, fmt.Errorf("enter the %s: a name, a prefix followed by *, or * for all",
				impact.ResourceNoun(g.resource))
		case len(g.operations) == 0:
			return nil, errors.New("select at least one operation")
		}
		entries, err := admin.ExpandACLs(base, g.operations, pattern)
		if err != nil {
			return nil, err
		}
		all = append(all, entries...)
	}
	slices.SortFunc(all, func(a, b acl.Entry) int { return a.Compare(&b) })
	return slices.Compact(all), nil
}

// bindingQuery returns the query string that identifies one ACL.
func bindingQuery(e acl.Entry) string {
	return url.Values{"principal": {e.Principal}, "host": {e.Host}, "name": {e.Name},
		"resource": {e.Resource.String()}, "pattern": {e.Type.String()},
		"operation": {e.Operation.String()}, "permission": {e.Permission.String()}}.Encode()
}

// readBinding reverses bindingQuery. It rejects ANY and MATCH, which would select several ACLs.
func readBinding(values url.Values) (e acl.Entry, ok bool) {
	operation, err := acl.ParseOperation(values.Get("operation"))
	e = acl.Entry{Principal: values.Get("principal"), Host: values.Get("host"), Operation: operation,
		Permission: named(permissions, values.Get("permission")),
		Pattern: acl.Pattern{Resource: named(resourceTypes, values.Get("resource")),
			Type: named(patternTypes, values.Get("pattern")), Name: values.Get("name")}}
	return e, err == nil && e.Permission != 0 && e.Resource != 0 && e.Type != 0 &&
		max(len(e.Principal), len(e.Host), len(e.Name)) <= nameBytesMax
}

// named returns the choice with the given name, or the zero value.
func named[T fmt.Stringer](choices []T, name string) (found T) {
	for _, choice := range choices {
		if choice.String() == name {
			return choice
		}
	}
	return found
}
