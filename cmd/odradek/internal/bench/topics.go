package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
)

// leaderPoll is how often to ask again for the leaders of a new topic.
const leaderPoll = 100 * time.Millisecond

// withBenchTopics runs a bench that makes topics. They are removed before it, and after it whatever
// happens.
func withBenchTopics(ctx context.Context, k *connection.Connector, topics []string,
	measure func(*kgo.Client) (*console.Table, error)) (*console.Table, error) {
	client, err := k.NewClient(ctx)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	adm := kadm.NewClient(client)
	if err := removeBenchTopics(ctx, adm, topics...); err != nil {
		return nil, err
	}
	rows, err := measure(client)
	if ctx.Err() != nil {
		err = clierr.ErrInterrupted
	}
	bounded, cancel := context.WithTimeout(context.WithoutCancel(ctx), k.Timeout)
	defer cancel()
	return rows, cmp.Or(err, removeBenchTopics(bounded, adm, topics...))
}

// makeBenchTopic makes a topic, and returns the addresses of the leaders of its partitions.
func makeBenchTopic(ctx context.Context, adm *kadm.Client, topic string, partitions int,
	timeout time.Duration) ([]string, error) {
	if _, err := adm.CreateTopic(ctx, int32(partitions), -1, nil, topic); err != nil {
		return nil, clierr.Wrap("make the topic "+topic, err)
	}
	return benchLeaders(ctx, adm, topic, timeout)
}

// benchLeaders are the addresses of those who lead the partitions of a topic, as soon as all
// have one.
func benchLeaders(ctx context.Context, adm *kadm.Client, topic string, timeout time.Duration) (
	[]string, error) {
	patience := time.Now().Add(timeout)
	for {
		leaders, err := leadersNow(ctx, adm, topic)
		if err == nil || time.Now().After(patience) || ctx.Err() != nil {
			return leaders, clierr.Wrap("find the leaders of "+topic, err)
		}
		time.Sleep(leaderPoll)
	}
}

func leadersNow(ctx context.Context, adm *kadm.Client, topic string) ([]string, error) {
	metadata, err := adm.Metadata(ctx, topic)
	if err != nil {
		return nil, err
	}
	var leaders []string
	for _, p := range metadata.Topics[topic].Partitions.Sorted() {
		for _, broker := range metadata.Brokers {
			if broker.NodeID == p.Leader {
				leaders = append(leaders, net.JoinHostPort(broker.Host, fmt.Sprint(broker.Port)))
			}
		}
	}
	if len(leaders) == 0 || len(leaders) != len(metadata.Topics[topic].Partitions) {
		return nil, kerr.LeaderNotAvailable
	}
	// Metadata may name a leader before it knows of it itself: then it refuses what it is asked.
	ends, err := adm.ListEndOffsets(ctx, topic)
	return leaders, errors.Join(err, ends.Error())
}

// removeBenchTopics removes what is left of topics, also of an earlier run.
func removeBenchTopics(ctx context.Context, adm *kadm.Client, topics ...string) error {
	for _, topic := range topics {
		_, err := adm.DeleteTopic(ctx, topic)
		if err != nil && !errors.Is(err, kerr.UnknownTopicOrPartition) {
			return clierr.Wrap("remove the topic "+topic, err)
		}
	}
	return nil
}
