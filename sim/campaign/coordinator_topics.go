package campaign

import (
	"fmt"
	"slices"

	"odradek/core/metadata/config"
	"odradek/sim/chance"
)

// defaultCoordinatorsOneIn is how many runs there are for each whose coordinators' topics may have
// the default of 50 partitions. Those take most of a run's time at each start and stop, and no two
// clients meet in one.
const defaultCoordinatorsOneIn = 16

// drawCoordinatorTopics gives them few partitions, unless the run has decided on that already.
func (s *shape) drawCoordinatorTopics() {
	draw := chance.New(s.seed, "coordinator topics")
	if s.takeover != 0 || draw.OneIn(defaultCoordinatorsOneIn) {
		return
	}
	for _, name := range []string{config.OffsetsTopicNumPartitions, config.TransactionTopicPartitions} {
		if !slices.ContainsFunc(s.settings, func(e config.Entry) bool { return e.Name == name }) {
			s.settings = append(s.settings, config.Entry{Name: name, Value: fmt.Sprint(1 + draw.Below(4))})
		}
	}
}
