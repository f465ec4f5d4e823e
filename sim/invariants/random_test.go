package invariants

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/sim/chance"
)

// randomUser writes records, sends admin requests and causes faults without regard for the data.
type randomUser struct {
	*cluster
	draw         chance.Stream
	acknowledged int
}

func oneOf[T any](draw *chance.Stream, choices ...T) T {
	return choices[draw.Below(uint64(len(choices)))]
}

func TestRandomUseViolatesNothing(t *testing.T) {
	for seed := range suite.Size[uint64](1, 20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { useRandomly(t, seed) })
	}
}

func useRandomly(t *testing.T, seed uint64) {
	u := &randomUser{draw: chance.New(seed, "user")}
	u.cluster = newCluster(t, seed, oneOf(&u.draw, 2, 3, 3, 3, 4, 5, 5, 9),
		"flush.policy="+oneOf(&u.draw, config.FlushDurable, config.FlushBackground),
		"min.insync.replicas="+oneOf(&u.draw, "1", "2"), "replica.lag.time.max.ms=3000",
		"log.retention.check.interval.ms=1000")
	topics := []string{"a", "b", "c", "d", "e", kafka.ConsumerOffsetsTopic}
	for _, topic := range topics {
		u.admin(createTopic(topic, u.replicas()...))
	}
	for step := range 1500 {
		topic := oneOf(&u.draw, topics...)
		u.write(topic)
		if u.draw.OneIn(5) {
			u.send(oneOf(&u.draw, u.config.Nodes...), u.request(topic), func(kmsg.Response) {})
		}
		u.world.RunFor(u.draw.Tail(20 * time.Millisecond))
		if step > 100 && u.draw.OneIn(40) {
			u.fault()
		}
		if u.draw.OneIn(50) {
			u.run(time.Second)
		}
	}
	u.run(20 * time.Second)
	if u.acknowledged == 0 {
		t.Error("no record was acknowledged")
	}
}

// write sends a record to every node that considers itself the leader.
func (u *randomUser) write(topic string) {
	for _, n := range u.config.Nodes {
		r := n.Replica(topic, 0)
		if r == nil || !r.Leads() {
			continue
		}
		acks := oneOf[int16](&u.draw, -1, -1, 1)
		u.send(n, u.produce(r.Partition, acks, 1000), func(response kmsg.Response) {
			if response == nil || acks != -1 {
				return
			}
			if p := response.(*kmsg.ProduceResponse).Topics[0].Partitions[0]; p.ErrorCode == 0 {
				u.acknowledged++
				u.CheckAcknowledged(r.Partition, kafka.Offset(p.BaseOffset))
			}
		})
	}
}

func (u *randomUser) replicas() (ids []int32) {
	for range 1 + u.draw.Below(5) {
		if id := int32(oneOf(&u.draw, u.config.Nodes...).ID); !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

func (u *randomUser) request(topic string) kmsg.Request {
	if u.newest.Topic(topic) == nil {
		return createTopic(topic, u.replicas()...)
	}
	if u.draw.OneIn(30) {
		return deleteTopic(topic)
	}
	scope := oneOf(&u.draw, "", topic)
	return oneOf(&u.draw, electUncleanly(topic), deleteRecords(topic), reassign(topic),
		reassign(topic, u.replicas()...), setELR(oneOf[int16](&u.draw, 0, 1, 1)),
		configure(scope, config.MinInsyncReplicas, oneOf(&u.draw, "1", "1", "2", "3")),
		configure(scope, config.UncleanLeaderElection, oneOf(&u.draw, "true", "false", "false")),
		configure(topic, "segment.ms", "1000"),
		configure(topic, "retention.ms", oneOf(&u.draw, "2000", "-1")))
}

// fault applies one kind of fault to one or several nodes, each for a random time.
func (u *randomUser) fault() {
	kind, ids := u.draw.Below(5), u.replicas()
	if !u.draw.OneIn(3) {
		ids = ids[:1]
	}
	for _, id := range ids {
		n := u.node(kafka.BrokerID(id))
		end := u.world.Now().Plus(u.draw.Between(0, oneOf(&u.draw, time.Second, 12*time.Second)))
		switch kind {
		case 0:
			u.world.RunAt(end, n.Pause())
		case 1:
			for _, other := range u.config.Nodes {
				u.world.PartitionLink(n.Node, other.Node)
				u.world.RunAt(end, func() { u.world.RepairLink(n.Node, other.Node) })
			}
		default:
			n.KeepDown()
			[]func(){n.Kill, n.PowerLoss, n.Stop}[kind-2]()
			u.world.RunAt(end, n.ComeBack)
		}
	}
}
