package selfheal

import (
	"fmt"
	"strings"
	"time"

	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/core/placement"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
)

// DescribeMode completes "the controller" with what it does in a mode.
func DescribeMode(mode string) string {
	switch mode {
	case healingconfig.Off:
		return "neither plans nor moves, and replaces no lost replicas"
	case healingconfig.Plan:
		return "only shows its moves, and replaces no lost replicas"
	case healingconfig.Repair:
		return "replaces and later returns lost replicas, relieves full disks and repairs racks"
	case healingconfig.Balance:
		return "repairs, and also evens out topics, bytes and leaders"
	}
	return "follows the rules of a later release"
}

// DescribeState explains the state, as in "2 moves in flight and 5 waiting, 1 GiB to copy".
func DescribeState(s *healing.Status) string {
	var parts []string
	if s.PauseMs > 0 {
		parts = append(parts, "the maintenance pause ends in "+Time(s.PauseMs))
	} else if s.State == healing.Paused {
		parts = append(parts, "too many brokers are down")
	}
	remaining := units.ByteSize(s.RemainingBytes)
	switch {
	case len(s.Running) > 0:
		parts = append(parts, fmt.Sprintf("%s in flight and %d waiting, %s to copy",
			units.Plural(int64(len(s.Running)), "move"), s.PlannedCount, remaining))
	case s.PlannedCount > 0:
		parts = append(parts, fmt.Sprintf("%s planned, %s to copy",
			units.Plural(int64(s.PlannedCount), "move"), remaining))
	}
	if len(parts) > 0 {
		return strings.Join(parts, "; ")
	}
	return describeInactivity(s)
}

func describeInactivity(s *healing.Status) string {
	switch {
	case s.State == healing.Off:
		return "lost replicas are not replaced"
	case s.State == healing.Starting:
		return "the active controller has no plan yet"
	case s.State == healing.Blocked:
		return units.Plural(int64(len(s.Obstacles)), "obstacle")
	case s.State != healing.Waiting:
		return "nothing needs to move"
	case len(s.Absences) > 0:
		return "a broker or directory is unavailable"
	case s.SettleMs > 0:
		return "the cluster counts as settled in " + Time(s.SettleMs)
	}
	return "the plan is not up to date yet"
}

// DescribeAbsence names an unavailable broker or directory, and the time until it counts as lost.
func DescribeAbsence(a healing.Absence) string {
	place := fmt.Sprint("broker ", a.Broker)
	if a.Dir != "" {
		place = fmt.Sprintf("directory %s of %s", a.Dir, place)
	}
	if a.RemainingMs == 0 {
		return place + " is lost"
	}
	return place + " is unavailable, and counts as lost in " + Time(a.RemainingMs)
}

// Time formats milliseconds, rounded up to a second.
func Time(millis int64) string {
	return units.Duration((kafka.Milliseconds(millis) + time.Second - 1).Truncate(time.Second))
}

// Brokers formats a list of node IDs, as in "1,2,3".
func Brokers[ID ~int32](ids []ID) string { return strings.Join(idTexts(ids), ",") }

// DescribeReason returns a move's reason and its detail, as in "replication: broker 3 is lost".
func DescribeReason(m healing.Move) string {
	return strings.TrimSuffix(string(m.Reason)+": "+m.Detail, ": ")
}

// BrokerChange is a placement.BrokerChange as text.
type BrokerChange struct {
	ID                                  int32
	Rack, Replicas, Leaders, Size, Disk string
}

// DescribeBrokers formats each value that a plan changes as its two states around an arrow.
func DescribeBrokers(brokers []placement.BrokerChange, arrow string) (all []BrokerChange) {
	change := func(before, after any) string {
		if fmt.Sprint(before) == fmt.Sprint(after) {
			return fmt.Sprint(before)
		}
		return fmt.Sprintf("%v %s %v", before, arrow, after)
	}
	for _, b := range brokers {
		all = append(all, BrokerChange{
			ID:       int32(b.ID),
			Rack:     b.Rack,
			Replicas: change(b.Before.Replicas, b.After.Replicas),
			Leaders:  change(b.Before.Leaders, b.After.Leaders),
			Size:     change(units.ByteSize(b.Before.Bytes), units.ByteSize(b.After.Bytes)),
			Disk:     change(percent(b.Before.DiskPercent), percent(b.After.DiskPercent)),
		})
	}
	return all
}

func percent(n int) string {
	if n < 0 {
		return "unknown"
	}
	return fmt.Sprint(n, "%")
}
