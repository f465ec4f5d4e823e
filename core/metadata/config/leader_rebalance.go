package config

// Names of the settings of automatic preferred leader election.
const (
	AutoLeaderRebalance         = "auto.leader.rebalance.enable"
	LeaderImbalanceCheckSeconds = "leader.imbalance.check.interval.seconds"
)

func leaderRebalanceDefinitions() []Definition {
	return []Definition{
		{Name: AutoLeaderRebalance, Type: Boolean, Default: "true",
			Doc: "Whether the active controller returns leadership to each partition's preferred" +
				" leader. Set it on every controller."},
		{Name: LeaderImbalanceCheckSeconds, Type: Long, Default: "10", check: least(1),
			Doc: "The interval in seconds between preferred leader checks; see " + AutoLeaderRebalance +
				". Kafka's default is 300."},
	}
}
