package shape

import (
	"slices"
	"time"

	"odradek/core/metadata/config"
	"odradek/sim/chance"
)

// SetNodes turns the run into a cluster run. It disables the single-node features: loss of
// acknowledged records, bit rot in arbitrary files, journal loss and the comparison with sim/model.
func (s *Shape) SetNodes(nodes int) {
	if nodes < 2 {
		return
	}
	s.Nodes, s.BackgroundFlush, s.BitRot, s.BitRotAtRest, s.LosesJournal = nodes, false, false, 0,
		false
	s.ModelClients, s.Probers, s.Takeover, s.HasFollower = 0, 0, 0, false
	s.Settings = slices.DeleteFunc(s.Settings,
		func(e config.Entry) bool { return e.Name == config.FlushPolicy })
	s.drawDurability()
	s.Settings = append(s.Settings, drawClusterTimes(chance.New(s.Seed, "cluster"))...)
	if short := chance.New(s.Seed, "stall timeout"); !s.HasDefaultTimeouts() {
		// Shorten the stall timeout too, so that random disk and shard stalls exceed it.
		s.Settings = append(s.Settings, Entry(config.LogDirStallTimeoutMs, 200+short.Below(800)))
	}
	if strange := chance.New(s.Seed, "stranger"); strange.OneIn(fakePeerOneIn) {
		s.FakePeers = 1
	}
	joins := chance.New(s.Seed, "joins")
	s.DynamicQuorum = joins.OneIn(3) && s.Workload != Failover && s.Workload != LostWrites
	s.prepareExpiry()
}

// ReplicationFactor returns that of the clients' topics.
func (s *Shape) ReplicationFactor() int16 {
	if s.Workload == Healing {
		return 3
	}
	return int16(s.Nodes)
}

// setting returns the value of an entry of Settings, or "".
func (s *Shape) setting(name string) string { return valueOf(s.Settings, name) }

func valueOf(list []config.Entry, name string) string {
	if i := slices.IndexFunc(list, func(e config.Entry) bool { return e.Name == name }); i >= 0 {
		return list[i].Value
	}
	return ""
}

// HasDefaultTimeouts reports whether the timeouts between nodes have their default values.
func (s *Shape) HasDefaultTimeouts() bool { return s.setting(config.QuorumFetchTimeout) == "" }

// StallTimeout returns the nodes' log.dir.stall.timeout.ms.
func (s *Shape) StallTimeout() time.Duration {
	if d, err := time.ParseDuration(s.setting(config.LogDirStallTimeoutMs) + "ms"); err == nil {
		return d
	}
	return 8 * time.Second
}

// drawClusterTimes chooses the inter-node timeouts. In half of the runs they are short, so ISRs
// change constantly and nodes often lose contact with the controller.
func drawClusterTimes(draw chance.Stream) []config.Entry {
	if draw.OneIn(2) {
		return nil
	}
	session := 100*time.Millisecond + draw.Tail(400*time.Millisecond)
	return []config.Entry{
		Entry(config.ReplicaLagTimeMs, 20*time.Millisecond+draw.Tail(200*time.Millisecond)),
		Entry(config.ReplicaFetchWaitMs, 1*time.Millisecond+draw.Tail(50*time.Millisecond)),
		Entry(config.BrokerSessionMs, session),
		Entry(config.BrokerHeartbeatMs, session/time.Duration(2+draw.Below(4))),
		Entry(config.QuorumFetchTimeout, 50*time.Millisecond+draw.Tail(100*time.Millisecond)),
		Entry(config.QuorumElectionTimeout, 5*time.Millisecond+draw.Tail(20*time.Millisecond)),
		Entry(config.QuorumElectionBackoff, draw.Tail(20*time.Millisecond)),
	}
}

// One cluster run in fakePeerOneIn has a fake peer.
const fakePeerOneIn = 3
