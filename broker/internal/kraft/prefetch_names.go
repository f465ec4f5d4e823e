package kraft

import (
	"time"

	"odradek/core/env"
	"odradek/core/task"
)

// prefetchInterval is the maximum delay before a new node's name is resolved.
const prefetchInterval = time.Second

// PrefetchNames keeps the names of all voters and brokers resolved, on shard 0. A failover connects
// nodes that had no connection before, and must not wait for the name service.
//
//sim:unreached the simulator has no DNS cache
func (m *Manager) PrefetchNames(t *task.Task) {
	names := m.World.Network.(env.Resolver)
	for ; !m.Stopping; t.Sleep(prefetchInterval) {
		if m.quorum == nil || m.Image == nil {
			continue
		}
		for _, v := range m.quorum.Voters() {
			if at, ok := m.quorum.AddressOf(v); ok && v.ID != m.Node.NodeID {
				names.Prefetch(at)
			}
		}
		for b := range m.Image.Brokers() {
			if at, ok := m.BrokerAddress(b.ID); ok && b.ID != m.Node.NodeID {
				names.Prefetch(at)
			}
		}
	}
}
