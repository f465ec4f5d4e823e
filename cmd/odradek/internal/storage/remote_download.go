package storage

import (
	"fmt"

	"github.com/spf13/cobra"

	"odradek/client/admin/tiered"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/core/task"
)

func downloadCommand(o *bucketOpener) *cobra.Command {
	var to tiered.Target
	command := &cobra.Command{
		Use:   "download TOPIC --to DIR [flags]",
		Short: "Write a topic's uploaded records to ordinary partition directories",
		Long: `Write the records in the store to DIR/TOPIC-PARTITION, as .log files that Apache Kafka and
"odradek dump-log" can open. Offsets and timestamps are kept. Records that are not uploaded yet are
not included.

The files suit a new topic in any cluster: they have only committed records, leader epoch 0 and no
producer IDs. --verbatim keeps the batches as they are, and ends the open transactions with their
real outcome. The batches of a compacted topic always lose their producers.

Each partition's directory appears only when it is complete, and nothing is overwritten. Repeat an
interrupted command to download the remaining partitions. After a crash, delete the leftover
.download-* directories. The files can end within a transaction that was committed.

To load the files into Apache Kafka:

  1. Create the topic with the same partition count, one replica, and a retention that keeps the
     records.
  2. Stop the broker. In each partition's directory, delete everything but partition.metadata, and
     copy in the .log files.
  3. Start the broker, which rebuilds the indexes. Then add replicas with a reassignment.

Piped output is tab-separated: topic, partition, start, end, bytes, directory, status (downloaded,
skipped or damaged), error.`,
		Example: cli.Examples(
			"odradek remote download events --to ./export",
			"odradek remote download events --to ./export --remote.storage.url s3://bucket/prefix",
		),
		Args: cli.Args(1, 1, "a topic"),
	}
	command.Flags().StringVar(&to.Dir, "to", "", "the `DIR` in which to create the partitions")
	command.Flags().BoolVar(&to.Verbatim, "verbatim", false,
		"keep leader epochs, producer IDs and aborted records")
	id, asJSON := addIDFlag(command), cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, args []string) error {
		if to.Name = args[0]; to.Dir == "" {
			return cli.Usagef("specify a directory with --to: %s", command.UseLine())
		}
		return o.withBucket(command, clusterOptional, func(t *task.Task, s *bucketSession) error {
			return s.download(t, to, *id, *asJSON)
		})
	}
	return command
}

func (s *bucketSession) download(t *task.Task, to tiered.Target, id kafka.TopicID,
	asJSON bool) error {
	d, partitions, err := s.readTopic(t, to.Name, id)
	if err != nil {
		return err
	}
	tiered.MarkLost(d, partitions)
	plan, err := to.Plan(partitions)
	if err != nil {
		return clierr.Wrap("download "+d.String(), err)
	}
	s.warnOfEmpty(to.Name, partitions)
	total := int64(0)
	for i := range plan {
		if !plan[i].Existed {
			total += tiered.Bytes(partitions[i : i+1])
		}
	}
	reader, status := s.newReader("downloaded", total)
	defer status.Clear()
	err = reader.Download(t, partitions, plan)
	if status.Clear(); err != nil {
		return &cli.Error{Message: fmt.Sprintf("download %v: %v", d, err), Cause: err,
			Hint: "complete partitions were kept, so the same command continues with the others"}
	}
	rows := &cli.Table{Empty: "no partitions", Columns: []string{"topic", "partition", "start",
		"end", "size", "directory", "status", "error"}}
	corrupt := int64(0)
	for i, p := range plan {
		if p.Err != nil {
			corrupt++
			rows.Add(to.Name, int32(p.Partition), nil, nil, nil, nil, "damaged", p.Err.Error())
			continue
		}
		state := "downloaded"
		if p.Existed {
			state = "skipped"
		}
		if m := partitions[i].Manifest; p.Existed && m != nil && m.End > p.End {
			fmt.Fprintf(s.c.Err, "warning: %s ends at offset %d, but the store now ends at %d; remove it"+
				" to download it again\n", p.Path, p.End, m.End)
		}
		rows.Add(to.Name, int32(p.Partition), int64(p.Start), int64(p.End), units.ByteSize(p.Bytes),
			p.Path, state, nil)
	}
	if s.c.OutTerminal && !asJSON {
		rows.Drop("topic")
		rows.DropEmptyColumns()
	}
	if err := s.c.Print(rows, asJSON); err != nil || corrupt == 0 {
		return err
	}
	return &cli.Error{Hint: "`odradek remote verify` shows all damage and its remedies",
		Message: fmt.Sprintf("the download of %v lacks %s", d,
			units.Plural(corrupt, "damaged partition"))}
}
