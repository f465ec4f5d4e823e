package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/internal/units"
)

// benchTopic is what the committed offsets are of. It stays empty.
const benchTopic = "odradek-bench-commits"

// commitVersion is the version of OffsetCommit that is sent: the newest that names topics.
const commitVersion = 9

// commitBench is what `odradek bench commits` was asked for.
type commitBench struct {
	console     *console.Console
	connection  *connection.Connector
	connections int
	partitions  int32
	time        time.Duration
}

// coordinatorPoll is how long to wait for a coordinator before asking again.
const coordinatorPoll = 100 * time.Millisecond

func benchCommitsCommand(c *console.Console) *cobra.Command {
	b := &commitBench{console: c}
	command := &cobra.Command{
		Use:   "commits [flags]",
		Short: "Commit offsets as fast as the broker acknowledges them",
		Long: `Commit offsets as fast as the broker acknowledges them. Each connection is a group of its
own and commits one offset after the other, each a request that is waited for; so the number of
connections is how many commits are under way at a time.

The topic ` + benchTopic + ` is made for it, and stays. The groups are left to the
retention of offsets.`,
		Example: cmdline.Examples(
			"odradek bench commits --connections 1         # how long one commit takes",
			"odradek bench commits --connections 256 --json",
		),
	}
	flags := command.Flags()
	flags.IntVar(&b.connections, "connections", 64, "commit over `N` connections, each a group")
	flags.Int32Var(&b.partitions, "partitions", 1, "commit the offsets of `N` partitions at once")
	flags.DurationVar(&b.time, "time", 10*time.Second, "measure for this `TIME`, after a second")
	asJSON := console.JSONFlag(command)
	b.connection = connection.Register(c, command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		if b.connections < 1 || b.partitions < 1 || b.time <= 0 {
			return clierr.Usagef("--connections, --partitions and --time are more than nothing")
		}
		rows, err := b.run(command.Context())
		if err != nil {
			return err
		}
		return c.Print(rows, *asJSON)
	}
	return command
}

// prepare makes the topic, has the broker make its coordinator, and tells where it is.
func (b *commitBench) prepare(ctx context.Context) ([]string, error) {
	client, err := b.connection.NewClient(ctx)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	adm := kadm.NewClient(client)
	_, err = adm.CreateTopic(ctx, b.partitions, -1, nil, benchTopic)
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return nil, clierr.Wrap("make the topic "+benchTopic, err)
	}
	where := make([]string, b.connections)
	for i := range where {
		if where[i], err = b.coordinator(ctx, adm, b.group(i)); err != nil {
			return nil, clierr.Wrap("find the coordinator", err)
		}
	}
	return where, nil
}

// coordinator finds who coordinates a group. The first who asks a broker has it make the topic
// for that, which may take a while.
func (b *commitBench) coordinator(
	ctx context.Context, adm *kadm.Client, group string,
) (string, error) {
	patience := time.Now().Add(b.connection.Timeout)
	for {
		found := adm.FindGroupCoordinators(ctx, group)
		err := found.Error()
		if err == nil {
			one := found[group]
			return net.JoinHostPort(one.Host, fmt.Sprint(one.Port)), nil
		}
		if !errors.Is(err, kerr.CoordinatorNotAvailable) || time.Now().After(patience) {
			return "", err
		}
		select {
		case <-ctx.Done():
			return "", clierr.ErrInterrupted
		case <-time.After(coordinatorPoll):
		}
	}
}

func (b *commitBench) group(i int) string { return fmt.Sprintf("%s-%d", benchTopic, i) }

// run measures for the time that was asked for, after a second in which all get going.
func (b *commitBench) run(ctx context.Context) (*console.Table, error) {
	where, err := b.prepare(ctx)
	if err != nil {
		return nil, err
	}
	const warming = time.Second
	load := &commitLoad{begin: time.Now().Add(warming)}
	for i := range b.connections {
		load.committers = append(load.committers, newCommitter(b.request(i)))
	}
	ctx, cancel := context.WithTimeout(ctx, warming+b.time)
	defer cancel()
	ended := make(chan error, 1)
	go func() { ended <- load.run(ctx, where) }() // ends with the context, or by a failure
	if err := b.show(load, ended); err != nil {
		return nil, clierr.Wrap("commit", err)
	}
	var every []time.Duration
	for _, c := range load.committers {
		every = append(every, c.took...)
	}
	if len(every) == 0 {
		return nil, errors.New("no commit was acknowledged in the time")
	}
	slices.Sort(every)
	rows := &console.Table{Columns: []string{"connections", "partitions", "commits", "commits per second",
		"p50 us", "p99 us", "longest us"}}
	rows.Add(b.connections, b.partitions, len(every),
		int64(float64(len(every))/b.time.Seconds()), units.QuantileMicros(every, .5),
		units.QuantileMicros(every, .99), units.QuantileMicros(every, 1))
	return rows, nil
}

// show tells how it goes, until the load has ended, and returns how.
func (b *commitBench) show(load *commitLoad, ended <-chan error) error {
	bar := console.NewProgress(b.console)
	defer bar.Clear()
	return awaitWorkers(ended, 1, bar, func() string {
		return fmt.Sprintf("%v of %v, %s", max(0, time.Since(load.begin)).Round(time.Second), b.time,
			units.Plural(load.count.Load(), "commit"))
	})
}

func (b *commitBench) request(i int) *kmsg.OffsetCommitRequest {
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Version, request.Group, request.Generation = commitVersion, b.group(i), -1
	topic := kmsg.NewOffsetCommitRequestTopic()
	topic.Topic = benchTopic
	for p := range b.partitions {
		partition := kmsg.NewOffsetCommitRequestTopicPartition()
		partition.Partition, partition.Metadata = p, kmsg.StringPtr("")
		topic.Partitions = append(topic.Partitions, partition)
	}
	request.Topics = append(request.Topics, topic)
	return request
}
