package offsets

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/selection"
	"odradek/internal/units"
)

type offsets struct {
	*connection.Connector
	at         string
	partitions []int32
	asJSON     *bool
}

// Command returns `odradek offsets`.
func Command(c *console.Console) *cobra.Command {
	o := &offsets{}
	command := &cobra.Command{
		Use:   "offsets [TOPIC...] [flags]",
		Short: "Show start and end offsets, or look up offsets by timestamp",
		Long: `Show each partition's log start offset, its end offset (the offset of the next record) and
their difference. With --at, show one offset per partition, such as that of the first record at or
after a timestamp. For committed offsets and consumer lag, use "odradek groups describe GROUP".

Piped output is tab-separated: topic, partition, earliest, latest, records. With --at: topic,
partition, offset, timestamp in milliseconds.`,
		Example: cmdline.Examples(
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
	o.asJSON = console.JSONFlag(command)
	o.Connector = connection.Register(c, command)
	return command
}

// lister sends one kind of ListOffsets query.
type lister func(ctx context.Context, topics ...string) (kadm.ListedOffsets, error)

func (o *offsets) lister(adm *kadm.Client) (lister, error) {
	switch o.at {
	case "", "earliest":
		return adm.ListStartOffsets, nil
	case "latest":
		return adm.ListEndOffsets, nil
	case "committed":
		return adm.ListCommittedOffsets, nil
	case "local":
		return adm.ListLocalLogStartOffsets, nil
	case "max-timestamp":
		return adm.ListMaxTimestampOffsets, nil
	}
	when, err := units.ParseTime(o.at, o.Console.Now())
	if err != nil {
		return nil, clierr.Usagef("--at: %v; or earliest, latest, committed, local, max-timestamp", err)
	}
	return func(ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
		return adm.ListOffsetsAfterMilli(ctx, when, topics...)
	}, nil
}

func (o *offsets) run(command *cobra.Command, topics []string) error {
	if _, err := o.lister(&kadm.Client{}); err != nil {
		return err
	}
	return o.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
		_, details, err := selection.Topics(ctx, adm, topics...)
		if err != nil {
			return err
		}
		var names []string
		for _, d := range details {
			if len(topics) > 0 || !d.IsInternal {
				names = append(names, d.Topic)
			}
		}
		empty := "no topics; create one with `odradek topics create NAME`"
		if len(names) == 0 {
			return o.Console.Print(&console.Table{Empty: empty}, *o.asJSON)
		}
		list, _ := o.lister(adm)
		first, err := list(ctx, names...)
		if err != nil {
			return clierr.Wrap("list offsets", err)
		}
		if o.at != "" {
			return o.printOne(details, names, first)
		}
		last, err := adm.ListEndOffsets(ctx, names...)
		if err != nil {
			return clierr.Wrap("list offsets", err)
		}
		return o.printBoth(details, names, first, last)
	})
}

// each calls visit for every selected partition of the named topics.
func (o *offsets) each(
	details []kadm.TopicDetail, names []string, visit func(topic string, partition int32) error,
) error {
	named := map[string]bool{}
	for _, name := range names {
		named[name] = true
	}
	for _, d := range details {
		if !named[d.Topic] {
			continue
		}
		numbers, err := selection.Partitions(d, o.partitions)
		if err != nil {
			return err
		}
		for _, p := range numbers {
			if err := visit(d.Topic, p); err != nil {
				return err
			}
		}
	}
	return nil
}

func (o *offsets) printOne(
	details []kadm.TopicDetail, names []string, listed kadm.ListedOffsets,
) error {
	rows := &console.Table{Columns: []string{"topic", "partition", "offset", "timestamp"}}
	err := o.each(details, names, func(topic string, partition int32) error {
		found, _ := listed.Lookup(topic, partition)
		if found.Err != nil {
			return clierr.Wrap(fmt.Sprintf("%s partition %d", topic, partition), found.Err)
		}
		var offset, when any
		if found.Offset >= 0 {
			offset = found.Offset
		}
		if found.Timestamp >= 0 {
			when = units.Timestamp(found.Timestamp)
		}
		rows.Add(topic, partition, offset, when)
		return nil
	})
	if err != nil {
		return err
	}
	return o.Console.Print(rows, *o.asJSON)
}

func (o *offsets) printBoth(
	details []kadm.TopicDetail, names []string, first, last kadm.ListedOffsets,
) error {
	rows := &console.Table{Columns: []string{"topic", "partition", "earliest", "latest", "records"}}
	err := o.each(details, names, func(topic string, partition int32) error {
		begin, _ := first.Lookup(topic, partition)
		end, _ := last.Lookup(topic, partition)
		for _, found := range []kadm.ListedOffset{begin, end} {
			if found.Err != nil {
				return clierr.Wrap(fmt.Sprintf("%s partition %d", topic, partition), found.Err)
			}
		}
		rows.Add(topic, partition, begin.Offset, end.Offset, end.Offset-begin.Offset)
		return nil
	})
	if err != nil {
		return err
	}
	return o.Console.Print(rows, *o.asJSON)
}
