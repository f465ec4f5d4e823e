package remote

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/cmd/odradek/internal/cli/cmdline"
	"odradek/cmd/odradek/internal/cli/console"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/admin"
	"odradek/internal/base/units"
	"odradek/internal/tiered"
	"odradek/internal/tiered/remote"
)

func verifyCommand(o *opener) *cobra.Command {
	command := &cobra.Command{
		Use:   "verify TOPIC [flags]",
		Short: "Download and check all of a topic's segments",
		Long: `Download every segment of a topic, and check that the offsets are contiguous and that the
checksums, record batches and leader epochs are intact. The cluster may keep running. If the
command is connected to it, it also checks that the store has every record that the leaders no
longer have locally. The exit status is 1 if anything is damaged.

Each partition has one row, followed by one for each damaged range of offsets. Piped output is
tab-separated: topic, partition, start, end, status (ok, empty, damaged or, for a range,
unreadable), intact segments, their bytes, error, remedy. The store has nothing of an empty
partition: either nothing was uploaded, or all its objects are lost.`,
		Example: cmdline.Examples(
			"odradek remote verify events",
			"odradek remote verify events --remote.storage.url s3://bucket/prefix",
		),
		Args: cmdline.Args(1, 1, "a topic"),
	}
	id, asJSON := addIDFlag(command), console.JSONFlag(command)
	command.RunE = func(command *cobra.Command, args []string) error {
		return o.withBucket(command, clusterOptional, func(t *task.Task, s *session) error {
			d, partitions, err := s.readTopic(t, args[0], *id)
			if err != nil {
				return err
			}
			verdicts, err := s.verify(t, args[0], d, partitions)
			if err != nil {
				return clierr.Wrap("verify "+d.String(), err)
			}
			return s.report(args[0], d, verdicts, *asJSON)
		})
	}
	return command
}

// verify checks a topic's objects, and compares them with the cluster's topic if there is one.
func (s *session) verify(t *task.Task, name string, d tiered.Directory,
	partitions []tiered.Partition) (verdicts []tiered.Verdict, err error) {
	var localStarts kadm.ListedOffsets
	var unknown error
	inCluster := s.isInCluster(name, d)
	if inCluster { // Verdict.Cover needs manifests that are newer than the local starts
		localStarts, unknown = s.listOffsets(t, name, kafka.EarliestLocalTimestamp)
		d.Topic.Partitions = max(d.Topic.Partitions, int32(len(s.metadata.Topics[name].Partitions)))
		if partitions, err = tiered.Partitions(t, s.bucket, d); err != nil {
			return nil, err
		}
	}
	s.warnOfEmpty(name, partitions)
	reader, status := s.newReader("verified", tiered.Bytes(partitions))
	verdicts, err = reader.Verify(t, partitions)
	if status.Clear(); err != nil || !inCluster {
		return verdicts, err
	}
	logStarts, err := s.listOffsets(t, name, kafka.EarliestTimestamp)
	if err = cmp.Or(unknown, err); err != nil {
		fmt.Fprintf(s.c.Err, "warning: cannot check that the store has all offloaded records of %s: "+
			"%v\n", name, err)
	}
	for i, v := range verdicts {
		logStart := admin.ListedOffset(logStarts, name, int32(v.Partition))
		localStart := admin.ListedOffset(localStarts, name, int32(v.Partition))
		if logStart >= 0 && localStart >= 0 {
			verdicts[i].Cover(kafka.Offset(logStart), kafka.Offset(localStart))
		}
	}
	return verdicts, nil
}

// newReader returns a reader that shows its progress.
func (s *session) newReader(verb string, total int64) (*tiered.Reader, *console.Status) {
	status, began, done := console.NewStatus(s.c), s.c.Now(), int64(0)
	return &tiered.Reader{Bucket: s.bucket, Progress: func(bytes int64) {
		done += bytes
		status.Set(fmt.Sprintf("%s %v of %v, %s", verb, units.ByteSize(min(done, total)),
			units.ByteSize(total), units.Rate(done, s.c.Now().Sub(began))))
	}}, status
}

