package storage

import (
	"cmp"
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"odradek/client/admin/tiered"
	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/core/remote"
	"odradek/core/task"
)

func remoteListCommand(o *bucketOpener) *cobra.Command {
	command := &cobra.Command{
		Use:   "list [flags]",
		Short: "List the topics in the object store",
		Long: `List every topic in the store, including deleted topics and those of a lost cluster. The
state is live, deleted (or no longer tiered), purging, restoring or unreadable. The owner is the
only cluster that may write to the store.

The owner purges a deleted topic after remote.storage.deleted.retention.ms; that time is known only
with a cluster. It never purges a topic of an earlier generation than its own.

Piped output is tab-separated: topic, ID, state, generation, partitions, bytes, deleted at,
purge at, owner, owner's generation, error.`,
		Example: cli.Examples(
			"odradek remote list",
			"odradek remote list --remote.storage.url file:///mnt/remote --json",
		),
		Args: cli.Args(0, 0, ""),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		return o.withBucket(command, clusterOptional, func(t *task.Task, s *bucketSession) error {
			return s.list(t, *asJSON)
		})
	}
	return command
}

func (s *bucketSession) list(t *task.Task, asJSON bool) error {
	owner, unowned := s.readOwner(t)
	if unowned != nil && !tiered.IsCorruption(unowned) {
		return unowned
	}
	all, err := tiered.Directories(t, s.bucket)
	if err != nil || unowned != nil && len(all) == 0 {
		return cmp.Or(err, unowned)
	} else if unowned != nil {
		fmt.Fprintf(s.c.Err, "warning: %v\n", s.describeUnowned(unowned))
	} else if s.metadata != nil && !s.isOwner(owner) {
		fmt.Fprintf(s.c.Err, "warning: %s\n", s.describeForeign(owner))
	}
	graceMs := s.gracePeriodMs(t, owner)
	rows := &cli.Table{Empty: "no topics", Columns: []string{"topic", "id", "state", "generation",
		"partitions", "size", "deleted at", "purge at", "owner", "owner generation", "error"}}
	sizes, err := tiered.Sizes(t, s.bucket, all)
	if err != nil {
		return err
	}
	for i, d := range all {
		var deletedAt, purgeAt, failed any
		if d.Topic.State == remote.Deleted {
			deletedAt = units.Timestamp(d.Topic.DeletedAt)
			if at := int64(d.Topic.DeletedAt) + graceMs; graceMs >= 0 && at >= graceMs &&
				d.Topic.Generation == owner.Generation {
				purgeAt = units.Timestamp(at)
			}
		}
		if sizes[i].Err != nil {
			failed = sizes[i].Err.Error()
		}
		rows.Add(d.Topic.Name, d.ID().String(), stateOf(d), d.Topic.Generation, sizes[i].Partitions,
			units.ByteSize(sizes[i].Bytes), deletedAt, purgeAt, owner.ClusterID, owner.Generation, failed)
	}
	if s.c.OutTerminal && !asJSON {
		if owner.Generation > 0 {
			fmt.Fprintln(s.c.Out, cli.Escape(fmt.Sprintf("%s belongs to cluster %s, in generation %d",
				s.url, owner.ClusterID, owner.Generation))+"\n")
		}
		rows.Drop("owner", "owner generation")
		rows.DropEmptyColumns()
	}
	return s.c.Print(rows, asJSON)
}

func stateOf(d tiered.Directory) string {
	if d.Err != nil {
		return "unreadable"
	}
	return string(d.Topic.State)
}

// gracePeriodMs returns how long the owner keeps deleted topics, or -1 if that is unknown.
func (s *bucketSession) gracePeriodMs(t *task.Task, owner remote.Owner) int64 {
	var broker storeSettings
	if s.isOwner(owner) {
		_ = s.request(t, func(ctx context.Context) (err error) { // the column is optional
			broker, err = s.brokerSettings(ctx)
			return err
		})
	}
	ms, err := strconv.ParseInt(broker[deletedRetentionMs], 10, 64)
	if err != nil {
		return -1
	}
	return ms
}
