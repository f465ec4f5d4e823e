package ancestry

import (
	"strconv"
	"strings"
)

// Setting is the hidden cluster-wide broker config in which the controller stores a Cluster.
const Setting = "remote.storage.restored.generation"

const unfinishedSuffix = " unfinished"

// SettingValue returns the value of Setting. It omits Rehearsal, which depends on the nodes' store.
func (c Cluster) SettingValue() string {
	value := strconv.FormatInt(c.Generation, 10)
	if c.Unfinished {
		value += unfinishedSuffix
	}
	return value
}

// FromSettings returns the Cluster in the cluster-wide broker configs.
func FromSettings(settings interface{ Get(string) (string, bool) }) Cluster {
	value, _ := settings.Get(Setting)
	value, unfinished := strings.CutSuffix(value, unfinishedSuffix)
	generation, err := strconv.ParseInt(value, 10, 64)
	if err != nil || generation < 0 {
		return Cluster{}
	}
	return Cluster{Generation: generation, Unfinished: unfinished}
}
