package cluster

import (
	"slices"

	"odradek/broker/internal/storage"
	"odradek/controller"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// recordFailedDir removes a failed log directory from the registration of a standalone node, so
// that clients see its replicas as offline. A node of a cluster reports it in its heartbeats.
func (s *Manager) recordFailedDir(d *storage.Dir) {
	if s.Node.Cluster != nil || s.Index() != 0 {
		return
	}
	s.World.Loop.Spawn("record a failed log directory", func(t *task.Task) {
		for ; !s.Stopping; t.Sleep(retryBackoff) {
			if !s.Serving {
				continue
			}
			b := s.Image.Broker(s.Node.NodeID)
			if b == nil || !slices.Contains(b.LogDirs, d.ID) {
				return
			}
			change := &record.BrokerRegistrationChangeRecord{BrokerID: b.ID, BrokerEpoch: b.Epoch,
				LogDirs: s.store.OnlineIDs()}
			s.controller.runDecision(t, func(v controller.View) []record.Record {
				if now := v.Image.Broker(b.ID); now == nil || !slices.Contains(now.LogDirs, d.ID) {
					return nil
				}
				return []record.Record{change}
			})
		}
	})
}
