package security

import (
	"strings"

	"github.com/spf13/cobra"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/acl"
)

// aclUse is the argument synopsis shared by allow, deny, remove and check.
const aclUse = " USER OPERATIONS [TOPIC...] [flags]"

var errNoResource = cli.Usagef("specify a user and a resource: a topic, --group, " +
	"--transactional-id or --cluster")

// aclFlags selects the host and the resources other than topics.
type aclFlags struct {
	groups, transactionalIDs []string
	cluster, literal         bool
	host                     string
}

func addACLFlags(command *cobra.Command) *aclFlags {
	f, flags := &aclFlags{}, command.Flags()
	flags.StringArrayVar(&f.groups, "group", nil, "apply to this consumer `GROUP`; may be repeated")
	flags.StringArrayVar(&f.transactionalIDs, "transactional-id", nil,
		"apply to this transactional `ID`; may be repeated")
	flags.BoolVar(&f.cluster, "cluster", false, "apply to the cluster resource")
	flags.StringVar(&f.host, "host", acl.Wildcard,
		"apply to connections from this IP `ADDRESS` or CIDR range")
	safety.Once(command, "host")
	command.Args = cli.Args(2, -1, "a user and operations, such as alice read,write")
	return f
}

// entries expands the arguments into one ACL entry for each pair of operation and resource,
// skipping operations that do not apply to the resource's type.
func (f *aclFlags) entries(args []string, permission acl.Permission) (all []acl.Entry, err error) {
	principal, patterns := admin.ParsePrincipal(args[0]), f.patterns(args[2:])
	host, ok := admin.ParseACLHost(f.host)
	if !ok {
		return nil, cli.Usagef("--host must be an IP address or a CIDR range such as 10.0.0.0/8, "+
			"not %q", f.host)
	}
	if principal.Name == "" || len(patterns) == 0 {
		return nil, errNoResource
	}
	base := acl.Entry{Principal: principal.String(), Host: host, Permission: permission}
	if all, err = admin.ExpandACLs(base, strings.Split(args[1], ","), patterns...); err != nil {
		return nil, cli.Usagef("%v", err)
	}
	return all, nil
}

func (f *aclFlags) patterns(topics []string) (all []acl.Pattern) {
	add := func(resource acl.ResourceType, names ...string) {
		for _, name := range names {
			p := admin.ParseACLPattern(resource, name)
			if f.literal {
				p.Type, p.Name = acl.Literal, name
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
