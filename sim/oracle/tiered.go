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
	"odradek/sim/simobjects"
)

// PlayTiered is like Play for the scripts that need tiered storage.
func PlayTiered(seed uint64, shards int, use func(name, transcript string) error) error {
	nodes := cluster.New(sim.New(sim.Config{Seed: seed}), invariants.Config{})
	broker, err := nodes.Add(server.Config{ID: 1, Shards: shards,
		Settings: config.Sources{FileName: "settings", File: scripts.Settings + scripts.TieredSettings}})
	if err != nil {
		return err
	}
	broker.Bucket = simobjects.New()
	return runClient(nodes, func(t *task.Task, w *env.World) error {
		on := &transport{task: t, world: w, broker: broker.Address()}
		return playAll(on, scripts.TieredNames(), use)
	})
}
