package tiering

import (
	"odradek/controller"
	"odradek/core/protocol/ancestry"
	"odradek/replica/partitions"
	"odradek/replica/storage"
)

// need says how much a RECOVERING leader depends on its manifest.
type need uint8

const (
	// needless means that the leader serves its log at once.
	needless need = iota
	// helpful means that the leader makes one attempt, because an untiered topic must not depend on
	// the store.
	helpful
	// configurable means that remote.storage.recovery.required decides.
	configurable
	// essential means that the records are known to be only in the bucket.
	essential
)

func (m *Manager) needOf(h *partitions.Hosted) need {
	switch {
	case storage.AcceptedEnd(m.Image, h.Partition) > 0:
		return essential
	case controller.ViewOf(m.Context).IsTiered(h.Topic):
		return configurable
	case m.lacksRestored(h):
		return essential
	case !controller.UploadsOf(m.Context, m.Image).Includes(h.Topic):
		return needless
	case controller.IsInternal(h.Topic) && h.Log.LogEndOffset() > 0:
		return needless // a coordinator's log replaces its backup
	case storage.IsLossAccepted(m.Image, h.Partition) && h.Log.LogEndOffset() == 0:
		return essential
	}
	return helpful
}

// lacksRestored reports whether a log ends before the records that its topic was restored with.
func (m *Manager) lacksRestored(h *partitions.Hosted) bool {
	topic := m.Image.TopicByID(h.Partition.Topic)
	if topic == nil {
		return false
	}
	ancestors, _ := ancestry.DecodeAncestors([]byte(topic.Ancestry)) // the controller has encoded it
	if len(ancestors) == 0 {
		return false
	}
	return int64(h.Log.LogEndOffset()) < ancestors[len(ancestors)-1].End(int32(h.Partition.Partition))
}

// maySkipRecovery reports whether the log may be served although an attempt has failed.
func (p *partition) maySkipRecovery(err error) bool {
	intact := !isChange(err) && !p.recovery.restoring
	switch p.manager.needOf(p.Hosted) {
	case needless:
		return !p.recovery.restoring || !controller.IsInternal(p.Topic)
	case helpful:
		return intact
	case configurable: // an empty log may be that of a restored topic
		return intact && !p.manager.Node.Remote.RecoveryRequiresStore && p.Log.LogEndOffset() > 0
	}
	return false
}
