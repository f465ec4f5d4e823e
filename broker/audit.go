package broker

import (
	"cmp"
	"errors"
	"reflect"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/quota"
	"odradek/replica/partitions"
)

// These methods let the simulator compare a shard's derived state with its sources. Call them
// between turns of the event loop.

// CheckIdle returns an error if a partition has pending work but is treated as idle by a fetch
// session, a fetcher or a periodic sweep.
func (s *Shard) CheckIdle(id kafka.TopicPartition) error {
	hosted := s.partitions.Get(id)
	if hosted == nil {
		return nil
	}
	return s.checkIdle(hosted)
}

func (s *Shard) checkIdle(h *partitions.Hosted) error {
	if h.Retired || h.Dir.Journal.Failed() != nil {
		return nil
	}
	return cmp.Or(s.replication.CheckIdle(h), h.CheckSchedules(), s.fetch.CheckIdle(h))
}

// CheckDerived returns an error if the shard's roles, routes, waiting requests or memory counters
// contradict its metadata and logs. It includes CheckIdle. With settings, it also checks the copies
// of settings and quotas, which costs much more. It requires env.World.Verifies.
func (s *Shard) CheckDerived(settings bool) error {
	err := cmp.Or(s.partitions.Audit(s.checkIdle), s.fetch.Audit(), s.produce.Audit())
	if err != nil || !settings || s.partitions.IsChanging() {
		return err
	}
	return s.checkSettings()
}

func (s *Shard) checkSettings() error {
	view := controller.ViewOf(s.ctx)
	node, err := view.Layers().Node()
	if err == nil && !reflect.DeepEqual(&node, s.ctx.Node) {
		return errors.New("the broker's settings differ from those in the metadata")
	}
	if !reflect.DeepEqual(quota.NewRules(s.ctx.Image.Quotas()), s.quotas.Rules) {
		return errors.New("the quotas differ from those in the metadata")
	}
	var topic string
	var settings config.TopicConfig
	return s.partitions.Audit(func(h *partitions.Hosted) error {
		if h.Topic != topic {
			topic = h.Topic
			settings = view.TopicConfig(topic)
		}
		return h.AuditSettings(&settings)
	})
}

// NextSweeps returns the wall times at which retention and compaction next visit a partition. ok is
// false if it is not open, or is being truncated, moved or reconfigured.
func (s *Shard) NextSweeps(id kafka.TopicPartition) (retention, compaction kafka.Timestamp,
	ok bool) {
	hosted := s.partitions.Get(id)
	if hosted == nil || hosted.IsBusy() || s.partitions.IsChanging() {
		return 0, 0, false
	}
	retention, compaction = hosted.NextSweeps()
	return retention, compaction, true
}
