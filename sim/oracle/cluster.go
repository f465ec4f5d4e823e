package oracle

import (
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	scripts "odradek/jepsen/oracle"
	"odradek/sim"
	"odradek/sim/server"
)

// clusterTransport is a transport that can also connect to the controllers.
type clusterTransport struct {
	transport
	controllers []env.Address
}

// Controllers implements jepsen/oracle's Cluster.
func (t *clusterTransport) Controllers() int { return len(t.controllers) }

// Controller implements jepsen/oracle's Cluster.
func (t *clusterTransport) Controller(i int) (scripts.Conn, error) {
	return t.dial(t.controllers[i])
}

// clusterSize is the number of brokers with which the cluster scripts were recorded.
const clusterSize = 3

// PlayCluster is like Play for the cluster scripts.
func PlayCluster(seed uint64, shards int, use func(name, transcript string) error) error {
	return withCluster(seed, shards, func(on scripts.Transport) error {
		return playAll(on, scripts.ClusterNames(), use)
	})
}

// withCluster boots a cluster in a new world, and runs do on a client once all nodes are serving.
func withCluster(seed uint64, shards int, do func(on scripts.Transport) error) error {
	world := sim.New(sim.Config{Seed: seed})
	var ids []kafka.BrokerID
	for id := range kafka.BrokerID(clusterSize) {
		ids = append(ids, id+1)
	}
	var nodes []*server.Node
	for _, id := range ids {
		n, err := server.Add(world, server.Config{ID: id, Cluster: ids, Shards: shards,
			Settings: config.Sources{Flags: []config.Entry{{Name: "offsets.topic.num.partitions",
				Value: "4"}}}})
		if err != nil {
			return err
		}
		nodes = append(nodes, n)
	}
	serve := func() bool {
		return !slices.ContainsFunc(nodes, func(n *server.Node) bool { return !n.Serves() })
	}
	return runClient(world, serve, func(t *task.Task, w *env.World) error {
		on := &clusterTransport{transport: transport{task: t, world: w, broker: nodes[0].Address()}}
		for _, n := range nodes {
			on.controllers = append(on.controllers, n.PeersAddress())
		}
		return do(on)
	})
}
