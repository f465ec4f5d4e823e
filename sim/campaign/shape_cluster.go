package campaign

import (
	"fmt"
	"slices"
	"time"

	"odradek/core/metadata/config"
	"odradek/sim/chance"
)

// NodesOf is how many brokers the run of a seed has where nobody says: one in most runs, which are
// the fastest and go through what a cluster has no part in; three or five in the others.
func NodesOf(seed uint64) int {
	draw := chance.New(seed, "nodes")
	switch {
	case !draw.OneIn(8):
		return 1
	case !draw.OneIn(4):
		return 3
	}
	return 5
}

// spread has the run's brokers be a cluster of several. What only one that is alone goes through is
// left out: the loss of acknowledged records, bit rot in any file, journals that are gone, and
// the model, which knows one broker.
func (s *shape) spread(nodes int) {
	if nodes < 2 {
		return
	}
	s.nodes, s.background, s.bitRot, s.bitRotAtRest, s.losesJournal = nodes, false, false, 0, false
	s.examiners, s.probers, s.takeover, s.followed = 0, 0, 0, false
	s.settings = slices.DeleteFunc(s.settings,
		func(e config.Entry) bool {
			return e.Name == config.FlushPolicy
		})
	s.drawDurability()
	s.settings = append(s.settings, drawClusterTimes(chance.New(s.seed, "cluster"))...)
	if strange := chance.New(s.seed, "stranger"); strange.OneIn(strangerOneIn) {
		s.strangers = 1
	}
	joins := chance.New(s.seed, "joins")
	s.joins = joins.OneIn(3) && s.workload != Failover
	s.prepareExpiry()
}

// drawClusterTimes draws how patient the brokers are with each other. In half of the runs, where
// they are less so than by default, replicas fall out of sync and come back all the time, and nodes
// are often without a controller, or think so.
func drawClusterTimes(draw chance.Stream) []config.Entry {
	if draw.OneIn(2) {
		return nil
	}
	session := 100*time.Millisecond + draw.Tail(400*time.Millisecond)
	times := []struct {
		name string
		d    time.Duration
	}{
		{config.ReplicaLagTimeMs, 20*time.Millisecond + draw.Tail(200*time.Millisecond)},
		{config.ReplicaFetchWaitMs, 1*time.Millisecond + draw.Tail(50*time.Millisecond)},
		{config.BrokerSessionMs, session},
		{config.BrokerHeartbeatMs, session / time.Duration(2+draw.Below(4))},
		{config.QuorumFetchTimeout, 50*time.Millisecond + draw.Tail(100*time.Millisecond)},
		{config.QuorumElectionTimeout, 5*time.Millisecond + draw.Tail(20*time.Millisecond)},
		{config.QuorumElectionBackoff, draw.Tail(20 * time.Millisecond)},
	}
	var entries []config.Entry
	for _, one := range times {
		entries = append(entries, config.Entry{Name: one.name, Value: fmt.Sprint(one.d.Milliseconds())})
	}
	if draw.OneIn(2) {
		entries = append(entries, config.Entry{Name: config.ReplicaFetchBytes,
			Value: fmt.Sprint(1024 << draw.Below(10))})
	}
	return entries
}
