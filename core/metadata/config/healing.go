package config

import (
	"fmt"
	"strconv"
	"strings"

	"odradek/core/protocol/healing/healingconfig"
)

// pauseMsMax is the longest maintenance pause, so that a forgotten one ends.
const pauseMsMax = 7 * 24 * hourMs

func healingDefinitions() []Definition {
	percent := within(limits{1, 100})
	return []Definition{
		{Name: healingconfig.Mode, Type: String, Default: healingconfig.Repair, Update: ClusterWide,
			check: either(healingconfig.Off, healingconfig.Plan, healingconfig.Repair,
				healingconfig.Balance),
			Doc: "What the active controller reassigns by itself. With repair it replaces lost" +
				" replicas, relieves nearly full disks and repairs rack diversity. With balance it also" +
				" evens out topics, bytes and leaders. With plan it only shows the moves. The default is" +
				" plan in a cluster that Apache Kafka or Odradek 0.4 or earlier created, and while any" +
				" node's properties forbid moves. Settings of Confluent's balancer that restrict moves" +
				" count as forbidding them. While any node runs Kafka, repair and" +
				" balance act as plan. If you put a cluster.healing setting in a properties file, do so" +
				" on every node."},
		{Name: healingconfig.Delay, Type: Long, Default: "900000",
			Update: ClusterWide, check: within(limits{1000, 365 * 24 * hourMs}),
			Doc: "How long in milliseconds a broker or log directory may be unavailable before its" +
				" replicas are replaced. It must exceed the time of a restart. Rack repairs and" +
				" balancing wait while a broker is down for less than this time, and for this time after" +
				" a change of broker.rack. In the mode repair, a broker gets its replicas back once it" +
				" has been available for this time."},
		{Name: healingconfig.Interval, Type: Long, Default: "5000",
			Update: ClusterWide, check: within(limits{100, hourMs}),
			Doc: "The interval in milliseconds at which brokers report their sizes and the active" +
				" controller checks for necessary moves."},
		{Name: healingconfig.Rate, Type: Long, Default: "33554432",
			Update: ClusterWide, check: least(1024),
			Doc: "The maximum rate in bytes per second at which a broker sends, and likewise receives," +
				" existing records for the controller's own moves. Newly produced records are not" +
				" counted. Kafka's replication throttles apply in addition."},
		{Name: healingconfig.MovesMax, Type: Int, Default: "8",
			Update: ClusterWide, check: within(limits{1, 500}),
			Doc: "The maximum number of replicas that the controller moves at a time. Replacements of" +
				" lost replicas displace other moves."},
		{Name: healingconfig.FailedMax, Type: Int, Default: "34", Update: ClusterWide, check: percent,
			Doc: "Healing pauses while several brokers with replicas are down, and they are more than" +
				" this percentage of the brokers. The delay does not run meanwhile. If those brokers are" +
				" permanently lost, set it to 100."},
		{Name: healingconfig.DiskHigh, Type: Int, Default: "85", Update: ClusterWide, check: percent,
			Doc: "The disk usage in percent above which replicas move off a log directory. No move" +
				" fills a directory beyond it. Usage is that of the whole file system, as df shows it."},
		{Name: healingconfig.DiskLow, Type: Int, Default: "75", Update: ClusterWide, check: percent,
			Doc: "The disk usage in percent at which the relief of a log directory ends, and up to which" +
				" relief and balancing fill one. It is capped at " + healingconfig.DiskHigh + "."},
		{Name: healingconfig.ExcludedBrokers, Type: List,
			Update: ClusterWide, check: check{kind: brokerIDs},
			Doc: "The brokers that receive no replicas from healing and balancing, nor those of new" +
				" partitions while other brokers suffice. Unregistering a broker removes it."},
		{Name: healingconfig.DrainedBrokers, Type: List,
			Update: ClusterWide, check: check{kind: brokerIDs},
			Doc: "The brokers that `cluster drain` has drained. They count as excluded until" +
				" `odradek cluster balance` fills them again, or they are unregistered."},
		{Name: healingconfig.ExcludedTopics, Type: List,
			Update: ClusterWide, check: check{kind: topicPrefixes},
			Doc: "The topics that the controller never reassigns, even to replace a lost replica."},
	}
}

// applyBalancerRestrictions makes plan the mode, unless one is set, if the configuration forbids
// moves to Confluent's balancer.
func (s *Static) applyBalancerRestrictions(given []rawSetting) (warnings []string) {
	last := map[string]string{}
	for _, g := range given {
		last[g.name] = g.value
	}
	name := healingconfig.ForeignRestriction(func(name string) string { return last[name] })
	if _, isSet := s.Get(healingconfig.Mode); isSet || name == "" {
		return nil
	}
	s.set(healingconfig.Mode, healingconfig.Plan)
	return []string{fmt.Sprintf("because of %s, self-healing moves no replicas until you set %s",
		name, healingconfig.Mode)}
}

// testBrokerIDs validates the items of a list of the kind brokerIDs.
func testBrokerIDs(name string, items []string) error {
	for _, item := range items {
		id, err := strconv.ParseInt(item, 10, 32)
		if err != nil || id < 0 || item != strconv.FormatInt(id, 10) {
			return &InvalidValue{Name: name, Value: item,
				Problem: "Expected node IDs, separated by commas"}
		}
	}
	return nil
}

// testTopicPrefixes validates the items of a list of the kind topicPrefixes. A regular expression
// would silently match nothing.
func testTopicPrefixes(name string, items []string) error {
	const legal = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
	for _, item := range items {
		illegal := strings.TrimLeft(strings.TrimSuffix(item, "*"), legal)
		isRegexp := item == ".*" || strings.HasSuffix(item, "-.*") || strings.HasSuffix(item, "_.*")
		if illegal != "" || isRegexp {
			return &InvalidValue{Name: name, Value: item, Problem: fmt.Sprintf(
				"Expected topic names or prefixes such as %q, not regular expressions", "logs-*")}
		}
	}
	return nil
}
