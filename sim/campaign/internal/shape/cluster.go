package shape

import (
	"fmt"
	"slices"
	"time"

	"odradek/core/metadata/config"
	"odradek/sim/chance"
)

// SetNodes has the run's brokers be a cluster of several. What only one that is alone goes through
// is left out: the loss of acknowledged records, bit rot in any file, journals that are gone, and
// the model, which knows one broker.
func (s *Shape) SetNodes(nodes int) {
	if nodes < 2 {
		return
	}
	s.Nodes, s.BackgroundFlush, s.BitRot, s.BitRotAtRest, s.LosesJournal = nodes, false, false, 0,
		false
	s.ModelClients, s.Probers, s.Takeover, s.HasFollower = 0, 0, 0, false
	s.Settings = slices.DeleteFunc(s.Settings,
		func(e config.Entry) bool {
			return e.Name == config.FlushPolicy
		})
	s.drawDurability()
	s.Settings = append(s.Settings, drawClusterTimes(chance.New(s.Seed, "cluster"))...)
	if strange := chance.New(s.Seed, "stranger"); strange.OneIn(fakePeerOneIn) {
		s.FakePeers = 1
	}
	joins := chance.New(s.Seed, "joins")
	s.DynamicQuorum = joins.OneIn(3) && s.Workload != Failover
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

// fakePeerOneIn is how many runs of several brokers there are for each with a stranger.
const fakePeerOneIn = 3
