package storage

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"odradek/client/admin/tiered"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/base/units"
	"odradek/core/task"
)

// recoveryWait is how long a command waits for recovered partitions to be served.
const recoveryWait = 5 * time.Minute

// RecoveryRisk is what a recovery from the store costs.
const RecoveryRisk = "records that were not uploaded are permanently lost, even if a disk " +
	"returns; transactions that had some of them stay partial"

// recoverInPlace recovers the offline partitions of the named topics, if the cluster has any.
func (r *restoration) recoverInPlace(t *task.Task) (handled bool, _ error) {
	var lost []tiered.RepairPartition
	var others []string
	for _, name := range r.options.Topics {
		var offline []tiered.RepairPartition
		if r.metadata.Topics.Has(name) && r.options.ID.IsZero() {
			all, err := r.repairClient().Describe(t, name)
			if err != nil {
				return true, err
			}
			offline = tiered.OfflinePartitions(t, all)
		}
		lost = append(lost, offline...)
		if len(offline) == 0 {
			others = append(others, name)
		}
	}
	switch {
	case len(lost) == 0:
		return false, nil
	case len(others) > 0 || len(r.options.Configs) > 0 || r.options.ReplicationFactor > 0:
		return true, &cli.Error{Message: fmt.Sprintf("%v is offline; nothing was changed", &lost[0]),
			Hint: "to recover it, run `odradek remote restore " + lost[0].Topic + "` without other " +
				"topics or settings"}
	}
	return true, r.recover(t, lost, r.guard, cmp.Or(r.options.Wait, recoveryWait), r.asJSON)
}

// recover replaces the replicas of partitions by their records in the store.
func (s *bucketSession) recover(t *task.Task, lost []tiered.RepairPartition, guard *safety.Guard,
	wait time.Duration, asJSON bool) error {
	objections, err := s.checkBrokers(t, false)
	if err != nil {
		return err
	}
	impact := safety.Impact{Objections: objections, Risks: []string{RecoveryRisk}}
	var plans []*tiered.Recovery
	for _, p := range lost {
		plan, err := p.PlanRecovery(t)
		if err != nil {
			return err
		}
		plans = append(plans, plan)
		impact.Effects = append(impact.Effects, DescribeRecovery(plan))
		if len(p.Down) > 0 {
			impact.Objections = append(impact.Objections, fmt.Sprintf("%v has replicas on the brokers %v, "+
				"which are down: start them or, if they are lost, run `odradek cluster recover`", plan, p.Down))
		}
	}
	approved, err := s.approve(t, guard, impact)
	if err != nil {
		return err
	}
	errs := make([]error, len(plans))
	if approved {
		errs = s.applyRecoveries(t, plans, wait)
	}
	rows := &cli.Table{Columns: []string{"topic", "partition", "start offset", "end offset",
		"newest record", "last upload", "size", "id", "status", "error"}}
	for i, p := range plans {
		addRecovery(rows, p, approved, errs[i])
	}
	if s.c.OutTerminal && !asJSON {
		rows.DropEmptyColumns()
	}
	return errors.Join(errors.Join(errs...), s.c.Print(rows, asJSON))
}

func addRecovery(rows *cli.Table, p *tiered.Recovery, applied bool, err error) {
	var newest, uploaded, failure any
	total := p.Manifest.Total()
	if total.MaxTimestamp >= 0 {
		newest = units.Timestamp(total.MaxTimestamp)
	}
	if total.Uploaded >= 0 {
		uploaded = units.Timestamp(total.Uploaded)
	}
	status := "planned"
	if err != nil {
		status = "failed"
		failure = err.Error()
	} else if applied {
		status = "restored"
	}
	rows.Add(p.Topic, int32(p.ID.Partition), int64(p.Manifest.Start), int64(p.Manifest.End), newest,
		uploaded, units.ByteSize(total.Bytes), p.ID.Topic.String(), status, failure)
}

// DescribeRecovery returns an effect for safety.Impact.
func DescribeRecovery(p *tiered.Recovery) string {
	m := p.Manifest
	has := "none of its records"
	if m.Start < m.End {
		has = fmt.Sprintf("the offsets %d to %d", m.Start, m.End-1)
	}
	if newest := m.Total().MaxTimestamp; newest >= 0 {
		has += ", up to " + time.UnixMilli(int64(newest)).UTC().Format(time.RFC3339)
	}
	return fmt.Sprintf("recover %v from the store, which has %s; lose any later records, and "+
		"continue at offset %d", p, has, p.Next)
}

// applyRecoveries returns the error of each recovery.
func (s *bucketSession) applyRecoveries(t *task.Task, plans []*tiered.Recovery,
	wait time.Duration) (errs []error) {
	for _, p := range plans {
		errs = append(errs, p.Start(t))
	}
	status := cli.NewStatus(s.c)
	defer status.Clear()
	deadline := t.Now().Plus(wait)
	for i, p := range plans {
		if errs[i] == nil {
			status.Set(fmt.Sprintf("waiting for %v", p))
			errs[i] = p.Await(t, deadline.Since(t.Now()))
		}
	}
	return errs
}
