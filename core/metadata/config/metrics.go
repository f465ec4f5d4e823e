package config

// The settings that limit the series of /metrics.
const (
	MetricsMaxGroups       = "metrics.max.groups"
	MetricsMaxGroupOffsets = "metrics.max.group.offsets"
	MetricsMaxPartitions   = "metrics.max.partitions"
)

func metricsDefinitions() []Definition {
	return []Definition{
		{Name: MetricsMaxGroups, Type: Int, Default: "50000", Update: ClusterWide, check: least(0),
			Doc: "The number of groups that a node reports in /metrics. Groups with members come" +
				" first, and then those that committed last. 0 disables these series."},
		{Name: MetricsMaxGroupOffsets, Type: Int, Default: "200000", Update: ClusterWide, check: least(0),
			Doc: "The number of committed offsets that a node reports in /metrics, with their lag." +
				" A group has all of its series or none. 0 disables these series."},
		{Name: MetricsMaxPartitions, Type: Int, Default: "200000", Update: ClusterWide, check: least(0),
			Doc: "The number of a node's replicas whose topics have their own series in /metrics." +
				" A topic has all of its series or none. 0 disables these series."},
	}
}
