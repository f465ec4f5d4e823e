package simulation_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	simgateway "odradek/sim/gateway"
	"odradek/sim/network"
	"odradek/sim/testbed"
	"odradek/streams"
	"odradek/streams/internal/engine"
	"odradek/streams/internal/graph"
	"odradek/streams/state"
)

// trickle is a cluster of three brokers without faults, and an engine that repartitions 20 records
// per second. Broker 3 has lost its leaderships, and the engine does not use it as a seed.
type trickle struct {
	*testbed.Bed
	node   *sim.Node
	engine *engine.Engine
}

func startTrickle(t *testing.T, partitions int32) *trickle {
	settings := []config.Entry{{Name: config.AutoLeaderRebalance, Value: "false"}}
	r := &trickle{Bed: testbed.New(testbed.Config{Seed: 1, Brokers: 3, Settings: settings})}
	t.Cleanup(func() {
		if f := r.Close().Failure; f != nil {
			t.Error(f, f.Detail)
		}
	})
	r.CreateTopics([]gateway.TopicSpec{{Name: "a", Partitions: partitions}})
	topology := streams.NewTopology("app")
	from(topology, "a").Repartition("moved", 0).GroupByKey().
		Reduce("last", func(_, value int64) int64 { return value })
	g := suite.Must(graph.Of(topology).Build())
	r.node = r.World.AddClient("application", func(w *env.World) {
		w.Loop.Spawn("main", func(own *task.Task) {
			options := r.Options(w, "application")
			options.Bootstrap = options.Bootstrap[:2]
			r.engine = suite.Must(engine.New(engine.Config{
				Graph: g, Gateway: simgateway.New(own, options), InstanceID: "1",
				Logger: slog.New(slog.DiscardHandler), Backend: state.Memory{}}))
			r.World.Fail("application", fmt.Sprint("stopped: ", r.engine.Run()))
		})
	})
	r.Spawn("produce", func(g gateway.Gateway) error { return produceSteadily(g, partitions) })
	if !r.Await(func() bool { return r.engine != nil && r.engine.View().Processed > 20 }) {
		t.Fatal("the application does not run")
	}
	r.IsolateBroker(2, func(g gateway.Gateway) { _ = g.Sleep(3 * time.Second) }) // never stopped
	r.Wait(5 * time.Second)
	return r
}

func produceSteadily(g gateway.Gateway, partitions int32) error {
	producer, err := g.NewProducer(gateway.ProducerConfig{Timeout: time.Second})
	if err != nil {
		return err
	}
	defer producer.Close()
	for i := int32(0); err == nil; i++ {
		producer.Send(gateway.TopicPartition{Topic: "a", Partition: i % partitions},
			gateway.Record{Key: fmt.Append(nil, i), Value: []byte("1"), Timestamp: g.Now().UnixMilli()})
		err = errors.Join(producer.Commit(gateway.Generation{}, nil).Err, g.Sleep(50*time.Millisecond))
	}
	return err
}

func TestRequestsOfSparseInput(t *testing.T) {
	suite.LongOnly(t)
	const seconds = 10
	for _, partitions := range []int32{1, 3} {
		r := startTrickle(t, partitions)
		sent := map[string]int{}
		r.World.Network().Intercept(func(f network.Frame) {
			if f.From == r.node.Index() && len(f.Payload) >= 2 {
				sent[kmsg.NameForKey(int16(binary.BigEndian.Uint16(f.Payload)))]++
			}
		})
		r.Wait(seconds * time.Second)
		t.Logf("%d partitions, requests in %d s: %v", partitions, seconds, sent)
		commits := sent["EndTxn"]
		if commits < 5*seconds || sent["Metadata"] > commits+seconds {
			t.Errorf("%d partitions: %d Metadata requests for %d commits",
				partitions, sent["Metadata"], commits)
		}
		// Each sample has one OffsetFetch request. A sole writer needs none.
		samplesMax := 2 * commits
		if partitions == 1 {
			samplesMax = seconds
		}
		if sent["OffsetFetch"] > samplesMax {
			t.Errorf("%d partitions: %d samples for %d commits", partitions, sent["OffsetFetch"], commits)
		}
	}
}

// The engine must address no broker that it does not depend on. Package franz tests the requests
// that may go to any broker.
func TestUnrelatedBrokerDoesNotStallTheEngine(t *testing.T) {
	suite.LongOnly(t)
	const pauseMax = 300 * time.Millisecond // a request to a silent broker would add 250 ms or more
	for _, partitions := range []int32{1, 3} {
		r := startTrickle(t, partitions)
		nodes := r.World.Nodes()
		i := slices.IndexFunc(nodes, func(n *sim.Node) bool { return n.Name() == "broker-3" })
		r.World.PartitionLink(r.node, nodes[i])
		for range 20 {
			before := r.engine.View().Processed
			r.Wait(pauseMax)
			if r.engine.View().Processed == before {
				t.Fatalf("%d partitions: nothing was committed for %v", partitions, pauseMax)
			}
		}
	}
}
