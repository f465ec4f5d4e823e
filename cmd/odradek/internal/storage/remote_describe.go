package storage

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/client/admin/tiered"
	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

func remoteDescribeCommand(o *bucketOpener) *cobra.Command {
	command := &cobra.Command{
		Use:   "describe [TOPIC] [flags]",
		Short: "Show what is uploaded, and what would be lost with the disks",
		Long: `Without a topic, show what each topic would lose if all disks were lost now. This needs
Describe on the cluster, and no access to the store. Piped output is tab-separated: topic, backup
(tiered, state, none or unknown), the records and bytes that are only local, the milliseconds for
which the oldest has waited, and whether that exceeds remote.storage.loss.window.ms.
A restore creates a topic empty if its backup is none. The backup is unknown if no leader reports
it. The web console has the same list at /backup.

With a topic, show which offsets of each partition are in the store: from start to just before end.
If the topic is in the cluster, also show the first offset on the leader's disk, the log end offset,
and the lag: the number of offsets that are not uploaded yet.
Piped output is tab-separated: topic, partition, start, end, newest timestamp, segments, bytes,
local start, log end, lag, error.`,
		Example: cli.Examples(
			"odradek remote describe",
			"odradek remote describe events",
			"odradek remote describe events --remote.storage.url s3://bucket/prefix --json",
		),
		Args: cli.Args(0, 1, "a topic"),
	}
	id, asJSON := addIDFlag(command), cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, args []string) error {
		if len(args) == 0 {
			if flags := command.Flags(); flags.Changed("id") || flags.Changed(config.RemoteStorageURL) {
				return cli.Usagef("name a topic; `odradek remote list` shows those in a store")
			}
			return o.describeExposure(command.Context(), *asJSON)
		}
		return o.withBucket(command, clusterOptional, func(t *task.Task, s *bucketSession) error {
			d, partitions, err := s.readTopic(t, args[0], *id)
			if err != nil {
				return err
			}
			rows := s.describe(t, args[0], d, partitions)
			if *asJSON || !s.c.OutTerminal {
				return s.c.Print(rows, *asJSON)
			}
			printHeader(s.c, args[0], d)
			rows.Drop("topic")
			rows.DropEmptyColumns()
			if err := s.c.Print(rows, false); err != nil || s.prefixInCluster(args[0]) != d.Prefix {
				return err
			}
			return s.printExposure(t, args[0])
		})
	}
	return command
}

func printHeader(c *cli.Console, name string, d tiered.Directory) {
	fmt.Fprintln(c.Out, cli.Escape(fmt.Sprintf("%s: %s, generation %d, id %v", name, stateOf(d),
		d.Topic.Generation, d.ID())))
	for _, key := range slices.Sorted(maps.Keys(d.Topic.Configs)) {
		fmt.Fprintln(c.Out, " ", cli.Escape(key+"="+d.Topic.Configs[key]))
	}
	fmt.Fprintln(c.Out)
}

func (s *bucketSession) describe(t *task.Task, name string, d tiered.Directory,
	partitions []tiered.Partition) *cli.Table {
	localStarts, logEnds := s.localOffsets(t, name, d)
	rows := &cli.Table{Empty: "no partitions", Columns: []string{"topic", "partition", "start",
		"end", "newest", "segments", "size", "local start", "log end", "lag", "error"}}
	for _, p := range partitions {
		number := int32(p.ID.Partition)
		localStart := admin.ListedOffset(localStarts, name, number)
		logEnd := admin.ListedOffset(logEnds, name, number)
		var start, end, newest, segments, size, lag, failed any
		if m := p.Manifest; p.Err != nil {
			failed = p.Err.Error()
		} else {
			total := m.Total()
			segments, size = total.Segments, units.ByteSize(total.Bytes)
			if m.IsStored() {
				start, end = int64(m.Start), int64(m.End)
			}
			if total.MaxTimestamp >= 0 {
				newest = units.Timestamp(total.MaxTimestamp)
			}
			if logEnd >= 0 && localStart >= 0 {
				lag = max(0, logEnd-max(int64(m.End), localStart))
			}
		}
		rows.Add(name, number, start, end, newest, segments, size, cli.NonNegative(localStart),
			cli.NonNegative(logEnd), lag, failed)
	}
	return rows
}

// isInCluster reports whether the cluster has the very topic that is in a directory.
func (s *bucketSession) isInCluster(name string, d tiered.Directory) bool {
	if s.prefixInCluster(name) != d.Prefix {
		return false
	}
	if id := kafka.TopicID(s.metadata.Topics[name].ID); d.Err == nil && id != d.ID() {
		fmt.Fprintf(s.c.Err, "warning: the cluster's topic %s has ID %v, and no longer uploads here\n",
			name, id)
		return false
	}
	return true
}

// listOffsets queries the leaders of the cluster's topic. It returns each partition's offset or
// error, and the first error.
func (s *bucketSession) listOffsets(t *task.Task, name string, at kafka.Timestamp) (
	listed kadm.ListedOffsets, _ error) {
	q := admin.OffsetQuery{Client: s.client, Topics: s.metadata.Topics, Timeout: s.k.Timeout}
	all := admin.Assignment{{Topic: name, Partitions: s.metadata.Topics[name].Partitions.Numbers()}}
	err := s.request(t, func(ctx context.Context) error {
		listed = q.List(ctx, all, at)
		return listed.Error()
	})
	return listed, err
}

// localOffsets queries the leaders, if the cluster has the very topic that is in a directory.
func (s *bucketSession) localOffsets(t *task.Task, name string, d tiered.Directory) (
	starts, ends kadm.ListedOffsets) {
	if !s.isInCluster(name, d) {
		return nil, nil
	}
	starts, startErr := s.listOffsets(t, name, kafka.EarliestLocalTimestamp)
	ends, endErr := s.listOffsets(t, name, kafka.LatestTimestamp)
	if err := cmp.Or(startErr, endErr); err != nil {
		fmt.Fprintf(s.c.Err, "warning: some local offsets of %s are unknown: %v\n", name, err)
	}
	return starts, ends
}
