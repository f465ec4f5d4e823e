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

// PlaySecure is like Play for the scripts that need SASL and an authorizer.
func PlaySecure(seed uint64, shards int, use func(name, transcript string) error) error {
	nodes := cluster.New(sim.New(sim.Config{Seed: seed}), invariants.Config{})
	broker, err := nodes.Add(server.Config{ID: 1, Shards: shards,
		Security: server.Security{Listener: true},
		Settings: config.Sources{FileName: "settings", File: scripts.Settings + scripts.SecureSettings}})
	if err != nil {
		return err
	}
	return runClient(nodes, func(t *task.Task, w *env.World) error {
		on := &transport{task: t, world: w, broker: broker.SecureAddress()}
		return playAll(on, scripts.SecureNames(), use)
	})
}
