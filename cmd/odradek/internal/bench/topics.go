package bench

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/netio/wait"
)

// leaderPoll is the interval between checks for the leaders of a new topic.
const leaderPoll = 100 * time.Millisecond

// withTopics deletes the topics before and after running measure, even if measure fails.
func withTopics(ctx context.Context, k *connection.Connector, topics []string,
	measure func(*kgo.Client) (*cli.Table, error)) (*cli.Table, error) {
	client, err := k.NewClient(ctx)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	adm := kadm.NewClient(client)
	if err := deleteTopics(ctx, adm, topics...); err != nil {
		return nil, err
	}
	rows, err := measure(client)
	if ctx.Err() != nil {
		err = cli.ErrInterrupted
	}
	bounded, cancel := context.WithTimeout(context.WithoutCancel(ctx), k.Timeout)
	defer cancel()
	return rows, cmp.Or(err, deleteTopics(bounded, adm, topics...))
}

// createTopic creates a topic and returns the leader address of each partition.
func createTopic(ctx context.Context, adm *kadm.Client, topic string, partitions int,
	timeout time.Duration) ([]string, error) {
	if _, err := adm.CreateTopic(ctx, int32(partitions), -1, nil, topic); err != nil {
		return nil, clierr.Wrap("create topic "+topic, err)
	}
	return awaitLeaders(ctx, adm, topic, timeout)
}

// awaitLeaders waits until every partition of a topic has a leader, and returns their addresses.
func awaitLeaders(ctx context.Context, adm *kadm.Client, topic string, timeout time.Duration) (
	leaders []string, err error) {
	err = wait.Retry(ctx, leaderPoll, timeout, func(error) bool { return true }, func() error {
		leaders, err = rawLeaders(ctx, adm, topic)
		return err
	})
	return leaders, clierr.Wrap("find the leaders of "+topic, err)
}

// deleteTopics deletes topics, ignoring any that do not exist.
func deleteTopics(ctx context.Context, adm *kadm.Client, topics ...string) error {
	for _, topic := range topics {
		_, err := adm.DeleteTopic(ctx, topic)
		if err != nil && !errors.Is(err, kerr.UnknownTopicOrPartition) {
			return clierr.Wrap("delete topic "+topic, err)
		}
	}
	return nil
}
