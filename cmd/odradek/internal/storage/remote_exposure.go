package storage

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/core/task"
)

// describeExposure prints what each topic of the cluster would lose with its disks.
func (o *bucketOpener) describeExposure(ctx context.Context, asJSON bool) error {
	client, err := o.k.NewClient(ctx)
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 3*o.k.Timeout)
	defer cancel()
	metadata, err := admin.ReadMetadata(ctx, client)
	if err != nil {
		return err
	}
	logs := admin.DescribeLogs(ctx, client, metadata.Topics)
	all := admin.ExposuresOf(metadata.Topics, logs.Of)
	terminal := o.c.OutTerminal && !asJSON
	if err := o.c.Print(exposureTable(all, terminal), asJSON); err != nil {
		return err
	}
	if terminal && len(all) > 0 {
		fmt.Fprintf(o.c.Out, "\n%s\n", cli.Escape(all.Summary()))
	}
	return cmp.Or(logs.OffsetErr, logs.SizeErr)
}

func exposureTable(all admin.Exposures, terminal bool) *cli.Table {
	rows := &cli.Table{Empty: "no topics",
		Columns: []string{"topic", "backup", "records", "size", "age", "overdue"}}
	for _, e := range all {
		var records, size, age, overdue any
		if e.Unknown == 0 {
			records, size = cli.NonNegative(e.Records), units.ByteSize(e.Bytes)
		}
		if e.IsUploaded() {
			age, overdue = e.Age.Milliseconds(), e.Overdue
		}
		if e.IsUploaded() && terminal {
			age = units.Duration(e.Age.Round(time.Second))
		}
		rows.Add(e.Topic, string(e.Backup), records, size, age, overdue)
	}
	return rows
}

// printExposure prints what one of the cluster's topics would lose.
func (s *bucketSession) printExposure(t *task.Task, name string) error {
	return s.request(t, func(ctx context.Context) error {
		topics := kadm.TopicDetails{name: s.metadata.Topics[name]}
		logs := admin.DescribeLogs(ctx, s.client, topics)
		_, err := fmt.Fprintf(s.c.Out, "\n%s\n", admin.ExposuresOf(topics, logs.Of).Summary())
		return err
	})
}
