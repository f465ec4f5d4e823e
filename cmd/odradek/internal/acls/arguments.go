package acls

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/core/acl"
	"odradek/core/kafka"
)

// aclUse is the argument synopsis shared by allow, deny, remove and check.
const aclUse = " USER OPERATIONS [TOPIC...] [flags]"

// aclFlags selects the host and the resources other than topics.
type aclFlags struct {
	groups, transactionalIDs []string
	cluster                  bool
	host                     string
}

func addACLFlags(command *cobra.Command) *aclFlags {
	f, flags := &aclFlags{}, command.Flags()
	flags.StringArrayVar(&f.groups, "group", nil, "apply to this consumer `GROUP`; may be repeated")
	flags.StringArrayVar(&f.transactionalIDs, "transactional-id", nil,
		"apply to this transactional `ID`; may be repeated")
	flags.BoolVar(&f.cluster, "cluster", false, "apply to the cluster resource")
	flags.StringVar(&f.host, "host", acl.Wildcard, "apply to connections from this IP `ADDRESS`")
	command.Args = cmdline.Args(2, -1, "a user and operations, such as alice read,write")
	return f
}

// entries returns one ACL entry per operation and resource that supports it.
func (f *aclFlags) entries(args []string, permission acl.Permission) (all []acl.Entry, err error) {
	principal, patterns, host := principalOf(args[0]), f.patterns(args[2:]), f.host
	if address, err := netip.ParseAddr(host); err == nil {
		host = address.String()
	} else if host != acl.Wildcard {
		return nil, clierr.Usagef("--host must be a single IP address, not %q", host)
	}
	if principal.Name == "" || len(patterns) == 0 {
		return nil, clierr.Usagef("specify a user and a resource: a topic, --group, --transactional-id " +
			"or --cluster")
	}
	for word := range strings.SplitSeq(args[1], ",") {
		operation, err := acl.ParseOperation(word)
		if err != nil {
			return nil, clierr.Usagef("%v", err)
		}
		before := len(all)
		for _, p := range patterns {
			if operation == acl.All || slices.Contains(p.Resource.Operations(), operation) {
				all = append(all, acl.Entry{Pattern: p, Principal: principal.String(), Host: host,
					Operation: operation, Permission: permission})
			}
		}
		if len(all) == before {
			return nil, noSuchOperation(word, patterns[0].Resource)
		}
	}
	for _, p := range patterns {
		if !slices.ContainsFunc(all, func(e acl.Entry) bool { return e.Pattern == p }) {
			return nil, noSuchOperation(args[1], p.Resource)
		}
	}
	return all, nil
}

func noSuchOperation(word string, resource acl.ResourceType) error {
	return clierr.Usagef("invalid operation %s for resource type %v; valid operations: %v",
		word, resource, resource.Operations())
}

func (f *aclFlags) patterns(topics []string) (all []acl.Pattern) {
	add := func(resource acl.ResourceType, names ...string) {
		for _, name := range names {
			p := acl.Pattern{Resource: resource, Type: acl.Literal, Name: name}
			if prefix, ok := strings.CutSuffix(name, acl.Wildcard); ok && prefix != "" {
				p.Type, p.Name = acl.Prefixed, prefix
			}
			all = append(all, p)
		}
	}
	add(acl.Topic, topics...)
	add(acl.Group, f.groups...)
	add(acl.TransactionalID, f.transactionalIDs...)
	if f.cluster {
		add(acl.Cluster, acl.ClusterName)
	}
	return all
}

// principalOf parses a user name with an optional "User:" prefix.
func principalOf(user string) kafka.Principal {
	return kafka.User(strings.TrimPrefix(user, kafka.UserType+":"))
}
