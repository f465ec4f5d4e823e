package serve

import (
	"context"
	"slices"
	"sync"

	"odradek/core/metadata/config"
	"odradek/netio"
)

// withMachineHost lets the wildcard listeners of a cluster member advertise this machine.
func withMachineHost(ctx context.Context, static *config.Static, node config.Node) *config.Static {
	if node.Cluster == nil {
		return static
	}
	peers := slices.Clone(node.Cluster.Bootstrap)
	for _, v := range node.Cluster.Voters {
		peers = append(peers, v.Address())
	}
	needsName := slices.ContainsFunc(node.AllListeners(),
		func(l config.Listener) bool { return l.Host == "" && l.Protocol.TLS() })
	return static.WithMachineHost(sync.OnceValue(func() string {
		return netio.MachineHost(ctx, peers, needsName)
	}))
}
