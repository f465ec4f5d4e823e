package storage

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"odradek/client/admin/tiered"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// failedReadTime exceeds the time for which a broker remembers a failed download, such as one that
// the search of the replicas has caused.
const failedReadTime = 1500 * time.Millisecond

// repairing is one run of `odradek remote repair`.
type repairing struct {
	*bucketSession
	name   string
	asJSON bool
	guard  *safety.Guard
}

func repairCommand(o *bucketOpener) *cobra.Command {
	command := &cobra.Command{
		Use:   "repair TOPIC [flags]",
		Short: "Replace a topic's lost or corrupt objects",
		Long: `Verify a topic, and replace its lost or corrupt objects while it stays in use. A manifest
or page is rebuilt from the segments. A segment's records are copied from any replica that has them.
Only the others are discarded: consumers then pass their offsets. Archived objects are left alone.

Piped output is tab-separated: topic, partition, start, end, action (relist, copy, discard, or
expire for records that are deleted anyway), status (planned, repaired or failed).

Replacing the last uploaded segment loses its producer state. A new replica that starts there can
then write an earlier batch again if its producer retries it.

--replace-log works the other way round, for a partition whose log differs from the store: it
gives up the local records and continues with the store's. It prints the same as
'odradek remote restore'.`,
		Example: cli.Examples(
			"odradek remote repair events --dry-run",
			"odradek remote repair events --yes",
		),
		Args: cli.Args(1, 1, "a topic"),
	}
	replaced := command.Flags().Int("replace-log", 0,
		"replace the log of a `PARTITION` by its records in the store; the leader must be\n"+
			"the only ISR member")
	safety.Once(command, "replace-log")
	asJSON := cli.JSONFlag(command)
	guard := safety.New(command, o.c, safety.Force("continue although a replica cannot be read, or "+
		"the brokers have another store address"))
	command.RunE = func(command *cobra.Command, args []string) error {
		return o.withBucket(command, clusterRequired, func(t *task.Task, s *bucketSession) error {
			r := repairing{bucketSession: s, name: args[0], asJSON: *asJSON, guard: guard}
			partitions, err := s.repairClient().Describe(t, r.name)
			switch {
			case err != nil:
				return err
			case !command.Flags().Changed("replace-log"):
				return r.run(t, partitions)
			case *replaced < 0 || *replaced >= len(partitions):
				return fmt.Errorf("topic %s has no partition %d", r.name, *replaced)
			}
			return s.recover(t, partitions[*replaced:][:1], guard, recoveryWait, r.asJSON)
		})
	}
	return command
}

func (s *bucketSession) repairClient() *tiered.RepairClient {
	return &tiered.RepairClient{Bucket: s.bucket, Cluster: s,
		Now: func() kafka.Timestamp { return kafka.Timestamp(s.c.Now().UnixMilli()) }}
}

func (r *repairing) run(t *task.Task, partitions []tiered.RepairPartition) error {
	objections, err := r.checkBrokers(t, false)
	if err != nil {
		return err
	}
	plans, failed := r.plan(t, partitions)
	impact := repairImpact(plans)
	impact.Objections = append(impact.Objections, objections...)
	approved := false
	if len(plans) > 0 {
		if approved, err = r.approve(t, r.guard, impact); err != nil {
			return errors.Join(err, failed)
		}
	} else if failed != nil {
		return failed
	}
	rows := &cli.Table{Empty: "no records to repair",
		Columns: []string{"topic", "partition", "start", "end", "action", "status"}}
	for _, p := range plans {
		status := "planned"
		if approved {
			status = "repaired"
			if err := r.apply(t, p); err != nil {
				status = "failed"
				failed = errors.Join(failed, err)
			}
		}
		for _, s := range p.Steps() {
			rows.Add(r.name, int32(p.ID.Partition), int64(s.Base), int64(s.End), string(s.Action), status)
		}
	}
	if approved {
		t.Sleep(failedReadTime)
	}
	return errors.Join(failed, r.c.Print(rows, r.asJSON))
}

// plan returns the possible repairs, and the faults that they leave.
func (r *repairing) plan(t *task.Task, partitions []tiered.RepairPartition) (
	plans []*tiered.RepairPlan, failed error) {
	d, stored, err := r.readTopic(t, r.name, kafka.TopicID(r.metadata.Topics[r.name].ID))
	if err != nil {
		return nil, err
	}
	verdicts, err := r.verify(t, r.name, d, stored)
	if err != nil {
		return nil, clierr.Wrap("verify "+d.String(), err)
	}
	for _, v := range verdicts {
		if len(v.Faults) == 0 || int(v.Partition) >= len(partitions) {
			continue
		}
		isLocal := v.LocalStart >= 0 && len(v.Faults) == 1
		if f := v.Faults[0]; isLocal && errors.Is(f.Err, tiered.ErrDirectoryLost) {
			// An empty manifest would only hide the loss.
			failed = errors.Join(failed, fmt.Errorf("%w; %s", f.Err, remedyFor(r.name, v, f)))
			continue
		}
		for _, f := range v.Faults {
			if errors.Is(f.Err, env.ErrArchived) || errors.Is(f.Err, remote.ErrFormat) {
				failed = errors.Join(failed, fmt.Errorf("%w; %s", f.Err, remedyFor(r.name, v, f)))
				break
			}
		}
		p, err := partitions[v.Partition].PlanRepair(t, v.Faults)
		failed = errors.Join(failed, err)
		if err == nil && (p.NewManifest || len(p.Steps()) > 0) {
			plans = append(plans, p)
		}
	}
	return plans, failed
}

func repairImpact(plans []*tiered.RepairPlan) (impact safety.Impact) {
	for _, p := range plans {
		if p.NewManifest {
			impact.Effects = append(impact.Effects, fmt.Sprintf("rebuild the manifest of %v", p))
		}
		for _, s := range p.Steps() {
			offsets := fmt.Sprintf("the offsets %d to %d of %v", s.Base, s.End-1, p)
			impact.Effects = append(impact.Effects, fmt.Sprintf("%s %s", s.Action, offsets))
			if s.Action != tiered.RepairDiscard {
				continue
			}
			impact.Risks = []string{"discarded records are permanently lost, even if their object is " +
				"found later; a transaction that had some of them stays partial"}
			if len(p.Down) > 0 {
				impact.Objections = append(impact.Objections, fmt.Sprintf("the replicas on the brokers %v "+
					"cannot be read, and may have %s", p.Down, offsets))
			}
		}
	}
	return impact
}

func (r *repairing) apply(t *task.Task, p *tiered.RepairPlan) error {
	if err := p.Record(t); err != nil {
		return err
	}
	return p.Apply(t)
}
