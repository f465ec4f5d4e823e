package security

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/acl"
	"odradek/core/kafka"
)

const aclUnlisted = "The effect is unknown, because you lack DESCRIBE on the cluster."

// aclCreateCommand returns `acls allow` or `acls deny`.
func aclCreateCommand(k *connection.Connector, permission acl.Permission) *cobra.Command {
	verb := strings.ToLower(permission.String())
	command := &cobra.Command{
		Use:   verb + aclUse,
		Short: "Add ACLs that " + verb + " operations for a user",
		Example: cli.Examples(
			"odradek acls "+verb+" alice read orders --group mail",
			"odradek acls "+verb+" shop write 'orders-*' --transactional-id 'shop-*'",
			"odradek acls "+verb+" '*' describe --cluster --host 192.0.2.7",
		),
	}
	flags, guard := addACLFlags(command), safety.New(command, k.Console, safety.ForceNames)
	command.RunE = func(command *cobra.Command, args []string) error {
		entries, err := flags.entries(args, permission)
		if err != nil {
			return err
		}
		if err := impact.CheckACLs(entries); err != nil && !impact.IsUnusualName(err) {
			return cli.Usagef("%v", err)
		}
		return k.WithChange(command, guard, func(ctx context.Context, client *kgo.Client) (
			connection.Change, error) {
			if err := guard.CheckNames(impact.CheckACLsIn(ctx, client, entries)); err != nil {
				return connection.Change{}, err
			}
			return prepareACLCreation(ctx, k, client, portable(entries), guard.DryRun())
		})
	}
	return command
}

// prepareACLCreation returns a change that needs confirmation only if it may take access away.
func prepareACLCreation(ctx context.Context, k *connection.Connector, client *kgo.Client,
	entries []acl.Entry, dryRun bool) (c connection.Change, err error) {
	impact := impact.ACLImpact{Warnings: []string{aclUnlisted},
		Restricts: entries[0].Permission == acl.Deny}
	if policy, err := readPolicy(ctx, k, client); err == nil {
		impact = policy.Adding(entries)
	} else if !errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return c, explainACLError(err)
	}
	if impact.Restricts || impact.Lockout != "" || dryRun {
		for _, e := range entries {
			c.Effects = append(c.Effects, fmt.Sprint("add ", e))
		}
		c.Warnings = aclWarnings(impact)
	}
	c.Basis = entries
	c.Apply = func(ctx context.Context) error {
		errs, err := admin.CreateACLs(ctx, admin.AnyBroker(client), entries)
		if err != nil {
			return err
		}
		return reportACLs(k.Console, "added", entries, errs)
	}
	return c, nil
}

func readPolicy(ctx context.Context, k *connection.Connector, client *kgo.Client) (
	p impact.ACLPolicy, err error) {
	broker := admin.AnyBroker(client)
	if p.Entries, err = admin.ListACLs(ctx, broker, nil); err != nil {
		return p, err
	}
	if s := k.Security; s.User != "" {
		p.Self = kafka.User(s.User).String()
	} else if s.SASL == nil && s.TLS == nil {
		p.Self = kafka.User("ANONYMOUS").String()
	}
	p.Settings, p.Reported = impact.ReadAuthorizerSettings(client,
		admin.RegisteredBrokers(ctx, broker).NodeIDs(), k.Timeout/2)
	return p, nil
}

func aclWarnings(impact impact.ACLImpact) []string {
	if impact.Lockout == "" {
		return impact.Warnings
	}
	return append(impact.Warnings, "This change can lock you out. "+impact.Lockout)
}

// portable returns the entries with their hosts in the text form that Apache Kafka matches
// connections against.
func portable(entries []acl.Entry) (all []acl.Entry) {
	for _, e := range entries {
		e.Host = admin.PortableACLHost(e.Host)
		all = append(all, e)
	}
	return all
}

// reportACLs prints the entries that were changed and returns the distinct errors of the rest.
func reportACLs(c *cli.Console, verb string, entries []acl.Entry, errs []error) (failed error) {
	reported := map[string]bool{}
	for i, err := range errs {
		if err = explainACLError(err); err == nil {
			fmt.Fprintln(c.Err, verb, entries[i])
		} else if !reported[err.Error()] {
			reported[err.Error()], failed = true, errors.Join(failed, err)
		}
	}
	return failed
}
