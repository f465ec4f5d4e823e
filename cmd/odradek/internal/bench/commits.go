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

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
	"odradek/netio/wait"
)

// commitsTopic is the topic for which offsets are committed. It stays empty.
const commitsTopic = "odradek-bench-commits"

// commitVersion is the last OffsetCommit version that identifies topics by name.
const commitVersion = 9

// commitBench implements `odradek bench commits`.
type commitBench struct {
	console     *cli.Console
	connection  *connection.Connector
	connections int
	partitions  int32
	time        time.Duration
}

// coordinatorPoll is the backoff between FindCoordinator requests.
const coordinatorPoll = 100 * time.Millisecond

func commitsCommand(c *cli.Console) *cobra.Command {
	b := &commitBench{console: c}
	command := &cobra.Command{
		Use:   "commits [flags]",
		Short: "Measure offset commit throughput and latency",
		Long: `Measure offset commit throughput and latency. Each connection uses its own group and
commits synchronously, so --connections is the number of commits in flight.

The topic ` + commitsTopic + ` is created and not deleted. The groups expire after
offsets.retention.minutes. TLS and SASL are not supported.`,
		Example: cli.Examples(
			"odradek bench commits --connections 1         # latency of a single commit",
			"odradek bench commits --connections 256 --json",
		),
	}
	flags := command.Flags()
	flags.IntVar(&b.connections, "connections", 64, "use `N` connections, each with its own group")
	flags.Int32Var(&b.partitions, "partitions", 1, "commit offsets for `N` partitions per request")
	flags.DurationVar(&b.time, "time", 10*time.Second, "measure for `TIME`, after a 1s warm-up")
	asJSON := cli.JSONFlag(command)
	b.connection = connection.Register(c, command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		if b.connections < 1 || b.partitions < 1 || b.time <= 0 {
			return cli.Usagef("--connections, --partitions and --time must be positive")
		}
		rows, err := b.run(command.Context())
		if err != nil {
			return err
		}
		return c.Print(rows, *asJSON)
	}
	return command
}

// prepare creates the topic and returns the coordinator address of each group.
func (b *commitBench) prepare(ctx context.Context) ([]string, error) {
	client, err := b.connection.NewClient(ctx)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	if security := b.connection.Security; security.TLS != nil || security.SASL != nil {
		return nil, cli.Usagef("bench commits does not support TLS or SASL: use a PLAINTEXT listener")
	}
	adm := kadm.NewClient(client)
	_, err = adm.CreateTopic(ctx, b.partitions, -1, nil, commitsTopic)
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return nil, clierr.Wrap("create topic "+commitsTopic, err)
	}
	addresses := make([]string, b.connections)
	for i := range addresses {
		if addresses[i], err = b.coordinator(ctx, adm, b.group(i)); err != nil {
			return nil, clierr.Wrap("find the coordinator", err)
		}
	}
	return addresses, nil
}

// coordinator returns the address of a group's coordinator. It retries, because the first lookup
// makes the broker create the offsets topic.
func (b *commitBench) coordinator(
	ctx context.Context, adm *kadm.Client, group string,
) (string, error) {
	deadline := time.Now().Add(b.connection.Timeout)
	for {
		found := adm.FindGroupCoordinators(ctx, group)
		err := found.Error()
		if err == nil {
			one := found[group]
			return net.JoinHostPort(one.Host, fmt.Sprint(one.Port)), nil
		}
		if !errors.Is(err, kerr.CoordinatorNotAvailable) || time.Now().After(deadline) {
			return "", err
		}
		if !wait.Sleep(ctx, coordinatorPoll) {
			return "", cli.ErrInterrupted
		}
	}
}

func (b *commitBench) group(i int) string { return fmt.Sprintf("%s-%d", commitsTopic, i) }

// run warms up for one second and then measures for --time.
func (b *commitBench) run(ctx context.Context) (*cli.Table, error) {
	addresses, err := b.prepare(ctx)
	if err != nil {
		return nil, err
	}
	const warmUp = time.Second
	load := &commitLoad{begin: time.Now().Add(warmUp)}
	for i := range b.connections {
		load.committers = append(load.committers, newCommitter(b.request(i)))
	}
	ctx, cancel := context.WithTimeout(ctx, warmUp+b.time)
	defer cancel()
	ended := make(chan error, 1)
	go func() { ended <- load.run(ctx, addresses) }() // exits on error or when ctx is done
	if err := b.await(load, ended); err != nil {
		return nil, clierr.Wrap("commit", err)
	}
	var latencies []time.Duration
	for _, c := range load.committers {
		latencies = append(latencies, c.latencies...)
	}
	if len(latencies) == 0 {
		return nil, errors.New("no commit was acknowledged within --time")
	}
	slices.Sort(latencies)
	rows := &cli.Table{Columns: []string{"connections", "partitions", "commits",
		"commits per second",
		"p50 us", "p99 us", "longest us"}}
	rows.Add(b.connections, b.partitions, len(latencies),
		int64(float64(len(latencies))/b.time.Seconds()), units.QuantileMicros(latencies, .5),
		units.QuantileMicros(latencies, .99), units.QuantileMicros(latencies, 1))
	return rows, nil
}

// await shows progress until the load stops, and returns its error.
func (b *commitBench) await(load *commitLoad, ended <-chan error) error {
	bar := cli.NewProgress(b.console)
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
	topic.Topic = commitsTopic
	for p := range b.partitions {
		partition := kmsg.NewOffsetCommitRequestTopicPartition()
		partition.Partition, partition.Metadata = p, kmsg.StringPtr("")
		topic.Partitions = append(topic.Partitions, partition)
	}
	request.Topics = append(request.Topics, topic)
	return request
}
