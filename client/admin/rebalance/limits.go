package rebalance

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/healing/healingconfig"
)

// headroomPercent is how far above the mean usage a plan may always fill a directory.
const headroomPercent = 3

// Limits are the disk usages in percent up to which a plan fills directories. See
// placement.Options.
type Limits struct {
	High, Low int
	// raised is set if either exceeds the cluster's watermark.
	raised bool
}

// readWatermarks returns the cluster's watermarks. It returns the defaults if the cluster has none,
// or if the user lacks DescribeConfigs, which a reassignment does not require.
func (c Cluster) readWatermarks(ctx context.Context, l *Layout) Limits {
	var described kadm.ResourceConfigs
	responding := slices.Sorted(maps.Keys(l.dirs.DescribedAllLogDirs))
	if l.Healing != nil && len(responding) > 0 {
		described, _ = admin.DescribeConfigs(ctx, c.Client, kmsg.ConfigResourceTypeBroker,
			fmt.Sprint(responding[0]))
	}
	high := percentOf(described, healingconfig.DiskHigh)
	return Limits{High: high, Low: min(high, percentOf(described, healingconfig.DiskLow))}
}

func percentOf(described kadm.ResourceConfigs, name string) int {
	for _, r := range described {
		for _, c := range r.Configs {
			if percent, err := strconv.Atoi(c.MaybeValue()); c.Key == name && err == nil {
				return percent
			}
		}
	}
	definition, _ := config.Broker(name)
	percent, _ := strconv.Atoi(definition.Default) // the default is a number
	return percent
}

// meanUsage returns the usage in percent of the directories that can receive replicas.
func (l *Layout) meanUsage(drained kafka.BrokerID) float64 {
	var used, total float64
	l.dirs.Each(func(described kadm.DescribedLogDir) {
		broker := kafka.BrokerID(described.Broker)
		if dir := l.dirOf(described); !dir.Closed && broker != drained && !l.IsExcluded(broker) {
			used += float64(dir.UsedBytes)
			total += float64(dir.TotalBytes)
		}
	})
	return 100 * used / max(total, 1)
}

// above raises the limits to a little above the mean usage. Otherwise nothing could move between
// equally full disks.
func (l Limits) above(mean float64) Limits {
	least := int(math.Ceil(mean + min(headroomPercent, (100-mean)/2)))
	return Limits{High: max(l.High, least), Low: max(l.Low, least), raised: least > l.Low}
}

// String describes the limits to a user.
func (l Limits) String() string {
	text := fmt.Sprintf("repairs fill a directory up to %d%%, and other moves up to %d%%", l.High,
		l.Low)
	if l.raised {
		text += ", which was raised to just above the mean usage"
	}
	return text
}
