package storage

import (
	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/netio/objectstore"
)

// The subcommands of `odradek remote` access the store themselves, with the user's credentials, so
// most of them also work when the cluster is lost. They never take credentials, or the choice of
// their source, from a broker. Names and configs in the bucket are untrusted text.
//
// Each opens the bucket through remote_open.go. The logic is in client/admin/tiered. See
// docs/operate/tiered-storage.md.

// RemoteCommand returns `odradek remote`.
func RemoteCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "remote",
		Short: "Inspect, download and restore topics in tiered storage",
		Long: `Work with the object store of tiered storage. These commands access the store directly.

The store's URL, endpoint, region, path style, checksum and encryption default to the broker's
settings, which needs DescribeConfigs on the cluster. With --remote.storage.url they come only from
flags. list, describe, verify, download and purge then contact no cluster, unless you also pass
--bootstrap, --profile, --command-config or --rehearsal.

For a directory store, run the commands on a machine that has the directory, as the nodes' user or
as root.

Credentials never come from the broker. They default to AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY,
or else to a web identity. A customer key for server-side encryption comes from
$` + objectstore.CustomerKeyVariable + `.`,
		Example: cli.Examples(
			"odradek remote list",
			"odradek remote list --remote.storage.url s3://bucket/prefix   # without a cluster",
		),
	}
	o := newBucketOpener(c, command)
	return cli.Group(command,
		remoteListCommand(o),
		remoteDescribeCommand(o),
		verifyCommand(o),
		repairCommand(o),
		downloadCommand(o),
		restoreCommand(o),
		claimCommand(o),
		purgeCommand(o),
	)
}
