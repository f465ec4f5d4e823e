package bench

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/jepsen/live"
	"odradek/netio/wait"
)

// partitionsBench holds the flags and the results of bench partitions.
type partitionsBench struct {
	count          int
	write, killAll bool
	settle         time.Duration

	creation, untilServing, untilFullISR time.Duration
	elections                            int32
	fencings                             any
	// memory is measured before the restart; peak covers the whole run.
	memory, peak units.ByteSize
}

func partitionsCommand(c *cli.Console) *cobra.Command {
	b := &partitionsBench{}
	command := &cobra.Command{
		Use:   "partitions [flags]",
		Short: "Measure creation, memory and restart with many partitions",
		Long: `Start three nodes and create partitions with three replicas, in topics of 5,000. Report the
time, the controller elections and broker fencings that this causes, and the resident memory of the
largest node. Then kill -9 a node that is not the active controller, and measure the time from its
restart until it serves requests, and until all ISRs are full.`,
		Example: cli.Examples("odradek bench partitions --write",
			"odradek bench partitions --partitions 100000 --dir /mnt/data"),
	}
	flags := command.Flags()
	flags.IntVar(&b.count, "partitions", 4000, "create `N` partitions")
	flags.BoolVar(&b.write, "write", false, "write a record to each partition before the restart")
	flags.BoolVar(&b.killAll, "kill-all", false, "kill and restart all three nodes")
	flags.DurationVar(&b.settle, "settle", 5*time.Second,
		"wait this `TIME` before measuring memory and restarting")
	return newClusterCommand(c, command, b)
}

func (b *partitionsBench) check() error {
	if b.count < 1 || b.settle < 0 {
		return cli.Usagef("--partitions must be positive, and --settle must not be negative")
	}
	return nil
}

func (b *partitionsBench) measure(ctx context.Context, r *clusterRun) (*cli.Table, error) {
	c, err := r.start(ctx, 0)
	if err != nil {
		return nil, err
	}
	if err := c.profiled(ctx, "create", func() error { return b.populate(ctx, c) }); err != nil {
		return nil, err
	}
	r.progress("creation took %.1f s with %d elections; the largest node uses %v",
		b.creation.Seconds(), b.elections, b.memory)
	if err := c.profiled(ctx, "restart", func() error { return b.restart(ctx, c) }); err != nil {
		return nil, err
	}
	_, peak, err := c.memory()
	if err != nil {
		return nil, err
	}
	rows := &cli.Table{Columns: []string{"partitions", "create ms", "elections", "fencings",
		"memory", "peak memory", "serving ms", "full isr ms"}}
	rows.Add(b.count, b.creation.Milliseconds(), b.elections, b.fencings, b.memory,
		max(b.peak, peak), b.untilServing.Milliseconds(), b.untilFullISR.Milliseconds())
	return rows, b.verify(ctx, c)
}

// populate creates the partitions and lets the cluster settle.
func (b *partitionsBench) populate(ctx context.Context, c *localCluster) error {
	_, firstEpoch, err := c.quorum(ctx)
	if err != nil {
		return err
	}
	began := time.Now()
	if err := c.growIdle(ctx, b.count); err != nil {
		return err
	}
	b.creation = time.Since(began)
	if b.write {
		for _, t := range c.idleTopics {
			if err := writeToEachPartition(ctx, c, t); err != nil {
				return err
			}
		}
	}
	if !wait.Sleep(ctx, b.settle) {
		return ctx.Err()
	}
	_, epoch, err := c.quorum(ctx)
	if err != nil {
		return err
	}
	b.elections = epoch - firstEpoch
	if b.fencings, err = c.fencings(); err != nil {
		return err
	}
	b.memory, b.peak, err = c.memory()
	return err
}

func writeToEachPartition(ctx context.Context, c *localCluster, t topic) error {
	c.run.progress("writing a record to each partition of %s", t.name)
	p, err := c.newProducer(t, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return err
	}
	defer p.Close()
	for partition := range int32(t.partitions) {
		p.Produce(ctx, &kgo.Record{Partition: partition, Value: p.value}, p.onResult)
	}
	return c.flush(ctx, p)
}

// restart kills and restarts nodes, and waits for the cluster to recover.
func (b *partitionsBench) restart(ctx context.Context, c *localCluster) error {
	controller, _, err := c.quorum(ctx)
	if err != nil {
		return err
	}
	victims := c.nodes
	if !b.killAll {
		// Pick the node after the controller. IDs start at 1, so the controller's ID is its index.
		victims = []*live.Process{c.nodes[controller%nodeCount]}
	}
	var kills sync.WaitGroup
	for _, node := range victims {
		c.run.progress("killing and restarting node %d", node.Self.ID)
		node.StartTimeout = c.run.timeout
		kills.Go(node.Kill)
	}
	kills.Wait()
	began := time.Now()
	err = inParallel(len(victims), func(i int) error {
		_, err := victims[i].Start(ctx)
		return err
	})
	if err != nil {
		return err
	}
	b.untilServing = time.Since(began)
	c.run.progress("serving after %.1f s; waiting for full ISRs", b.untilServing.Seconds())
	err = c.awaitFullISR(ctx, c.idleTopics...)
	b.untilFullISR = time.Since(began)
	return err
}

// verify checks that every partition is available after the restart, and that no record is missing.
func (b *partitionsBench) verify(ctx context.Context, c *localCluster) error {
	for _, t := range c.idleTopics {
		records, err := c.committed(ctx, t)
		if err != nil {
			return err
		}
		if b.write && records != int64(t.partitions) {
			return fmt.Errorf("topic %s has %d records after the restart, but %d were acknowledged",
				t.name, records, t.partitions)
		}
	}
	return nil
}
