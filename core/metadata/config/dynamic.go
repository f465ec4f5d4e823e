package config

import (
	"slices"

	"odradek/core/base/readable"
	"odradek/core/protocol/healing/healingconfig"
)

// Names of the replication throttle rates.
const (
	FollowerThrottledRate = "follower.replication.throttled.rate"
	LeaderThrottledRate   = "leader.replication.throttled.rate"
)

// dynamicDefinitions lists the dynamic-only broker settings, sorted by name. They are not in
// Brokers, because DescribeConfigs returns them only if they are set. Source: Kafka, QuotaConfig.
//
//tidy:allow package-variable a read-only table
var dynamicDefinitions = [...]Definition{
	{Name: healingconfig.Pause, Type: Long, Default: "0", Update: ClusterWide,
		check: within(limits{0, pauseMsMax}),
		Doc: "The remaining time in milliseconds of a maintenance pause, in which the controller starts" +
			" no moves. The controller counts it down and then deletes it."},
	{Name: FollowerThrottledRate, Type: Long, Default: longMax, Update: ClusterWide, check: least(0),
		Doc: "The maximum rate in bytes per second at which a broker fetches the replicas listed in" +
			" follower.replication.throttled.replicas, divided evenly among its shards. ISR members are" +
			" not throttled."},
	{Name: LeaderThrottledRate, Type: Long, Default: longMax, Update: ClusterWide, check: least(0),
		Doc: "The maximum rate in bytes per second at which a broker sends data to the replicas listed" +
			" in leader.replication.throttled.replicas, divided evenly among its shards. ISR members are" +
			" not throttled."},
	{Name: RemoteStorageEndedTopics, Type: String, Unset: true, Update: ClusterWide,
		Doc: "The IDs of the tiered topics that were deleted or disabled, which the controller records" +
			" until it has marked them in the store. Do not set it."},
	{Name: RemoteStorageInUse, Type: String, Unset: true, Update: ClusterWide,
		Doc: "The URL of the store that has the tiered topics, which the controller records. While it" +
			" is set, the cluster writes nothing to a new store. Delete it to start over in one."},
	{Name: AlterLogDirsRate, Type: Long, Default: longMax, Update: ClusterWide, check: least(0),
		Doc: "The maximum rate in bytes per second at which a broker moves replicas between its log" +
			" directories."},
}

// Dynamic returns the definition of a dynamic-only broker setting, and whether it exists.
// Reassignment tools set the throttles for the duration of a reassignment.
func Dynamic(name string) (definition *Definition, ok bool) {
	return find(dynamicDefinitions[:], name)
}

// DynamicNumber returns the effective value of a dynamic-only setting.
func (l Layers) DynamicNumber(name string) int64 {
	definition, _ := Dynamic(name)
	for _, overrides := range []Overrides{l.Broker, l.AllBrokers} {
		if value, ok := canonicalIn(overrides, definition); ok {
			return number(value)
		}
	}
	return number(definition.Default)
}

// WhyNotKept returns the reason to reject a dynamic broker setting that is in neither Brokers nor
// Dynamic. It rejects unsupported Kafka settings, topic and group settings, and likely typos. For
// any other name it returns nil: the setting is stored, as in Kafka, because a plug-in may use it.
func WhyNotKept(name string) error {
	_, unserved := findUnserved(name)
	_, ofTopic := Topic(name)
	_, ofGroup := Group(name)
	if unserved || ofTopic || ofGroup || isTypo(name) {
		return WhyNotServed(name)
	}
	return nil
}

// isTypo reports whether a name is very close to that of a supported setting.
func isTypo(name string) bool {
	near, ok := Nearest(name, slices.DeleteFunc(servedNames(), func(served string) bool {
		return max(len(served)-len(name), len(name)-len(served)) > typoEditsMax
	}))
	return ok && readable.EditDistance(name, near) <= typoEditsMax
}
