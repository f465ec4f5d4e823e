package kraft

import (
	"odradek/core/batch"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// The methods in this file let the active controller act outside the cluster. They run on shard 0.

// LeadingImage returns the committed metadata if this node leads the quorum and has loaded the
// changes of all earlier leaders. Otherwise, and during a shutdown, it returns nil.
func (m *Manager) LeadingImage() *image.Image {
	if m.Stopping || m.quorum == nil && m.controller == nil || m.quorum != nil &&
		(!m.quorum.Leads() || m.quorum.Epoch() != m.metadataLoader.image.Provenance().LeaderEpoch) {
		return nil
	}
	return m.metadataLoader.image
}

// ConfirmLeadership reports whether no later leader had been elected at the time of the call. In a
// cluster it commits a record, because a deposed leader may not know that it is.
func (m *Manager) ConfirmLeadership(t *task.Task) bool {
	c := m.leadingController()
	if c == nil || m.Stopping || m.quorum == nil {
		return c != nil && !m.Stopping
	}
	return c.commit(t, func() record.Record { return &record.NoOpRecord{} })
}

// SetClusterConfig sets a dynamic config of all brokers without validation, or removes it if value
// returns nil. value gets the metadata with all proposed changes. SetClusterConfig reports whether
// the change is known to be committed.
func (m *Manager) SetClusterConfig(t *task.Task, name string,
	value func(*image.Image) *string) bool {
	c := m.leadingController()
	return c != nil && !m.Stopping && c.commit(t, func() record.Record {
		return &record.ConfigRecord{ResourceType: record.BrokerResource, Name: name,
			Value: value(c.image)}
	})
}

func (c *activeController) commit(t *task.Task, decide func() record.Record) bool {
	if !c.lock(t) {
		return false
	}
	err := c.propose(t, []record.Record{decide()})
	offset := c.image.Provenance().LastOffset
	c.unlock()
	return err == nil && c.awaitCommitted(t, offset)
}

// HasBatch reports whether the metadata log has the batch that p identifies. known is false if the
// log no longer has that offset, or cannot be read.
func (m *Manager) HasBatch(t *task.Task, p image.Provenance) (has, known bool) {
	l := m.MetadataLog()
	if m.Stopping || p.LastOffset < l.LogStartOffset() {
		return false, false
	}
	records, err := m.readMetadata(t, p.LastOffset, l.LogEndOffset(), 1, true)
	if err != nil {
		return false, false
	}
	data, err := records.ReadAll(t)
	if err != nil {
		return false, false
	}
	b, _, err := batch.Next(data)
	if err != nil || b.Check() != nil || b.BaseOffset() > p.LastOffset {
		return false, false
	}
	return p == image.Provenance{LastOffset: b.LastOffset(), LeaderEpoch: b.LeaderEpoch(),
		Timestamp: b.MaxTimestamp()}, true
}
