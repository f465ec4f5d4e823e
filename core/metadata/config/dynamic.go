package config

import (
	"slices"

	"odradek/internal/base/editdistance"
)

// Names of the rates at which partitions are copied.
const (
	FollowerThrottledRate = "follower.replication.throttled.rate"
	LeaderThrottledRate   = "leader.replication.throttled.rate"
)

// dynamicDefinitions are settings of a broker that can only be set while it runs, ordered by
// name. They are not among Brokers: nobody shows them where they are not set. Source: Kafka,
// QuotaConfig.
//
//tidy:allow package-variable a read-only table
var dynamicDefinitions = [...]Definition{
	{Name: FollowerThrottledRate, Type: Long, Default: longMax, Importance: Medium,
		Update: ClusterWide, check: least(0),
		Doc: "The maximum rate in bytes per second at which a broker fetches the replicas listed in" +
			" follower.replication.throttled.replicas, divided evenly among its shards. ISR members are" +
			" not throttled."},
	{Name: LeaderThrottledRate, Type: Long, Default: longMax, Importance: Medium,
		Update: ClusterWide, check: least(0),
		Doc: "The maximum rate in bytes per second at which a broker sends data to the replicas listed" +
			" in leader.replication.throttled.replicas, divided evenly among its shards. ISR members are" +
			" not throttled."},
	{Name: AlterLogDirsRate, Type: Long, Default: longMax, Importance: Medium,
		Update: ClusterWide, check: least(0),
		Doc: "The maximum rate in bytes per second at which a broker moves replicas between its log" +
			" directories."},
}

// Dynamic returns the definition of a broker's setting that can only be set while it runs; ok
// is false when there is none of that name. Tools that reassign partitions set them before
// they begin and remove them at the end.
func Dynamic(name string) (definition *Definition, ok bool) {
	return find(dynamicDefinitions[:], name)
}

// DynamicNumber is what a setting of Dynamic is for the node.
func (l Layers) DynamicNumber(name string) int64 {
	definition, _ := Dynamic(name)
	for _, overrides := range []Overrides{l.Broker, l.AllBrokers} {
		if value, ok := canonicalIn(overrides, definition); ok {
			return number(value)
		}
	}
	return number(definition.Default)
}

// WhyNotKept is why a name that is neither in Brokers nor Dynamic cannot be set for a broker,
// or nil. Kafka keeps those that it does not know, since a plug-in may: so are they kept here.
// Refused is what Kafka knows and this broker does not serve, what belongs to a topic or a
// group, and what is likely a slip of the finger.
func WhyNotKept(name string) error {
	_, unserved := findUnserved(name)
	_, ofTopic := Topic(name)
	_, ofGroup := Group(name)
	if unserved || ofTopic || ofGroup || isSlip(name) {
		return WhyNotServed(name)
	}
	return nil
}

// isSlip reports whether a name is nearly that of a setting there is.
func isSlip(name string) bool {
	near, ok := Nearest(name, slices.DeleteFunc(servedNames(), func(served string) bool {
		return max(len(served)-len(name), len(name)-len(served)) > slipEditsMax
	}))
	return ok && editdistance.Between(name, near) <= slipEditsMax
}
