package live

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Harm is the fault that a Failover injects.
type Harm string

// The faults. LeaderKilled, LeaderFrozen and LeaderIsolated target the leader of a topic partition.
const (
	// LeaderKilled is kill -9.
	LeaderKilled Harm = "kill"
	// LeaderFrozen pauses the leader with SIGSTOP until it has been replaced.
	LeaderFrozen Harm = "freeze"
	// LeaderIsolated cuts the leader's connections to the other nodes until it has been replaced.
	// Clients can still reach it.
	LeaderIsolated Harm = "cut"
	// ControllerKilled is kill -9 of the active controller.
	ControllerKilled Harm = "controller"
	// Restarted is a rolling restart: each round shuts down the next node cleanly and starts it.
	Restarted Harm = "restart"
)

// Harms returns all faults.
func Harms() []Harm {
	return []Harm{LeaderKilled, LeaderFrozen, LeaderIsolated, ControllerKilled, Restarted}
}

// Failover measures how long a cluster is unavailable for writes and metadata changes after a
// fault. It uses only standard Kafka APIs. Each round begins when all ISRs are full.
type Failover struct {
	// Binary is the broker executable, which must accept the arguments of odradek serve. Dir is an
	// empty directory for the nodes.
	Binary, Dir string
	// Nodes must be at least 3, so that a majority survives the fault.
	Nodes  int
	Harm   Harm
	Rounds int
	// Settings are additional arguments for odradek serve.
	Settings []string
	// Progress, when not nil, is called after each round, on one goroutine.
	Progress func(round int, paused Paused)
}

// Paused holds the longest pauses of a round. A pause is the time between two successive
// acknowledgements. Records is the longest pause in writes to any one partition, and Changes the
// longest pause in topic configuration changes.
type Paused struct{ Records, Changes time.Duration }

// failoverRun is the state of a running Failover.
type failoverRun struct {
	Failover
	cluster *cluster
	admin   *kgo.Client
}

// Run measures the cluster's recovery time with a client that retries almost at once; see
// [Failover.Compare] for ordinary clients. It returns an error if a record fails permanently or the
// cluster does not recover.
//
// On two cores, the median pause was 1.5 s for LeaderIsolated, 0.2 s for ControllerKilled and 0.08
// s for Restarted.
func (f Failover) Run(ctx context.Context) (rounds []Paused, err error) {
	err = f.withCluster(ctx, func(ctx context.Context, r *failoverRun) error {
		records, err := startRecordsProbe(ctx, r.cluster.bootstrap())
		if err != nil {
			return err
		}
		defer records.stop()
		changes, err := startConfigProbe(ctx, r.cluster.bootstrap())
		if err != nil {
			return err
		}
		defer changes.stop()
		return r.eachRound(func(number int) (Paused, error) {
			paused, err := r.round(ctx, number, records, changes)
			rounds = append(rounds, paused)
			return paused, err
		})
	})
	if err != nil {
		return nil, err
	}
	return rounds, nil
}

// withCluster starts the cluster, creates probeTopic, calls measure and kills the cluster.
func (f Failover) withCluster(ctx context.Context,
	measure func(context.Context, *failoverRun) error) (err error) {
	r := &failoverRun{Failover: f}
	if r.cluster, err = newCluster(f.Nodes, f.Binary, f.Dir, f.Settings); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.cluster.close()) }()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if f.Harm == LeaderIsolated {
		if err := r.cluster.relay(); err != nil {
			return err
		}
	}
	if err := r.cluster.start(ctx); err != nil {
		return err
	}
	if r.admin, err = kgo.NewClient(clientOptions(r.cluster.bootstrap())...); err != nil {
		return err
	}
	defer r.admin.Close()
	if err := r.cluster.awaitFullISR(ctx, r.admin); err != nil {
		return err
	}
	if err := createProbeTopic(ctx, r.admin); err != nil {
		return err
	}
	return measure(ctx, r)
}

// eachRound runs the rounds and reports progress, until one fails or a broker exits unexpectedly.
func (r *failoverRun) eachRound(round func(number int) (Paused, error)) error {
	for number := 1; number <= r.Rounds; number++ {
		paused, err := round(number)
		if err = errors.Join(err, r.cluster.exitError()); err != nil {
			return fmt.Errorf("round %d: %w", number, err)
		}
		if r.Progress != nil {
			r.Progress(number, paused)
		}
	}
	return nil
}

// round injects the fault and heals it once both probes have recovered.
func (r *failoverRun) round(ctx context.Context, number int,
	records, changes *probe) (Paused, error) {
	awaitProbes := func() (paused Paused, err error) {
		now := time.Now()
		if paused.Records, err = records.await(ctx, now); err == nil {
			paused.Changes, err = changes.await(ctx, now)
		}
		return paused, err
	}
	if err := r.cluster.awaitFullISR(ctx, r.admin); err != nil {
		return Paused{}, err
	}
	if _, err := awaitProbes(); err != nil {
		return Paused{}, err
	}
	victim, err := r.victim(ctx, number)
	if err != nil {
		return Paused{}, err
	}
	records.reset()
	changes.reset()
	heal, err := r.inject(ctx, victim)
	if err != nil {
		return Paused{}, err
	}
	paused, err := awaitProbes()
	return paused, errors.Join(err, heal())
}

// inject applies the fault to a node, and returns a function that heals it.
func (r *failoverRun) inject(ctx context.Context, p *Process) (heal func() error, err error) {
	heal = func() error { return r.cluster.start(ctx) }
	switch r.Harm {
	case LeaderKilled, ControllerKilled:
		p.Kill()
	case LeaderFrozen:
		heal, err = p.Thaw, p.Freeze()
	case LeaderIsolated:
		r.cluster.relays.isolate(p.Self.ID, r.cluster.pids())
		heal = func() error { r.cluster.relays.heal(); return nil }
	case Restarted:
		if err = p.Stop(ctx); err == nil {
			err = errors.Join(r.cluster.start(ctx), r.cluster.awaitFullISR(ctx, r.admin))
		}
	}
	return heal, err
}

// victim returns the node that a round targets.
func (r *failoverRun) victim(ctx context.Context, number int) (p *Process, err error) {
	id := int32(1 + (number-1)%r.Nodes)
	if r.Harm == ControllerKilled {
		id, err = activeController(ctx, r.admin)
	} else if r.Harm != Restarted {
		id, err = probeLeader(ctx, r.admin)
	}
	if err != nil {
		return nil, err
	}
	return r.cluster.processes[id-1], nil
}

// activeController waits until the quorum has a leader, and returns its ID.
func activeController(ctx context.Context, admin *kgo.Client) (int32, error) {
	request := describeQuorumRequest()
	var leader int32
	err := until(ctx, "a controller is active", func(ctx context.Context) bool {
		response, err := request.RequestWith(ctx, admin)
		if err != nil || len(response.Topics) != 1 || response.Topics[0].Partitions[0].ErrorCode != 0 {
			return false
		}
		leader = response.Topics[0].Partitions[0].LeaderID
		return leader > 0
	})
	return leader, err
}

const metadataTopic = "__cluster_metadata"

func describeQuorumRequest() *kmsg.DescribeQuorumRequest {
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: metadataTopic,
		Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	return request
}
