package server_test

import (
	"bytes"
	"testing"
	"time"

	"odradek/client/admin/restore"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/sim/client"
	"odradek/sim/gateway"
)

func (s *tieredSet) link(w *env.World) gateway.RestoreLink {
	address := func(id kafka.BrokerID) env.Address { return s.all[max(id, 1)-1].Address() }
	return gateway.RestoreLink{Options: s.options(w), Address: address}
}

// restoreAll runs `odradek remote restore --all`, and points the set at the restored topic.
func (s *tieredSet) restoreAll() {
	s.t.Helper()
	var plan *restore.Plan
	var err error
	s.run(time.Minute, func(t *task.Task, w *env.World, _ *client.Client) {
		c := restore.Client{Bucket: &remote.Bucket{Store: s.bucket, Random: w.Random},
			Cluster: s.link(w), Now: w.Clock.Wall}
		if plan, err = c.Plan(t, restore.Options{}); err == nil {
			err = plan.Apply(t)
		}
	})
	if err != nil || len(plan.Topics) != 1 {
		s.t.Fatalf("error: %v, plan: %+v", err, plan)
	}
	s.topic.Topic = plan.Topics[0].ID()
	s.first = s.all[s.partition().Leader-1]
}

// The second loss shows that a restored cluster uploads again.
func TestAClusterThatLostAllDisksIsRestored(t *testing.T) {
	s := newTieredSet(t, "local.retention.ms=1")
	for range 2 {
		s.write("one", "two")
		s.world.RunFor(10 * time.Second)
		s.expectOffloaded(s.first)
		want, end, epoch := s.consume(), s.log(s.first).LogEndOffset(), s.partition().LeaderEpoch
		for _, n := range s.all {
			n.Kill()
			s.emptyDisk(n)
		}
		s.cluster.BeginHistory()
		for _, n := range s.all {
			n.Start()
		}
		s.world.RunFor(5 * time.Second)
		s.restoreAll()
		if got := s.consume(); len(want) == 0 || !bytes.Equal(got, want) {
			t.Fatalf("%d bytes of records are restored, and differ from the %d lost", len(got), len(want))
		}
		if got, p := s.log(s.first).LogEndOffset(), s.partition(); got != end || p.LeaderEpoch <= epoch {
			t.Fatalf("offset %d in epoch %d follows offset %d in epoch %d", got, p.LeaderEpoch, end, epoch)
		}
	}
}
