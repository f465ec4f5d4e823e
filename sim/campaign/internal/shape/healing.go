package shape

import (
	"fmt"
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/sim/chance"
)

// Healer holds the settings and the topology of a run of the workload Healing.
type Healer struct {
	// Mode is the mode until an operator changes it.
	Mode            string
	Delay, Interval time.Duration
	BytesPerSecond  int64
	MovesMax        int
	// Founders is the number of brokers that start at once. The others join later.
	Founders int
	// Racks is empty if the brokers have none.
	Racks        map[kafka.BrokerID]string
	SeveralDisks bool
}

// DrawHealer adapts a run to the workload Healing, whose many nodes and long delays leave time for
// few clients and features. It must be called after DrawTraits.
func (s *Shape) DrawHealer() {
	if s.Workload != Healing {
		return
	}
	draw := chance.New(s.Seed, "healer")
	s.Healer = &Healer{
		Mode:           []string{healingconfig.Repair, healingconfig.Balance}[draw.Below(2)],
		Delay:          time.Duration(1500+draw.Below(1000)) * time.Millisecond,
		Interval:       time.Duration(200+draw.Below(200)) * time.Millisecond,
		BytesPerSecond: 128 << 10 << draw.Below(3),
		MovesMax:       []int{1, 2, 4, 4, 8, 8}[draw.Below(6)],
		Founders:       max(3, s.Nodes-int(draw.Below(3))),
		SeveralDisks:   draw.OneIn(3),
	}
	s.Healer.drawRacks(&draw, s.Nodes)
	s.Shards = []int{1, 1, 1, 1, 2, 3}[draw.Below(6)]
	s.ThinkTime = time.Duration(30+draw.Below(60)) * time.Millisecond
	s.Traits = Traits{}
	s.FakePeers = 0
	s.Roles = Roles{Voters: []kafka.BrokerID{1, 2, 3}}
	if draw.OneIn(4) {
		s.DynamicQuorum = false
		for i := range 1 + draw.Below(3) {
			s.Roles.Voters[i] = kafka.BrokerID(FirstControllerID + i)
		}
		slices.Sort(s.Roles.Voters)
	}
	s.Journal.FileBytes = 128 << 10
	s.MessageBytesMax = min(s.MessageBytesMax, 32<<10)
	s.setHealerSettings()
}

func (h *Healer) drawRacks(draw *chance.Stream, nodes int) {
	count := []int{0, 2, 2, 3, 3, 3}[draw.Below(6)]
	if count == 0 {
		return
	}
	addsRack := draw.OneIn(2)
	h.Racks = map[kafka.BrokerID]string{}
	for i := range nodes {
		rack := i % count
		if addsRack && i >= h.Founders {
			rack = count
		}
		h.Racks[kafka.BrokerID(1+i)] = fmt.Sprint("rack-", rack)
	}
}

func (s *Shape) setHealerSettings() {
	s.Settings = slices.DeleteFunc(s.Settings, func(e config.Entry) bool {
		// Under the shortest timeouts, a cluster never settles.
		return isClusterTime(e) || e.Name == config.ReplicaSelector || e.Name == config.DefaultReplication
	})
	set := func(name string, value any) {
		s.Settings = slices.DeleteFunc(s.Settings, func(e config.Entry) bool { return e.Name == name })
		s.Settings = append(s.Settings, Entry(name, fmt.Sprint(value)))
	}
	h := s.Healer
	set(config.AutoCreateTopicsEnable, false)
	// The checks expect every move to keep the replication factor.
	set(config.OffsetsTopicReplicationFactor, 3)
	set(config.TransactionTopicReplicas, 3)
	set(config.ShareTopicReplicas, 3)
	set("message.max.bytes", s.MessageBytesMax)
	set(config.ReplicaLagTimeMs, 2000)
	set(config.LogDirStallTimeoutMs, 1000)
	set(healingconfig.Delay, h.Delay.Milliseconds())
	set(healingconfig.Interval, h.Interval.Milliseconds())
	set(healingconfig.Rate, h.BytesPerSecond)
	set(healingconfig.MovesMax, h.MovesMax)
	if h.Mode != healingconfig.Repair { // which a new cluster must choose by itself
		set(healingconfig.Mode, h.Mode)
	}
}

func (h *Healer) describe() string {
	if h == nil {
		return ""
	}
	text := fmt.Sprintf("\nhealing: mode %s, delay %v, interval %v, %s at %d KiB/s; starts with %s",
		h.Mode, h.Delay, h.Interval, count(h.MovesMax, "move"), h.BytesPerSecond>>10,
		count(h.Founders, "broker"))
	if h.SeveralDisks {
		text += "; several disks"
	}
	if len(h.Racks) > 0 {
		text += "\nracks:"
	}
	for id := range kafka.BrokerID(len(h.Racks)) {
		text += fmt.Sprintf(" %d=%s", id+1, h.Racks[id+1])
	}
	return text
}
