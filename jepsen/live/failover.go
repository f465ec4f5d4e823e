package live

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Harm is what a Failover does to a node.
type Harm string

// The harms. All but the last two befall the leader of a partition.
const (
	// LeaderKilled is kill -9.
	LeaderKilled Harm = "kill"
	// LeaderFrozen is SIGSTOP, until others lead.
	LeaderFrozen Harm = "freeze"
	// LeaderCutOff cuts its links to all other nodes, until those lead. Clients still reach it.
	LeaderCutOff Harm = "cut"
	// ControllerKilled is kill -9 of the active controller.
	ControllerKilled Harm = "controller"
	// Restarted stops and starts each node in its turn, as for a new version.
	Restarted Harm = "restart"
)

// Harms are all of them.
func Harms() []Harm {
	return []Harm{LeaderKilled, LeaderFrozen, LeaderCutOff, ControllerKilled, Restarted}
}

// Failover is a run that measures for how long a cluster takes no records and no changes of its
// metadata when a node is harmed. It asks only what any Kafka answers. Each round begins when all
// replicas are in sync.
type Failover struct {
	// Binary takes the arguments of odradek serve; Dir is an empty directory for the nodes.
	Binary, Dir string
	// Nodes is at least 3, so that the others are a majority.
	Nodes  int
	Harm   Harm
	Rounds int
	// Settings are further arguments of serve.
	Settings []string
	// Progress, when not nil, is called after each round, on one goroutine.
	Progress func(round int, paused Paused)
}

// Paused is the longest time of a round from one acknowledgement to the next: of the records of any
// partition, and of changes of a setting.
type Paused struct{ Records, Changes time.Duration }

// failing is a Failover in the making.
type failing struct {
	Failover
	cluster          *cluster
	admin            *kgo.Client
	records, changes *pulse
}

// Run does the run. It is an error if a record is refused for good, or a cluster does not recover.
func (f Failover) Run(ctx context.Context) (rounds []Paused, err error) {
	r := &failing{Failover: f}
	if r.cluster, err = newCluster(f.Nodes, f.Binary, f.Dir, f.Settings); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.cluster.close()) }()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if f.Harm == LeaderCutOff {
		if err := r.cluster.relay(); err != nil {
			return nil, err
		}
	}
	if err := r.cluster.start(ctx); err != nil {
		return nil, err
	}
	if r.admin, err = kgo.NewClient(clientOptions(r.cluster.bootstrap())...); err != nil {
		return nil, err
	}
	defer r.admin.Close()
	if err := r.cluster.awaitWhole(ctx, r.admin); err != nil {
		return nil, err
	}
	if r.records, err = startPulse(ctx, r.admin, r.cluster.bootstrap()); err != nil {
		return nil, err
	}
	defer r.records.stop()
	if r.changes, err = startChanges(ctx, r.records.topic, r.cluster.bootstrap()); err != nil {
		return nil, err
	}
	defer r.changes.stop()
	for number := 1; number <= f.Rounds; number++ {
		paused, err := r.round(ctx, number)
		if err = errors.Join(err, r.cluster.ended()); err != nil {
			return nil, fmt.Errorf("round %d: %w", number, err)
		}
		if rounds = append(rounds, paused); f.Progress != nil {
			f.Progress(number, paused)
		}
	}
	return rounds, nil
}

// round harms a node, and has it come back.
func (r *failing) round(ctx context.Context, number int) (Paused, error) {
	if err := r.cluster.awaitWhole(ctx, r.admin); err != nil {
		return Paused{}, err
	}
	if _, err := r.back(ctx); err != nil {
		return Paused{}, err
	}
	p, err := r.victim(ctx, number)
	if err != nil {
		return Paused{}, err
	}
	r.records.begin()
	r.changes.begin()
	undo := func() error { return r.cluster.start(ctx) }
	switch r.Harm {
	case LeaderKilled, ControllerKilled:
		p.Kill()
	case LeaderFrozen:
		err, undo = p.Freeze(), p.Thaw
	case LeaderCutOff:
		r.cluster.relays.cutOff(p, r.cluster.processes)
		undo = func() error { r.cluster.relays.mend(); return nil }
	case Restarted:
		if err = p.Stop(ctx); err == nil {
			err = errors.Join(r.cluster.start(ctx), r.cluster.awaitWhole(ctx, r.admin))
		}
	}
	if err != nil {
		return Paused{}, err
	}
	paused, err := r.back(ctx)
	return paused, errors.Join(err, undo())
}

// back waits until records and changes that are sent from now on are acknowledged.
func (r *failing) back(ctx context.Context) (paused Paused, err error) {
	now := time.Now()
	if paused.Records, err = r.records.back(ctx, now); err == nil {
		paused.Changes, err = r.changes.back(ctx, now)
	}
	return paused, err
}

// victim is the node that a round harms.
func (r *failing) victim(ctx context.Context, number int) (p *Process, err error) {
	id := int32(1 + (number-1)%r.Nodes)
	if r.Harm == ControllerKilled {
		id, err = r.activeController(ctx)
	} else if r.Harm != Restarted {
		id, err = r.records.leader(ctx)
	}
	if err != nil {
		return nil, err
	}
	return r.cluster.processes[id-1], nil
}

func (r *failing) activeController(ctx context.Context) (int32, error) {
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata",
		Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	var leader int32
	err := until(ctx, "a controller is active", func(ctx context.Context) bool {
		answer, err := request.RequestWith(ctx, r.admin)
		if err != nil || len(answer.Topics) != 1 || answer.Topics[0].Partitions[0].ErrorCode != 0 {
			return false
		}
		leader = answer.Topics[0].Partitions[0].LeaderID
		return leader > 0
	})
	return leader, err
}
