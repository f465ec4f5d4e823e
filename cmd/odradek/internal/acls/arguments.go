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

// aclUse is how the commands about single ACLs name them.
const aclUse = " USER OPERATIONS [TOPIC...] [flags]"

// aclFlags name the resources that are no topics, and the host.
type aclFlags struct {
	groups, transactionalIDs []string
	cluster                  bool
	host                     string
}

func addACLFlags(command *cobra.Command) *aclFlags {
	f, flags := &aclFlags{}, command.Flags()
	flags.StringArrayVar(&f.groups, "group", nil, "on this consumer `GROUP`; may be repeated")
	flags.StringArrayVar(&f.transactionalIDs, "transactional-id", nil,
		"on this transactional `ID`; may be repeated")
	flags.BoolVar(&f.cluster, "cluster", false, "on the cluster itself")
	flags.StringVar(&f.host, "host", acl.Wildcard, "for connections from this IP `ADDRESS`")
	command.Args = cmdline.Args(2, -1, "a user and operations, as: alice read,write")
	return f
}

// entries makes an entry of each operation on each resource that has such an operation.
func (f *aclFlags) entries(args []string, permission acl.Permission) (all []acl.Entry, err error) {
	who, patterns, host := principalOf(args[0]), f.patterns(args[2:]), f.host
	if address, err := netip.ParseAddr(host); err == nil {
		host = address.String()
	} else if host != acl.Wildcard {
		return nil, clierr.Usagef("--host is one IP address, not %q", host)
	}
	if who.Name == "" || len(patterns) == 0 {
		return nil, clierr.Usagef("name a user, and a topic, --group, --transactional-id or --cluster")
	}
	for word := range strings.SplitSeq(args[1], ",") {
		operation, err := acl.ParseOperation(word)
		if err != nil {
			return nil, clierr.Usagef("%v", err)
		}
		before := len(all)
		for _, p := range patterns {
			if operation == acl.All || slices.Contains(p.Resource.Operations(), operation) {
				all = append(all, acl.Entry{Pattern: p, Principal: who.String(), Host: host,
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
	return clierr.Usagef("%s is no operation on a %v, which has %v", word, resource, resource.Operations())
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

// principalOf reads a user's name, with or without Kafka's "User:".
func principalOf(user string) kafka.Principal {
	return kafka.User(strings.TrimPrefix(user, kafka.UserType+":"))
}
