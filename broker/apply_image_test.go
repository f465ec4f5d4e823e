package broker

import (
	"testing"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// limitedNetwork records the connection limits that were set.
type limitedNetwork struct {
	env.Network
	limits env.ConnectionLimits
}

func (n *limitedNetwork) LimitConnections(limits env.ConnectionLimits) { n.limits = limits }

// A cluster-wide dynamic config takes effect without a restart.
func TestDynamicBrokerConfigsAreApplied(t *testing.T) {
	n := newTestNode(t, 1)
	network := &limitedNetwork{Network: n}
	s := n.shard
	s.ctx.World.Network = network
	delta := s.ctx.Image.Begin()
	for _, setting := range []config.Entry{{Name: config.ProducerIDExpirationMs, Value: "4711"},
		{Name: config.MaxConnections, Value: "12"}, {Name: config.MaxConnectionsPerIP, Value: "3"}} {
		err := delta.Apply(&record.ConfigRecord{ResourceType: record.BrokerResource,
			Name: setting.Name, Value: &setting.Value})
		if err != nil {
			t.Fatal(err)
		}
	}
	next, changes, err := delta.Finish(image.Provenance{})
	if err != nil {
		t.Fatal(err)
	}
	n.loop.Spawn("apply", func(tt *task.Task) { s.applyImage(tt, next, changes) })
	n.runUntilIdle()
	if got := s.ctx.Node.ProducerIDExpirationMs; got != 4711 {
		t.Errorf("%s is %d", config.ProducerIDExpirationMs, got)
	}
	if want := (env.ConnectionLimits{Max: 12, PerHostMax: 3}); network.limits != want {
		t.Errorf("connection limits are %+v", network.limits)
	}
}

// A topic that is deleted and recreated in one update is not found by its old ID.
func TestRecreatedTopicLosesOldRoute(t *testing.T) {
	n := newTestNode(t, 1)
	s := n.shard
	old, renewed := kafka.TopicID{1}, kafka.TopicID{2}
	for _, records := range [][]record.Record{
		{&record.TopicRecord{Name: "invoices", TopicID: old}},
		{&record.RemoveTopicRecord{TopicID: old},
			&record.TopicRecord{Name: "invoices", TopicID: renewed}},
	} {
		delta := s.ctx.Image.Begin()
		for _, entry := range records {
			if err := delta.Apply(entry); err != nil {
				t.Fatal(err)
			}
		}
		next, changes, err := delta.Finish(image.Provenance{})
		if err != nil {
			t.Fatal(err)
		}
		n.loop.Spawn("apply", func(tt *task.Task) { s.applyImage(tt, next, changes) })
		n.runUntilIdle()
	}
	if s.partitions.TopicByID(old) != nil ||
		s.partitions.TopicNamed("invoices") != s.partitions.TopicByID(renewed) {
		t.Errorf("routes are %v and %v", s.partitions.TopicByID(old), s.partitions.TopicByID(renewed))
	}
}
