package cluster

import (
	"fmt"

	"odradek/client/admin/selfheal"
	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/core/placement"
	"odradek/core/protocol/healing"
)

func moveTable(moves []healing.Move, omitted ...string) *cli.Table {
	rows := &cli.Table{
		Columns: []string{"partition", "from", "to", "copied", "size", "reason", "outcome"}}
	for _, m := range moves {
		rows.Add(fmt.Sprint(m.Topic, "-", m.Partition), selfheal.Brokers(m.From), selfheal.Brokers(m.To),
			units.ByteSize(m.CopiedBytes), units.ByteSize(m.Bytes), selfheal.DescribeReason(m), m.Outcome)
	}
	rows.Drop(omitted...)
	return rows
}

// healingBrokerTable shows each broker before and after a plan. The compact form, which is for
// people, has both values in one cell.
func healingBrokerTable(brokers []placement.BrokerChange, compact bool) *cli.Table {
	if compact {
		rows := &cli.Table{Columns: []string{"broker", "rack", "replicas", "leaders", "size", "disk"}}
		for _, b := range selfheal.DescribeBrokers(brokers, "->") {
			rows.Add(b.ID, b.Rack, b.Replicas, b.Leaders, b.Size, b.Disk)
		}
		rows.DropEmptyColumns()
		return rows
	}
	rows := &cli.Table{Columns: []string{"broker", "rack", "replicas before", "replicas after",
		"leaders before", "leaders after", "bytes before", "bytes after", "disk percent before",
		"disk percent after"}}
	for _, b := range brokers {
		rows.Add(b.ID, b.Rack, b.Before.Replicas, b.After.Replicas, b.Before.Leaders, b.After.Leaders,
			b.Before.Bytes, b.After.Bytes, cli.NonNegative(int64(b.Before.DiskPercent)),
			cli.NonNegative(int64(b.After.DiskPercent)))
	}
	return rows
}
