package cluster

import (
	"time"

	"odradek/core/env"
	"odradek/core/task"
)

// prefetchInterval is how soon the name of a new node is resolved.
const prefetchInterval = time.Second

// PrefetchNames keeps the names of all voters and brokers resolved, on shard 0. A failover connects
// nodes that had no connection before, and must not wait for the name service.
//
//sim:unreached the simulated network caches no names
func (s *Manager) PrefetchNames(t *task.Task) {
	names := s.World.Network.(env.Resolver)
	for ; !s.Stopping; t.Sleep(prefetchInterval) {
		if s.quorum == nil || s.Image == nil {
			continue
		}
		for _, v := range s.quorum.Voters() {
			if at, ok := s.quorum.AddressOf(v); ok && v.ID != s.Node.NodeID {
				names.Prefetch(at)
			}
		}
		for b := range s.Image.Brokers() {
			if at, ok := s.BrokerAddress(b.ID); ok && b.ID != s.Node.NodeID {
				names.Prefetch(at)
			}
		}
	}
}
