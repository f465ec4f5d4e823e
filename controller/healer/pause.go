package healer

import (
	"strconv"

	"odradek/core/metadata/record"
	"odradek/core/protocol/healing/healingconfig"
)

// countDownPause returns the record that lowers or deletes the setting of a maintenance pause, when
// that is due. A deadline would depend on wall clocks, and could pass while the cluster is down for
// the maintenance.
func (h *Healer) countDownPause() []record.Record {
	remaining := h.pausedUntil.Since(h.Now)
	switch {
	case h.pause == 0:
		return nil
	case remaining.Milliseconds() <= 0:
		return []record.Record{clusterSetting(healingconfig.Pause, nil)}
	case h.pause-remaining < max(h.checkpointInterval(), h.reportAgeMax()):
		return nil
	}
	value := strconv.FormatInt(remaining.Milliseconds(), 10)
	return []record.Record{clusterSetting(healingconfig.Pause, &value)}
}

func clusterSetting(name string, value *string) record.Record {
	return &record.ConfigRecord{ResourceType: record.BrokerResource, Name: name, Value: value}
}
