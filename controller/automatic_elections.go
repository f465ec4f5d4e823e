package controller

import (
	"math"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
)

// NextLeaderRebalance returns when PreferLeaders is due next, or kafka.Never if it is disabled.
func (v View) NextLeaderRebalance(now kafka.Instant) kafka.Instant {
	if !v.enabled(config.AutoLeaderRebalance) {
		return kafka.Never
	}
	seconds := min(v.setting(config.LeaderImbalanceCheckSeconds), math.MaxInt32)
	return now.Plus(time.Duration(seconds) * time.Second)
}

// ElectUnclean elects leaders for the leaderless partitions of topics that allow unclean election.
// The controller calls it when settings change: operators enable unclean election during an outage.
func (v View) ElectUnclean() []record.Record {
	e := &election{view: v, kind: uncleanElection, automatic: true}
	var records []record.Record
	for topic := range v.Image.Topics() {
		for p, partition := range topic.Partitions() {
			if partition.Leader == kafka.NoBroker && v.unclean(topic) && !v.hasSeveralCandidates(partition) {
				e.elect(topic, kafka.Partition(p)) // does nothing if no replica is live
				records, e.records = append(records, e.records...), nil
			}
		}
	}
	return records
}
