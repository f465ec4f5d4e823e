package live

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/netio/wait"
)

// Client names a client library and its settings.
type Client string

// The clients that a Failover can compare. FranzGo and Librdkafka use the library's default
// settings. The Tuned variants refresh metadata and retry sooner. The librdkafka clients need
// python3 with the confluent_kafka module.
const (
	FranzGo         Client = "franz-go"
	FranzGoTuned    Client = "franz-go-tuned"
	Librdkafka      Client = "librdkafka"
	LibrdkafkaTuned Client = "librdkafka-tuned"
)

// Clients returns all clients that a Failover can compare.
func Clients() []Client { return []Client{FranzGo, FranzGoTuned, Librdkafka, LibrdkafkaTuned} }

// Comparison is the result of one round of [Failover.Compare].
type Comparison struct {
	// NewLeader is the time from the fault until another node's Metadata response names a new
	// leader for every partition that the failed node led.
	NewLeader time.Duration
	// Pauses holds each client's longest interval between two acknowledgements of a partition.
	Pauses map[Client]time.Duration
}

const (
	// clientInterval is the delay between an acknowledgement and the partition's next record. It
	// keeps the load of several clients low, and is included in the measured pause.
	clientInterval = 20 * time.Millisecond
	// tunedBackoff is the retry backoff and the minimum metadata age of FranzGoTuned.
	tunedBackoff = 50 * time.Millisecond
)

// Compare measures the time to a new leader, and the pause that each of the clients sees in the
// same failover. Harm must not be Restarted. Progress receives the longest pause of any client.
//
// Every round has new clients, so that no backoff carries over. Before the fault, they produce for
// warmUp plus a random 0 to 20% of warmUp, so that the fault is not in phase with their timers. To
// represent a long-running application, warmUp should exceed 10 seconds: franz-go refreshes
// metadata at most every 5 seconds, and a new client may still have a refresh pending.
func (f Failover) Compare(ctx context.Context, clients []Client,
	warmUp time.Duration) (rounds []Comparison, err error) {
	if f.Harm == Restarted {
		return nil, fmt.Errorf("compare clients: the fault %q is not supported", f.Harm)
	}
	err = f.withCluster(ctx, func(ctx context.Context, r *failoverRun) error {
		return r.eachRound(func(number int) (paused Paused, err error) {
			round, err := r.compareRound(ctx, number, clients, warmUp+rand.N(max(warmUp/5, 1)))
			rounds = append(rounds, round)
			for _, pause := range round.Pauses {
				paused.Records = max(paused.Records, pause)
			}
			return paused, err
		})
	})
	if err != nil {
		return nil, err
	}
	return rounds, nil
}

// compareRound starts the clients, injects the fault and heals it once all have recovered.
func (r *failoverRun) compareRound(ctx context.Context, number int, clients []Client,
	warmUp time.Duration) (result Comparison, err error) {
	if err := r.cluster.awaitFullISR(ctx, r.admin); err != nil {
		return result, err
	}
	probes := make([]*probe, len(clients))
	for i, client := range clients {
		if probes[i], err = client.start(ctx, r.cluster.bootstrap()); err != nil {
			return result, fmt.Errorf("start %s: %w", client, err)
		}
		defer probes[i].stop()
		if _, err := probes[i].await(ctx, time.Now()); err != nil {
			return result, fmt.Errorf("start %s: %w", client, err)
		}
	}
	if !wait.Sleep(ctx, warmUp) {
		return result, ctx.Err()
	}
	victim, err := r.victim(ctx, number)
	if err != nil {
		return result, err
	}
	for _, p := range probes {
		p.reset()
	}
	began := time.Now()
	heal, err := r.inject(ctx, victim)
	if err != nil {
		return result, err
	}
	if err := r.awaitNewLeaders(ctx, victim.Self.ID); err != nil {
		return result, err
	}
	elected := time.Now()
	result = Comparison{NewLeader: elected.Sub(began), Pauses: map[Client]time.Duration{}}
	for i, client := range clients {
		if result.Pauses[client], err = probes[i].await(ctx, elected); err != nil {
			return result, fmt.Errorf("%s: %w", client, err)
		}
	}
	return result, heal()
}

// awaitNewLeaders polls another node until every partition has a leader other than the failed node.
func (r *failoverRun) awaitNewLeaders(ctx context.Context, failed int) error {
	survivor := r.admin.Broker(failed%r.Nodes + 1)
	unavailable := func(p kmsg.MetadataResponseTopicPartition) bool {
		return p.Leader < 0 || int(p.Leader) == failed
	}
	return until(ctx, "new leaders are elected", func(ctx context.Context) bool {
		partitions := describeProbeTopic(ctx, survivor)
		return len(partitions) > 0 && !slices.ContainsFunc(partitions, unavailable)
	})
}

// start starts a probe that produces with the client.
func (c Client) start(ctx context.Context, bootstrap target) (*probe, error) {
	switch c {
	case FranzGo:
		return startProduceProbe(ctx, clientInterval, kgo.SeedBrokers(bootstrap.seeds...))
	case FranzGoTuned:
		return startProduceProbe(ctx, clientInterval, kgo.SeedBrokers(bootstrap.seeds...),
			kgo.MetadataMinAge(tunedBackoff),
			kgo.RetryBackoffFn(func(int) time.Duration { return tunedBackoff }))
	case Librdkafka:
		return startLibrdkafkaProbe(ctx, bootstrap.seeds)
	case LibrdkafkaTuned:
		return startLibrdkafkaProbe(ctx, bootstrap.seeds, "topic.metadata.refresh.interval.ms=100",
			"metadata.max.age.ms=900000", "retry.backoff.ms=50")
	}
	return nil, fmt.Errorf("unknown client; the clients are %v", Clients())
}
