package shape

import (
	"fmt"

	"odradek/core/metadata/config"
	"odradek/sim/chance"
)

// One run in defaultCoordinatorsOneIn may keep the default of 50 partitions for coordinator topics.
// This is rare because 50 partitions dominate startup and shutdown time, and spread the few clients
// so thinly that they never share a partition.
const defaultCoordinatorsOneIn = 16

// DrawCoordinatorTopics gives the coordinator topics few partitions, unless the run has already set
// their count.
func (s *Shape) DrawCoordinatorTopics() {
	draw := chance.New(s.Seed, "coordinator topics")
	if s.Takeover != 0 || (draw.OneIn(defaultCoordinatorsOneIn) && s.Workload != Healing) {
		return
	}
	names := []string{config.OffsetsTopicNumPartitions, config.TransactionTopicPartitions}
	for _, name := range names {
		if s.setting(name) == "" {
			s.Settings = append(s.Settings, config.Entry{Name: name, Value: fmt.Sprint(1 + draw.Below(4))})
		}
	}
}
