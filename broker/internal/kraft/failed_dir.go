package kraft

import (
	"slices"

	"odradek/controller"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/replica/storage"
)

// recordFailedDir removes a failed log directory from the registration of a standalone node, so
// that clients see its replicas as offline. In a cluster it does nothing, because heartbeats report
// failed directories.
func (m *Manager) recordFailedDir(d *storage.Dir) {
	if m.Node.Cluster != nil || m.Index() != 0 {
		return
	}
	m.World.Loop.Spawn("record a failed log directory", func(t *task.Task) {
		for ; !m.Stopping; t.Sleep(retryBackoff) {
			if !m.Serving {
				continue
			}
			b := m.Image.Broker(m.Node.NodeID)
			if b == nil || !slices.Contains(b.LogDirs, d.ID) {
				return
			}
			change := &record.BrokerRegistrationChangeRecord{BrokerID: b.ID, BrokerEpoch: b.Epoch,
				LogDirs: m.store.OnlineIDs()}
			m.controller.runDecision(t, func(v controller.View) []record.Record {
				if now := v.Image.Broker(b.ID); now == nil || !slices.Contains(now.LogDirs, d.ID) {
					return nil
				}
				return []record.Record{change}
			})
		}
	})
}
