package campaign

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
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
	names := []string{config.OffsetsTopicNumPartitions, config.TransactionTopicPartitions}
	for _, name := range names {
		if !slices.ContainsFunc(s.settings, func(e config.Entry) bool { return e.Name == name }) {
			s.settings = append(s.settings, config.Entry{Name: name, Value: fmt.Sprint(1 + draw.Below(4))})
		}
	}
}

// checkCoordinatorTopics looks at those that were made between two images. Nobody adds replicas to
// them later, so they must not be made with those brokers alone that happened to register first.
func (v *invariants) checkCoordinatorTopics(n *node, before, now *image.Image) {
	s := v.run.shape
	if s.joins || s.anySettings || s.roles.brokersJoin || len(s.roles.voters) < 3 {
		return // nobody knows yet how large the cluster becomes; a setting may ask for fewer
	}
	for _, name := range []string{kafka.ConsumerOffsetsTopic, kafka.TransactionStateTopic} {
		made := now.Topic(name)
		if made == nil || before.Topic(name) != nil {
			continue
		}
		if p := made.Partition(0); p != nil && len(p.Replicas) < min(3, s.nodes) {
			v.breaks("I-CoordinatorsCopied", "The topics of coordinators are made with three replicas.",
				n, "%s has %v, in a cluster of %d", name, p.Replicas, s.nodes)
		}
	}
}