func (s *session) report(name string, d tiered.Directory, verdicts []tiered.Verdict,
	asJSON bool) error {
	rows := &console.Table{Empty: "no partitions", Columns: []string{"topic", "partition", "start",
		"end", "status", "segments", "size", "error", "remedy"}}
	terminal, damaged, details := s.c.OutTerminal && !asJSON, int64(0), ""
	for _, v := range verdicts {
		status := "ok"
		if len(v.Faults) > 0 {
			status, damaged = "damaged", damaged+1
		} else if v.End == 0 {
			status = "empty"
		}
		rows.Add(name, int32(v.Partition), console.NonNegative(int64(v.Start)),
			console.NonNegative(int64(v.End)), status, v.Segments, units.ByteSize(v.Bytes), nil, nil)
		for _, f := range v.Faults {
			remedy := remedyFor(name, v, f)
			if !terminal {
				rows.Add(name, int32(v.Partition), console.NonNegative(int64(f.Base)),
					console.NonNegative(int64(f.End)), "unreadable", nil, nil, f.Err.Error(), remedy)
			}
			details += fmt.Sprintf("\npartition %d%s: %s\n  %s\n", v.Partition, rangeOf(f),
				console.Escape(f.Err.Error()), console.Escape(remedy))
		}
	}
	if terminal {
		rows.Drop("topic", "error", "remedy")
	}
	if err := s.c.Print(rows, asJSON); err != nil {
		return err
	} else if terminal {
		fmt.Fprint(s.c.Out, details)
	}
	if damaged > 0 {
		return fmt.Errorf("%v has %s", d, units.Plural(damaged, "damaged partition"))
	}
	return clierr.Wrap("the records are intact, but the topic's name and settings are not", d.Err)
}

func rangeOf(f tiered.Fault) string {
	if f.End < 0 {
		return ""
	}
	return fmt.Sprintf(", offsets %d to %d", f.Base, f.End-1)
}

func remedyFor(name string, v tiered.Verdict, f tiered.Fault) string {
	recover := "recover the object from a backup or an earlier version in the bucket"
	if f.Page && !v.Mirror {
		recover += fmt.Sprintf("; or rebuild the page from the segments, which keeps their records, "+
			"with `%s` (if the cluster has the topic, first delete it, which loses its committed offsets "+
			"and any records that are not uploaded)",
			cmdline.Quote("odradek", "remote", "restore", name, "--accept-loss"))
	}
	const reupload = "the leader has these records, and uploads them again before it deletes them"
	const startOver = "disable tiering, run `odradek remote purge` and enable it again"
	deleteBelow := func(end kafka.Offset) string {
		return fmt.Sprintf("delete all records of the partition below offset %d with `%s`", end,
			cmdline.Quote("odradek", "delete-records", name, "--partition", fmt.Sprint(v.Partition),
				"--before", fmt.Sprint(end)))
	}
	switch {
	case errors.Is(f.Err, remote.ErrFormat):
		return "run this command with the release of Odradek that the cluster runs"
	case errors.Is(f.Err, remote.ErrManifestLost):
		return "if the partition's first upload is in progress, verify again later; otherwise " + recover
	case f.End < 0:
		return recover + "; or delete the object, which loses the records that are no longer local, " +
			"and verify again"
	case errors.Is(f.Err, tiered.ErrUncovered):
		return "check the store's URL, and recover the partition's objects; or " + deleteBelow(f.End)
	case v.Mirror && v.LocalStart < 0: // no leader is known to have the records
		return recover + "; or, if verifying with --bootstrap does not find the records on the " +
			"leader, restore with --accept-loss"
	case name == kafka.ConsumerOffsetsTopic:
		return recover + "; the leader has these records, and the next rewrite of the mirror " +
			"replaces the object"
	case v.Mirror:
		return recover + "; or, because the leader has all records, " + startOver
	case v.LocalStart < 0:
		return recover + "; or, if verifying with --bootstrap does not find the records on the " +
			"leader, " + deleteBelow(f.End)
	case f.End <= v.LocalStart:
		return recover + "; or " + deleteBelow(f.End)
	case f.Page:
		return fmt.Sprintf("%s; or, to keep only the local records, from offset %d, %s", recover,
			v.LocalStart, startOver)
	case f.Base < v.LocalStart: // the broker can rebuild only a whole segment
		return fmt.Sprintf("%s; or save the records from offset %d, which are still local, and %s",
			recover, v.LocalStart, deleteBelow(f.End))
	case errors.Is(f.Err, env.ErrNotExist):
		return "none is needed: " + reupload
	}
	return "delete the object: " + reupload
}
