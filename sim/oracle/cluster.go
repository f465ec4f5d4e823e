package oracle

import (
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/core/task"
	scripts "odradek/jepsen/oracle"
	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/invariants"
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
	nodes := cluster.New(sim.New(sim.Config{Seed: seed}), invariants.Config{})
	ids := cluster.Voters(clusterSize)
	for _, id := range ids {
		_, err := nodes.Add(server.Config{ID: id, Cluster: ids, Shards: shards,
			Settings: config.Sources{Flags: []config.Entry{{Name: "offsets.topic.num.partitions",
				Value: "4"}}}})
		if err != nil {
			return err
		}
	}
	return runClient(nodes, func(t *task.Task, w *env.World) error {
		on := &clusterTransport{transport: transport{task: t, world: w, broker: nodes.Bootstrap()[0]}}
		for _, n := range nodes.Nodes {
			on.controllers = append(on.controllers, n.PeersAddress())
		}
		return do(on)
	})
}
