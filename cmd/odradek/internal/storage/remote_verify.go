package storage

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/client/admin/tiered"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/base/units"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

func verifyCommand(o *bucketOpener) *cobra.Command {
	command := &cobra.Command{
		Use:   "verify TOPIC [flags]",
		Short: "Download and check all of a topic's segments",
		Long: `Download every segment of a topic, and check that the offsets are contiguous and that the
checksums, record batches and leader epochs are intact. The cluster may keep running. If the
command is connected to it, it also checks that the store has every record that the leaders no
longer have locally. The exit status is 1 if anything is damaged or archived.

Each partition has one row, followed by one for each damaged range of offsets. Piped output is
tab-separated: topic, partition, start, end, status (ok, empty, damaged, archived or, for a range,
unreadable or lost), intact segments, their bytes, error, remedy. The store has nothing of an
empty partition: nothing was uploaded, or its objects were lost before the controller counted
them. A lost range is one whose loss was accepted, and is no fault.`,
		Example: cli.Examples(
			"odradek remote verify events",
			"odradek remote verify events --remote.storage.url s3://bucket/prefix",
		),
		Args: cli.Args(1, 1, "a topic"),
	}
	id, asJSON := addIDFlag(command), cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, args []string) error {
		return o.withBucket(command, clusterOptional, func(t *task.Task, s *bucketSession) error {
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
func (s *bucketSession) verify(t *task.Task, name string, d tiered.Directory,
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
	tiered.MarkLost(d, partitions)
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
func (s *bucketSession) newReader(verb string, total int64) (*tiered.Reader, *cli.Status) {
	status, began, done := cli.NewStatus(s.c), s.c.Now(), int64(0)
	return &tiered.Reader{Bucket: s.bucket, Progress: func(bytes int64) {
		done += bytes
		status.Set(fmt.Sprintf("%s %v of %v, %s", verb, units.ByteSize(min(done, total)),
			units.ByteSize(total), units.Rate(done, s.c.Now().Sub(began))))
	}}, status
}

func (s *bucketSession) report(name string, d tiered.Directory, verdicts []tiered.Verdict,
	asJSON bool) error {
	rows := &cli.Table{Empty: "no partitions", Columns: []string{"topic", "partition", "start",
		"end", "status", "segments", "size", "error", "remedy"}}
	terminal := s.c.OutTerminal && !asJSON
	counts := map[string]int64{}
	details := ""
	for _, v := range verdicts {
		counts[statusOf(v)]++
		rows.Add(name, int32(v.Partition), cli.NonNegative(int64(v.Start)),
			cli.NonNegative(int64(v.End)), statusOf(v), v.Segments, units.ByteSize(v.Bytes), nil, nil)
		add := func(f tiered.Fault, status, remedy string) {
			if !terminal {
				rows.Add(name, int32(v.Partition), cli.NonNegative(int64(f.Base)),
					cli.NonNegative(int64(f.End)), status, nil, nil, f.Err.Error(), remedy)
			}
			details += fmt.Sprintf("\npartition %d%s: %s\n  %s\n", v.Partition, rangeOf(f),
				cli.Escape(f.Err.Error()), cli.Escape(remedy))
		}
		for _, gap := range v.Gaps {
			add(tiered.Fault{Base: max(gap.Base, v.Start), End: gap.End, Err: errAccepted}, "lost",
				"none is needed: consumers pass these offsets")
		}
		for _, f := range v.Faults {
			add(f, "unreadable", remedyFor(name, v, f))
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
	for _, status := range []string{"damaged", "archived"} {
		if counts[status] > 0 {
			return fmt.Errorf("%v has %s", d, units.Plural(counts[status], status+" partition"))
		}
	}
	return clierr.Wrap("the records are intact, but the topic's name and settings are not", d.Err)
}

var errAccepted = errors.New("the loss of these records was accepted")

func statusOf(v tiered.Verdict) string {
	for _, f := range v.Faults {
		if !errors.Is(f.Err, env.ErrArchived) {
			return "damaged"
		}
	}
	switch {
	case len(v.Faults) > 0:
		return "archived"
	case v.End == 0:
		return "empty"
	}
	return "ok"
}

func rangeOf(f tiered.Fault) string {
	if f.End < 0 {
		return ""
	}
	return fmt.Sprintf(", offsets %d to %d", f.Base, f.End-1)
}

func remedyFor(name string, v tiered.Verdict, f tiered.Fault) string {
	const putBack = "recover the object from a backup or an earlier version in the bucket"
	repair := fmt.Sprintf("run `%s`", cli.Quote("odradek", "remote", "repair", name))
	switch {
	case errors.Is(f.Err, env.ErrArchived):
		return "nothing is lost: retrieve the object, copy it to a storage class that can be read at " +
			"once, and remove the lifecycle rule"
	case errors.Is(f.Err, remote.ErrFormat):
		return "run this command with the release of Odradek that the cluster runs"
	case v.LocalStart < 0:
		return putBack + "; or restore the topic with --accept-loss or, if a cluster has it, " + repair
	case errors.Is(f.Err, tiered.ErrDirectoryLost):
		return "recover the objects; otherwise the leader uploads its local records again after the " +
			"next write or a restart"
	case errors.Is(f.Err, remote.ErrManifestLost):
		return "if an upload is in progress, verify again later; otherwise " +
			repair + ", which rebuilds the manifest from the segments"
	case f.End < 0 || f.Object.Level > 0:
		return repair + ", which rebuilds the object from the segments"
	case errors.Is(f.Err, tiered.ErrUncovered):
		return "check the store's URL, and recover the partition's objects; or " + repair +
			", which keeps the records that segments or replicas still have"
	case f.Base >= v.LocalStart:
		return repair + ", which copies the records from the leader"
	}
	return putBack + "; or " + repair + ", which loses only those of its records that no replica has"
}
