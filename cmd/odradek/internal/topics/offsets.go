package topics

import (
	"cmp"
	"context"
	"errors"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
	"odradek/core/kafka"
)

type offsets struct {
	*connection.Connector
	at         string
	partitions []int32
	asJSON     *bool
}

// OffsetsCommand returns `odradek offsets`.
func OffsetsCommand(c *cli.Console) *cobra.Command {
	o := &offsets{}
	command := &cobra.Command{
		Use:   "offsets [TOPIC...] [flags]",
		Short: "Show start and end offsets, or look up offsets by timestamp",
		Long: `Show each partition's log start offset, its end offset (the offset of the next record) and
their difference. With --at, show one offset per partition, such as that of the first record at or
after a timestamp. For committed offsets and consumer lag, use "odradek groups describe GROUP".

An offset that is unavailable is left empty and reported on stderr, and the exit status is 1.

Piped output is tab-separated: topic, partition, earliest, latest, records. With --at: topic,
partition, offset, timestamp in milliseconds.`,
		Example: cli.Examples(
			"odradek offsets orders",
			"odradek offsets                                    # of all topics",
			"odradek offsets orders --at 2026-01-31T18:00:00Z   # or -2h, or milliseconds",
			"odradek offsets orders --at max-timestamp",
		),
		RunE: func(command *cobra.Command, topics []string) error { return o.run(command, topics) },
	}
	flags := command.Flags()
	flags.StringVar(&o.at, "at", "",
		"`POSITION` to look up: earliest, latest, committed (last stable\noffset), local (local log "+
			"start offset), max-timestamp, or a time")
	flags.Int32SliceVarP(&o.partitions, "partition", "p", nil, "select `partitions`, such as 0,3")
	flags.Lookup("partition").DefValue = "all"
	o.asJSON = cli.JSONFlag(command)
	o.Connector = connection.Register(c, command)
	return command
}

// timestamp returns the ListOffsets timestamp that --at selects.
func (o *offsets) timestamp() (kafka.Timestamp, error) {
	switch o.at {
	case "", "earliest", "oldest":
		return kafka.EarliestTimestamp, nil
	case "latest", "newest", "committed":
		return kafka.LatestTimestamp, nil
	case "local":
		return kafka.EarliestLocalTimestamp, nil
	case "max-timestamp":
		return kafka.MaxTimestamp, nil
	}
	when, err := units.ParseTime(o.at, o.Console.Now())
	if err != nil {
		return 0, cli.Usagef("--at: %v; or earliest, latest, committed, local, max-timestamp", err)
	}
	return kafka.Timestamp(max(0, when)), nil
}

func (o *offsets) run(command *cobra.Command, topics []string) error {
	timestamp, err := o.timestamp()
	if err != nil {
		return err
	}
	return o.WithClients(command, func(
		ctx context.Context, client *kgo.Client, adm *kadm.Client,
	) error {
		metadata, details, err := selection.Topics(ctx, adm, topics...)
		if err != nil {
			return err
		}
		selected, err := o.selected(details, len(topics) > 0)
		if err != nil {
			return err
		}
		query := admin.OffsetQuery{Client: client, Topics: metadata.Topics,
			Committed: o.at == "committed", Timeout: o.Timeout}
		first := query.List(ctx, selected, timestamp)
		// Fetch the end offset if there is no --at, or if the time in --at is after the last record.
		needEnd := kadm.TopicsSet{}
		first.Each(func(l kadm.ListedOffset) {
			if l.Err == nil && (o.at == "" || timestamp >= 0 && l.Offset < 0) {
				needEnd.Add(l.Topic, l.Partition)
			}
		})
		ends := query.List(ctx, admin.AssignmentOf(needEnd), kafka.LatestTimestamp)
		if err := ctx.Err(); err != nil {
			return err
		}
		return o.print(selected, first, ends)
	})
}

// selected returns the selected partitions of the topics. Internal topics are included only if they
// were named on the command line.
func (o *offsets) selected(details []kadm.TopicDetail, named bool) (admin.Assignment, error) {
	var selected admin.Assignment
	for _, d := range details {
		if !named && d.IsInternal {
			continue
		}
		numbers, err := selection.Partitions(d, o.partitions)
		if err != nil {
			return nil, err
		}
		selected = append(selected, admin.TopicPartitions{Topic: d.Topic, Partitions: numbers})
	}
	return selected, nil
}

// print prints a row for every partition, and then returns the errors of the partitions whose
// offsets are unavailable.
func (o *offsets) print(selected admin.Assignment, first, ends kadm.ListedOffsets) error {
	rows := &cli.Table{Columns: []string{"topic", "partition", "earliest", "latest", "records"},
		Empty: "no topics; create one with `odradek topics create NAME`"}
	if o.at != "" {
		rows.Columns = []string{"topic", "partition", "offset", "timestamp"}
	}
	var failed []error
	for _, t := range selected {
		for _, p := range t.Partitions {
			found := first[t.Topic][p]
			failed = append(failed,
				admin.PartitionError(t.Topic, p, cmp.Or(found.Err, ends[t.Topic][p].Err)))
			log := admin.LogExtent{Start: admin.ListedOffset(first, t.Topic, p),
				End: admin.ListedOffset(ends, t.Topic, p)}
			switch {
			case o.at == "":
				rows.Add(t.Topic, p, cli.NonNegative(log.Start), cli.NonNegative(log.End),
					cli.NonNegative(log.Records()))
			case found.Err == nil && found.Timestamp >= 0:
				rows.Add(t.Topic, p, cli.NonNegative(log.Start), units.Timestamp(found.Timestamp))
			default:
				rows.Add(t.Topic, p, cli.NonNegative(max(log.Start, log.End)), nil)
			}
		}
	}
	return cmp.Or(o.Console.Print(rows, *o.asJSON), errors.Join(failed...))
}
