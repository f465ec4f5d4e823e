package remote

import (
	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/cli/cmdline"
	"odradek/cmd/odradek/internal/cli/console"
	"odradek/internal/tiered/objectstore"
)

// Command returns `odradek remote`.
func Command(c *console.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "remote",
		Short: "Inspect, download and restore topics in tiered storage",
		Long: `Work with the object store of tiered storage. These commands access the store directly.

The store's URL, endpoint, region and encryption default to the broker's settings. With
--remote.storage.url they come only from flags, and list, describe, verify and download need no
cluster.

Credentials never come from the broker. They default to AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY,
or else to a web identity. A customer key for server-side encryption comes from
$` + objectstore.CustomerKeyVariable + `.`,
		Example: cmdline.Examples(
			"odradek remote list",
			"odradek remote list --remote.storage.url s3://bucket/prefix   # without a cluster",
		),
	}
	o := newOpener(c, command)
	return cmdline.Group(command,
		listCommand(o),
		describeCommand(o),
		verifyCommand(o),
		repairCommand(o),
		downloadCommand(o),
		restoreCommand(o),
		claimCommand(o),
		purgeCommand(o),
	)
}
